namespace KvStore.Core.Replication.MutationStreams;

// Commits decides when most replies leave. This serves only a follower's own writes at level one, under
// kv.consistency.wait-for-copy = on. A write takes these steps:
//
// 1. The node applies and publishes it as usual, and ReplyGate holds the reply.
// 2. One CopyRequest covers all writes of a round. It goes to the peer that was quickest, and to all others after 10 ms
//    and with each tick. That peer gets a busy node's mutations directly, so their publications are combined.
// 3. A peer confirms after it has written its log, or with fsync = always synced it, and the reply leaves.
//
// A reply waits for all mutations that its node has numbered so far. So a read waits too, unless the versions of its
// keys show that no such write has touched them. A request that a peer has forwarded does not wait, because that peer
// has the writes before its client gets the reply. Requests from other groups do wait. Commands that show no data, such
// as PING and INFO, never wait, and neither do messages and keyspace events.
//
// If no peer confirms within the leader timeout, which a long command extends, the node replies alone. It keeps asking,
// and waits again once a peer keeps up. With min-replicas-to-write, the waiting writes get TIMEOUT instead, and new
// ones are refused.

/// <summary>
/// Semi-synchronous replication, as in MySQL: the owner holds each reply until a peer has logged this replica's
/// mutations so far. Those of other origins are on two nodes already.
/// </summary>
public sealed partial class CopyWait
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly MutationStream _stream;
    private IncarnationId _origin;
    private long _confirmed;
    private long _requested;
    private ulong _requestedClock;
    private long _awaited;
    private ulong _registry;
    private IncarnationId[] _witnesses = [];
    private bool _isRequestDue;
    private bool _isOverdue;

    // The oldest request that no peer has confirmed, with the replica's clock, running time and elapsed time then.
    private (long Number, ulong Clock, long SentMs, long AtMs)? _open;

    // The peer that was quickest when all were last asked. While it stays quick, the others are spared the work.
    private IncarnationId _quickest;

    internal CopyWait(ReplicaContext context, Peers peers, MutationStream stream)
    {
        (_context, _peers, _stream, _origin) = (context, peers, stream, context.Identity.Incarnation);
        Mode = context.Settings.CopyMode;
    }

    /// <summary>The setting <c>kv.consistency.wait-for-copy</c>.</summary>
    public CopyMode Mode
    {
        get;
        set
        {
            field = value;
            Update();
        }
    }

    /// <summary>Whether writes are refused where they would otherwise be acknowledged without a copy.</summary>
    public bool RefusesAlone
    {
        get;
        set
        {
            field = value;
            Update();
        }
    }

    /// <summary>Whether replies wait now, and why not.</summary>
    public CopyState State { get; private set; }

    /// <summary>Replies may leave if they show this replica's mutations only up to this number.</summary>
    public long Released => NeedsCopies ? _confirmed : long.MaxValue;

    /// <summary>True if a reply that is made now must wait.</summary>
    public bool MustWait => State == CopyState.On && Last > _confirmed;

    /// <summary>A peer has confirmed all writes of this replica up to this clock.</summary>
    public ulong ConfirmedClock { get; private set; }

    /// <summary>When the owner should call <see cref="Hedge"/>, in elapsed time; null if no peer is left out.</summary>
    public long? HedgeAtMs => _quickest == IncarnationId.None ? null : _open?.AtMs + Thrift.HedgeMs;

    /// <summary>The only peer that is asked for copies; none while all are.</summary>
    public IncarnationId Quickest => _quickest;

    /// <summary>How often no peer has confirmed in time.</summary>
    public long Timeouts { get; private set; }

    /// <summary>False for the only replica of its group.</summary>
    public bool HasWitnesses => _witnesses.Length > 0;

    /// <summary>True if a failover has a boundary and receipts.</summary>
    public bool HasBoundaries => Mode != CopyMode.Off || _context.UsesTerms;

    internal bool NeedsFlush => _isRequestDue;

    private bool NeedsCopies => State is CopyState.On or CopyState.Refusing;

    private long Last => _stream.Origins.Pending.Last;

    private long NowMs => _context.RunningMs + _context.SinceTickMs;

    /// <summary>Asks the peers for a copy with the next flush, and returns the number that a reply waits for.</summary>
    public long Request()
    {
        _isRequestDue |= Last > _requested;
        return _awaited = Last;
    }

    /// <summary>Whether a peer's log counts as a copy.</summary>
    public bool IsWitness(IncarnationId peer) => _witnesses.Contains(peer);

    /// <summary>Asks all peers, from the next flush on and until one of them confirms quickly.</summary>
    public void Hedge()
    {
        _quickest = IncarnationId.None;
        _isRequestDue |= _open is not null;
    }

    /// <summary>Sends the request that is due. The pending mutations must have been published.</summary>
    internal void Flush()
    {
        if (!_isRequestDue)
            return;
        (_isRequestDue, _requested, _requestedClock) = (false, Last, _context.Clock.Last);
        _open ??= (Last, _requestedClock, NowMs, _context.ElapsedMs);
        foreach (var peer in _peers.All)
        {
            var isLeftOut = _quickest != IncarnationId.None && peer.Replica != _quickest;
            if (!isLeftOut && _peers.IsLive(peer))
                _context.Outbox.SendAfterWrite(peer.Replica, new CopyRequest(_origin, Last));
        }
    }

    internal void Receive(CopyConfirmation message)
    {
        if (message.Origin != _origin || _peers.Find(message.Replica) is not { } peer || !IsLiveWitness(peer))
            return;
        _confirmed = Math.Max(_confirmed, Math.Min(message.Number, Last));
        if (_open is not { } open || open.Number > _confirmed)
            return;
        _quickest = _context.ElapsedMs - open.AtMs < Thrift.HedgeMs ? peer.Replica : IncarnationId.None;
        ConfirmedClock = _requested > _confirmed ? open.Clock : _requestedClock;
        _open = _requested > _confirmed ? (_requested, _requestedClock, NowMs, _context.ElapsedMs) : null;
        if (!_isOverdue)
            return;
        _isOverdue = false;
        Update();
    }

    internal void Tick()
    {
        if (State != CopyState.Off && NowMs - _open?.SentMs >= TimeoutMs())
        {
            Timeouts += _isOverdue ? 0 : 1;
            (_isOverdue, _open) = (true, null);
        }
        Update();
        // A request or its answer may be lost, and another peer may have become the quickest.
        Hedge();
        // No reply asks now, and only a request can show that a peer keeps up again.
        _isRequestDue |= _isOverdue;
    }

    /// <summary>Follows the setting, the peers and this replica's identity.</summary>
    internal void Update()
    {
        if (_origin != _context.Identity.Incarnation)
        {
            (_origin, _confirmed, _requested, _awaited, _open) = (_context.Identity.Incarnation, 0, 0, 0, null);
            ConfirmedClock = 0;
        }
        FollowRegistry();
        _isOverdue |= _context.Stage.IsServing && _witnesses.All(HasEnded);
        State = FindState();
        if (State == CopyState.Off)
            (_isOverdue, _isRequestDue, _requested, _open) = (false, false, 0, null);
        EndPromiseIfAlone();
    }

    private CopyState FindState()
    {
        if (Mode == CopyMode.Off)
            return CopyState.Off;
        // With terms, only writes at level one wait here, and only if the setting asks for that.
        if (!_isOverdue || (_context.UsesTerms && Mode == CopyMode.Auto))
            return CopyState.On;
        return RefusesAlone ? CopyState.Refusing : CopyState.Alone;
    }

    // A long command delays the peers that apply it.
    private long TimeoutMs() =>
        _context.Times.TimeoutMs + (_peers.All.Any(IsLiveWitness) ? _peers.Health.PatienceMs : 0);

    private bool IsLiveWitness(Peer peer) => _peers.IsLive(peer) && IsWitness(peer.Replica);

    // Nothing is gained by waiting for it.
    private bool HasEnded(IncarnationId witness) => _peers.Health.Of(witness).HasEnded;

    private void FollowRegistry()
    {
        if (_registry == _peers.Registry.Hash)
            return;
        _registry = _peers.Registry.Hash;
        _witnesses = [.. _peers.Registrations.OtherCopies.Select(static entry => entry.Incarnation)];
        PromiseNewWitnesses();
    }
}
