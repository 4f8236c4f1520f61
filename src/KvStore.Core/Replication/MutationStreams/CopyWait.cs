namespace KvStore.Core.Replication.MutationStreams;

// kv.consistency.wait-for-copy adds no level and no route. A write takes these steps:
//
// 1. The node applies and publishes it as usual, and ReplyGate holds the reply.
// 2. One CopyRequest covers all writes of a round. It goes to the peer that was quickest, and to all others after 10 ms
//    and with each tick.
// 3. A peer confirms after it has written its log, without a sync, and the reply leaves.
//
// A reply waits for all mutations that its node has numbered so far. So a read waits too, if it could show such a
// write. A request that a peer has forwarded does not wait, because that peer has the writes before its client gets the
// reply. Requests from other groups do wait. Commands that show no data, such as PING and INFO, never wait, and neither
// do messages and keyspace events.
//
// If no peer confirms within the leader timeout, which a long command extends, the node replies alone. It keeps asking,
// and waits again once a peer keeps up. With min-replicas-to-write, the waiting writes get TIMEOUT instead, and new
// ones are refused.
//
// After a failure, the next leader applies what any live follower has before its first command (Takeover). It gives up
// on a follower only if that has an outage too, or after 20 s. The writes that only this follower has then merge later.
//
// The failed node may have logged writes that no peer received. No client was told of them, and merging them could undo
// acknowledged writes: a late pop would remove a job that nobody received. So its peers drop any that arrive late,
// until it answers again, and the node discards them when it returns (UncopiedWrites). Their earlier values are gone,
// so it loads a peer's keyspace under a new identity.
//
// A CopyWaitItem in the log makes that safe. It names the first write that waited, and the witnesses, which are the
// peers that could confirm it. Another item ends that promise before a reply leaves alone. The writes are discarded
// only if all of the following hold:
//
// * The promise covers all of them.
// * Every witness is heard within twice the leader timeout, lacks them, and has not restarted, so it cannot have lost a
//   copy.
// * The witnesses have everything else that the node has, and at least half of the votes. A node that the voters forgot
//   needs neither, because it keeps its other writes (Merge).
//
// Otherwise they merge, as they do without the setting. So the promise holds for one failure at a time.

/// <summary>
/// Semi-synchronous replication, as in MySQL: the owner holds each reply until a peer has logged this replica's
/// mutations so far. Those of other origins are on two nodes already.
/// </summary>
/// <remarks>
/// Invariant: the last <see cref="CopyWaitItem"/> of the log is true. So the item that ends a wait is in the outbox
/// before <see cref="Released"/> lets a reply go without a copy.
/// </remarks>
public sealed class CopyWait
{
    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly MutationStream _stream;
    private IncarnationId _origin;
    private long _confirmed;
    private long _requested;
    private bool _isRequestDue;
    private bool _isOverdue;

    // The oldest request that no peer has confirmed, with its running time and its elapsed time.
    private (long Number, long SentMs, long AtMs)? _open;

    // The peer that was quickest when all were last asked. While it stays quick, the others are spared the work.
    private IncarnationId _quickest;

    internal CopyWait(ReplicaContext context, Peers peers, MutationStream stream)
    {
        (_context, _peers, _stream, _origin) = (context, peers, stream, context.Identity.Incarnation);
        IsWanted = context.Settings.WaitsForCopy;
    }

    /// <summary>The setting <c>kv.consistency.wait-for-copy</c>.</summary>
    public bool IsWanted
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

    /// <summary>When the owner should call <see cref="Hedge"/>, in elapsed time; null if no peer is left out.</summary>
    public long? HedgeAtMs => _quickest == IncarnationId.None ? null : _open?.AtMs + Thrift.HedgeMs;

    /// <summary>How often no peer has confirmed in time.</summary>
    public long Timeouts { get; private set; }

    /// <summary>The last item of this log, which may be from an earlier process; null if it promises nothing.</summary>
    internal CopyWaitItem? Logged { get; private set; }

    internal bool NeedsFlush => _isRequestDue;

    private bool NeedsCopies => State is CopyState.On or CopyState.Refusing;

    private long Last => _stream.Origins.Pending.Last;

    private long NowMs => _context.RunningMs + _context.SinceTickMs;

    /// <summary>Asks the peers for a copy with the next flush, and returns the number that a reply waits for.</summary>
    public long Request()
    {
        _isRequestDue |= Last > _requested;
        return Last;
    }

    /// <summary>Asks all peers, from the next flush on and until one of them confirms quickly.</summary>
    public void Hedge()
    {
        _quickest = IncarnationId.None;
        _isRequestDue |= _open is not null;
    }

