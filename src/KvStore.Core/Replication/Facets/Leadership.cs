using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Replication.AntiEntropy;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Leading;
using KvStore.Core.Replication.Membership;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;

namespace KvStore.Core.Replication.Facets;

/// <summary>The elected leader, and the forwarding of commands to it.</summary>
public sealed class Leadership
{
    /// <summary>The room in a message for the position and the fixed fields.</summary>
    private const int HeaderBytes = 16 * 1024;

    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Origins _origins;
    private readonly Election _election;
    private readonly OutgoingCalls _outgoing;
    private readonly IncomingRequests _incoming;
    private readonly RecentWrites _recent;
    private readonly RenewalHorizon _renewals;

    internal Leadership(
        ReplicaContext context,
        Lifecycle lifecycle,
        Registrations registrations,
        Peers peers,
        ClockGuard guard,
        Watermark watermark,
        Origins origins,
        Backfills backfills,
        MutationStream stream,
        SyncScheduler scheduler)
    {
        (_context, _peers, _origins) = (context, peers, origins);
        Causality = new(context, watermark, origins, backfills);
        _election = new(context, lifecycle, peers, guard, Causality, scheduler);
        _outgoing = new(context, peers, _election, Causality);
        _incoming = new(context, registrations, peers, _election, Causality);
        _recent = new(context, origins, stream);
        _renewals = new(context, registrations, peers, origins, _election);
    }

    /// <summary>Orders messages after the writes that their sender had applied.</summary>
    public Causality Causality { get; }

    /// <summary>True if commands at level leader may run here now.</summary>
    public bool IsLeading => _election.IsLeading;

    /// <summary>True if this replica has the role, even if it may not run commands yet.</summary>
    public bool IsClaiming => _election.IsClaiming;

    /// <summary>The name of the leader as this replica sees it; null during an election.</summary>
    public string? LeaderName => _election.IsClaiming ? _context.Identity.Name : _election.Followed?.Name;

    /// <summary>
    /// Set it while the node is stopping or cannot write its log. From the next tick on, this replica hands the role
    /// over and does not take it, unless no other can.
    /// </summary>
    public bool Declines
    {
        get => _election.Declines;
        set => _election.Declines = value;
    }

    /// <summary>
    /// True if no live peer depends on this replica as its leader, so that it can stop without errors. A successor
    /// depends on it until it is active, because it may be fetching values that only this replica has.
    /// </summary>
    public bool HasHandedOver => !_peers.All.Where(_election.IsAlive).Any(p => p.Leader.HasOldCalls
        || (p.Leader.IsEligible && (p.Leader.Leader == Self || (p.Leader.Leader == p.Replica && !p.Leader.IsActive))));

    /// <summary>
    /// True while this replica has writes of a live peer out of order, from beyond a gap or from anti-entropy. A read
    /// could then see half of a transaction.
    /// </summary>
    public bool HasWritesOutOfOrder
    {
        get
        {
            foreach (var peer in _peers.All)
            {
                if (_origins.HoldsBeyond(peer.Replica) && _election.IsAlive(peer))
                    return true;
            }
            return false;
        }
    }

    /// <summary>The calls of this replica's clients that are neither finished nor parked.</summary>
    public int PendingCalls => _outgoing.Count;

    /// <summary>The longest payload of a call.</summary>
    public int MaxPayloadBytes => _context.Settings.LongestMessageBytes - HeaderBytes;

    /// <summary>True while a request or reply waits for the next flush.</summary>
    public bool NeedsFlush => _outgoing.NeedsFlush || _incoming.NeedsFlush;

    /// <summary>True while forwarded requests wait to run here.</summary>
    public bool HasRequests => _incoming.HasWaiting;

    /// <summary>True while replies wait for a flush. Flush at once: a follower's round trip is waiting.</summary>
    public bool HasReplies => _incoming.NeedsFlush;

    private IncarnationId Self => _context.Identity.Incarnation;