    internal void Restore(CopyWaitItem item) => Logged = item.Witnesses.Count > 0 ? item : null;

    /// <summary>
    /// Whether mutations of a deposed leader must be dropped, because it may be dead and no peer has them. No client
    /// was told of them then, and they could undo later writes. If it lives, they are fetched once it answers.
    /// </summary>
    internal bool IsFromDeposedLeader(Mutations message)
    {
        if (State <= CopyState.Pending || message.Origin == _context.Leader.Leader)
            return false;
        if (_peers.Find(message.Origin) is not { LeftAtMs: { } leftAtMs } origin)
            return false;
        var hasAnsweredSince = origin.Health.Trips?.ConfirmedAtMs > leftAtMs;
        return origin.Leader.Leader == origin.Replica && !hasAnsweredSince && !HasAnotherPeer(origin, message.First);
    }

    /// <summary>Sends the request that is due. The pending mutations must have been published.</summary>
    internal void Flush()
    {
        if (!_isRequestDue)
            return;
        (_isRequestDue, _requested) = (false, Last);
        _open ??= (Last, NowMs, _context.ElapsedMs);
        foreach (var peer in _peers.All)
        {
            var isLeftOut = _quickest != IncarnationId.None && peer.Replica != _quickest;
            if (!isLeftOut && _peers.IsLive(peer))
                _context.Outbox.SendAfterWrite(peer.Replica, new CopyRequest(_origin, Last));
        }
    }

    internal void Receive(CopyConfirmation message)
    {
        if (message.Origin != _origin || _peers.Find(message.Replica) is not { } peer || !IsWitness(peer))
            return;
        _confirmed = Math.Max(_confirmed, Math.Min(message.Number, Last));
        if (_open is not { } open || open.Number > _confirmed)
            return;
        _quickest = _context.ElapsedMs - open.AtMs < Thrift.HedgeMs ? peer.Replica : IncarnationId.None;
        _open = _requested > _confirmed ? (_requested, NowMs, _context.ElapsedMs) : null;
        if (!_isOverdue)
            return;
        _isOverdue = false;
        Update();
    }

    internal void Tick()
    {
        if (State > CopyState.Pending && NowMs - _open?.SentMs >= TimeoutMs())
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

    /// <summary>Follows the setting, the protocol, the peers and this replica's identity.</summary>
    internal void Update()
    {
        if (_origin != _context.Identity.Incarnation)
            (_origin, _confirmed, _requested, _open) = (_context.Identity.Incarnation, 0, 0, null);
        _isOverdue |= _context.Stage.IsServing && !_stream.HasPeers;
        State = FindState();
        if (State <= CopyState.Pending)
            (_isOverdue, _isRequestDue, _requested, _open) = (false, false, 0, null);
        if (HasPromiseEnded())
            Log([]);
        if (NeedsCopies)
            LogWitnesses();
    }

    private CopyState FindState()
    {
        if (!IsWanted)
            return CopyState.Off;
        if (!_context.Has(Capability.CopyWait))
            return CopyState.Pending;
        if (!_isOverdue)
            return CopyState.On;
        return RefusesAlone ? CopyState.Refusing : CopyState.Alone;
    }

    // The writes of an earlier origin are shown to clients as soon as this replica serves.
    private bool HasPromiseEnded()
    {
        if (Logged is null)
            return false;
        return Logged.Origin == _origin ? !NeedsCopies : _context.Stage.IsServing;
    }

    // A long command delays the peers that apply it.
    private long TimeoutMs() =>
        _context.Times.TimeoutMs + (_peers.All.Any(IsWitness) ? _peers.Health.PatienceMs : 0);

    private bool HasAnotherPeer(Peer origin, long number) => _peers.All.Any(peer => peer != origin && peer.Ready
        && Math.Max(peer.Vector[origin.Replica].Number, peer.Progress.Position[origin.Replica].Number) >= number);

    private bool IsWitness(Peer peer) => _peers.IsLive(peer) && _peers.Registry.IsCurrent(peer.Replica);

    // Peers that fall silent stay witnesses until another is heard, since this replica may be the one that is cut off.
    private void LogWitnesses()
    {
        if (!_context.Stage.IsServing)
            return;
        IncarnationId[] witnesses = [.. _peers.All.Where(IsWitness).Select(static peer => peer.Replica).Order()];
        var isLogged = Logged?.Origin == _origin && Logged.Witnesses.SequenceEqual(witnesses);
        if (witnesses.Length > 0 && !isLogged)
            Log(witnesses);
    }

    private void Log(IncarnationId[] witnesses)
    {
        var item = new CopyWaitItem(_origin, After: Last, witnesses);
        _context.Outbox.PersistNow(item);
        Restore(item);
    }
}