    /// <summary>Has the leader run a payload at most once, after everything that this replica has applied.</summary>
    /// <param name="payload">
    /// The commands. An empty payload is a read barrier: when it is answered, this replica has applied everything that
    /// the leader had at some moment after this call.
    /// </param>
    /// <param name="caller">
    /// Set for a blocking command. The leader may park it for any time. Once parked, it is sent to the next leader if
    /// that one is lost, so it may run twice.
    /// </param>
    public ForwardedCall Forward(ReadOnlyMemory<byte> payload, IBlockingCaller? caller = null)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(payload.Length, MaxPayloadBytes, nameof(payload));
        return _outgoing.Add(payload, caller);
    }

    /// <inheritdoc cref="OutgoingCalls.Withdraw"/>
    public void Withdraw(ForwardedCall call)
    {
        ArgumentNullException.ThrowIfNull(call);
        _outgoing.Withdraw(call);
    }

    /// <summary>
    /// Parks a blocking request on the turn that took it. Call <see cref="Reserve"/> as soon as it has been served.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="note">A few bytes for its gateway.</param>
    /// <param name="drop">
    /// Called if it must no longer be served: it was withdrawn, its gateway is silent, or the leadership has moved.
    /// </param>
    public void Park(IncomingRequest request, ReadOnlyMemory<byte> note, Action drop)
    {
        ArgumentNullException.ThrowIfNull(request);
        _incoming.Park(request, note, drop);
    }

    /// <summary>
    /// Takes the next forwarded request that must run on this turn. Follow with <see cref="Answer"/> or
    /// <see cref="Fail"/>, on any later turn.
    /// </summary>
    public bool TryTake([NotNullWhen(true)] out IncomingRequest? request) => _incoming.TryTake(out request);

    /// <inheritdoc cref="IncomingRequests.PutBack"/>
    public void PutBack(IncomingRequest request) => _incoming.PutBack(request);

    /// <summary>Counts a reply that is not sent yet towards the bound at which <see cref="TryTake"/> pauses.</summary>
    public void Reserve(IncomingRequest request, int replyBytes) => _incoming.Reserve(request, replyBytes);

    /// <summary>Sends the reply to a request, once its writes are as durable as the fsync policy promises.</summary>
    public void Answer(IncomingRequest request, ReadOnlyMemory<byte> reply) =>
        _incoming.Complete(request, ForwardOutcome.Answered, reply);

    /// <summary>Tells the gateway that a request may or may not have been applied.</summary>
    public void Fail(IncomingRequest request) => _incoming.Complete(request, ForwardOutcome.Unknown, default);

    /// <inheritdoc cref="RecentWrites.Touch"/>
    public bool HasWrittenSince(VersionVector seen, Func<ReadOnlySpan<byte>, bool> matches) =>
        _recent.Touch(seen, matches);

    /// <inheritdoc cref="RenewalHorizon.Advance"/>
    public long SettleRenewals() => _renewals.Advance();

    /// <summary>Asks the leader to hand over to a node. <see cref="LeaderName"/> shows when it has.</summary>
    /// <returns>Null if the request was made, otherwise why not.</returns>
    public string? MoveTo(string name)
    {
        if (name == LeaderName)
            return null;
        var peer = _peers.All.FirstOrDefault(p => p.Name == name && _election.IsAlive(p));
        var isSelf = name == _context.Identity.Name;
        if (!isSelf && peer is null)
            return $"'{name}' is not the name of a node that is reachable and serving";
        if (!(isSelf ? _election.View : peer!.Leader).IsEligible)
            return $"{name} cannot lead, because it is loading, stopping or refusing writes, or its clock is wrong";
        var successor = isSelf ? Self : peer!.Replica;
        if (_election.Followed is { } leader)
            _context.Outbox.SendAtOnce(leader.Replica, new LeaderMove(successor));
        else if (_election.IsClaiming)
            _election.HandOver(successor);
        else
            return "an election is in progress; try again in a moment";
        return null;
    }

    internal void Tick()
    {
        _election.Tick();
        _outgoing.Tick();
        _incoming.Tick();
        Settle();
    }

    /// <summary>Applies the election's rules again, after the replica's own state may have changed.</summary>
    internal void Update()
    {
        _election.Update();
        Settle();
    }

    /// <summary>Takes in any peer message, after the rest of the replica has.</summary>
    internal void Receive(PeerMessage message)
    {
        switch (message)
        {
            case ForwardRequests requests:
                _incoming.OnRequests(requests);
                break;
            case ForwardReplies replies:
                _outgoing.OnReplies(replies);
                break;
            case ReplicaStatus status:
                _election.OnStatus(status);
                break;
            case StillBusy busy:
                _election.OnStillBusy(busy.Replica);
                break;
            case LeaderMove move:
                _election.HandOver(move.Successor);
                break;
            default:
                // It may have brought what a new leader waits for, or completed a load.
                if (_election.View is { IsActive: false } view && (view.Term == 0 || _election.IsClaiming))
                    _election.Update();
                break;
        }
        Settle();
    }

    internal void Flush()
    {
        _outgoing.Flush();
        _incoming.Flush();
    }

    private void Settle()
    {
        _outgoing.Settle();
        _incoming.Settle();
    }
}
