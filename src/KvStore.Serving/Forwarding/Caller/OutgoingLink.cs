using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Health;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// A caller's link to one node, with the sessions that its connections have there. A reply is delivered once this node
/// has the callee's position.
/// </summary>
internal sealed partial class OutgoingLink(
    Link link, string group, Replica replica, LinkTransport transport, NodeChooser nodes, Action<SessionHandle> repeat)
{
    /// <summary>A former leader that lags has this long to answer its last requests.</summary>
    private const long MaxStrandedMs = 300;

    private readonly Dictionary<long, SessionHandle> _handles = [];
    private readonly PositionQueue<(SessionHandle Handle, RunOutcome Outcome, long Attempt)> _replies =
        new(replica, isStrict: group == replica.Groups.Name);

    private long _lastHandle;
    private long _lastBlocked;
    private long _strandedMs;

    // The callee's last mutation, as of its last position.
    private long _number;
    private (IncarnationId Origin, long Number)? _committed;

    public Link Link => link;

    /// <summary>
    /// The heavy requests that are not answered. Others wait before they are sent, so that light ones overtake them. A
    /// callee that answers none gets them all, so that they time out together.
    /// </summary>
    public BacklogCredit Credit { get; } = new("link", replica.Administration.Settings.LinkCreditBytes / 4)
    {
        PatienceMs = replica.Window.PatienceMs,
        Consumers = () => [replica.Health.Of(link.Address.To).Name],
    };

    public IncarnationId Node => link.Address.To;

    public string Group => group;

    /// <summary>True if the node is in this one's group.</summary>
    public bool IsPeer { get; } = group == replica.Groups.Name;

    /// <summary>True once the node has said that it is stopping.</summary>
    public bool IsLeaving { get; private set; }

    /// <summary>When the last reply came, on the replica's monotonic clock.</summary>
    public long UsedAtMs { get; private set; } = replica.ElapsedMs;

    /// <summary>True if a session watches or tracks keys, or can be resumed, which would end with the link.</summary>
    public bool HasState => _handles.Values.Any(static handle =>
        handle.TracksKeys || handle.Client.Session is { Watch.RemoteNumber: > 0 } or { Numbering: not null });

    public bool IsIdle => _givenUp.Count == 0 && _handles.Values.All(static handle => handle.Outcome is not null);

    /// <summary>
    /// True if the node has never answered, and another can take the requests. Without a lease none can have run, so
    /// the link may end at once.
    /// </summary>
    public bool IsUnanswered
    {
        get
        {
            if (IsPeer || link.Lease.WasGranted)
                return false;
            if (link.SilentMs <= MaxStrandedMs)
                return false;
            return nodes.HasBetterThan(Node, group) && _handles.Values.All(CanGoElsewhere);
        }
    }

    /// <summary>True while <see cref="DeliverReplies"/> has replies to look at.</summary>
    public bool HasWaiting => _replies.HasWaiting;

    /// <summary>True if requests at level leader have receipts too.</summary>
    public bool HasLeaderReceipts => replica.CopyWait.HasBoundaries;

    /// <summary>The <see cref="SessionHandle.Since"/> of a request that is sent now; null if none is known.</summary>
    public long? NumberBefore(Target target)
    {
        if (!IsPeer)
            return LastReported(target);
        return target == Target.Round ? replica.Quorum.Sequencer.Committed : replica.Leadership.AppliedOf(Node);
    }

    /// <summary>Opens a session.</summary>
    public void Attach(SessionHandle handle)
    {
        (handle.Link, handle.Id, handle.IsClosed, handle.SentRules) = (this, ++_lastHandle, false, null);
        _handles.Add(handle.Id, handle);
    }

    public void Close(SessionHandle handle)
    {
        if (handle.IsClosed)
            return;
        _handles.Remove(handle.Id);
        handle.IsClosed = true;
        transport.BeginFrame(FrameKind.Close, handle.Id);
        transport.EndFrame(link);
    }

    public void Cancel(SessionHandle handle, Cancellation why)
    {
        if (handle.IsClosed)
            return;
        transport.BeginFrame(FrameKind.Cancel, handle.Id).Byte((byte)why);
        transport.EndFrame(link);
    }

    /// <summary>Takes in a frame of the callee.</summary>
    /// <exception cref="FormatException">The frame is malformed.</exception>
    public void OnFrame(ReadOnlyMemory<byte> frame)
    {
        var from = new ByteReader(frame, "frame of a link");
        var (kind, handle) = ((FrameKind)from.Byte(), _handles.GetValueOrDefault(from.Number()));
        switch (kind)
        {
            case FrameKind.Position:
                OnPosition(Position.Read(ref from, replica, Node, IsPeer));
                break;
            case FrameKind.Probe:
                link.AcknowledgeAtOnce();
                break;
            case FrameKind.Leaving:
                IsLeaving = true;
                nodes.AvoidLeaving(Node);
                break;
            case FrameKind.ScriptCalls when handle is { Outcome: null }:
                handle.Calls = RequestFormat.ReadCalls(ref from);
                break;
            case FrameKind.Written when handle is { Held: { } held }:
                held.Own = VersionRuns.Read(ref from);
                break;
            case FrameKind.Reply when handle is { Outcome: null }:
                OnReply(handle, ref from);
                break;
            case FrameKind.Blocked when handle is { Outcome: null }:
                var timeoutMs = from.Int64();
                // It has not run before, so only this node's mutations can have it.
                if (handle is { Repeats: > 0, Target: Target.Leader })
                    handle.Since = NumberBefore(Target.Leader);
                handle.Repeats = 0;
                handle.Client.SetBlocked(handle, ++_lastBlocked);
                handle.Client.OnBlocked(timeoutMs, from.IsEmpty ? null : RequestFormat.ReadCommand(ref from, new()));
                break;
            case FrameKind.Unblocked when handle is { Outcome: null }:
                Unblock(handle);
                break;
            case FrameKind.Track when handle is not null:
                if (--handle.UnconfirmedOptions == 0 && handle.HasMissedChanges)
                    handle.Client.Invalidate(keys: null);
                handle.HasMissedChanges &= handle.UnconfirmedOptions > 0;
                break;
            case FrameKind.Invalidate when handle is not null:
                var keys = new byte[from.Count(sizeof(int))][];
                foreach (ref var key in keys.AsSpan())
                    key = from.Block().ToArray();
                handle.Client.Invalidate(keys.Length == 0 ? null : keys);
                break;
            default:
                break;
        }
    }

    /// <summary>Delivers the replies whose wait is over.</summary>
    public void DeliverReplies()
    {
        // A former leader's position may name mutations that it cannot log, and so cannot send.
        var isStuck = replica.Health.Of(Node).IsStuck && replica.Leadership.Followed != Node;
        // Only a request that may yet run has to outwait the lease of an abandoned link.
        isStuck |= link.IsAbandoned;
        while (_replies.TryTake(isOpen: true, isRefused: isStuck, out var reply, out var reached))
            Deliver(reply, reached, otherwise: isStuck ? RunOutcome.Lost : RunOutcome.Overdue);
    }

    public void Tick(long passedMs)
    {
        link.Tick(passedMs, isUrgent: _handles.Values.Any(static h => h is { Outcome: null, BlockedAs: 0 }));
        _replies.Tick(Node);
        Credit.Tick(passedMs);
        var callee = replica.Health.Of(Node);
        _strandedMs = HasStrandedRequests(callee) ? _strandedMs + passedMs : 0;
        link.IsAbandoned |= _strandedMs > GraceMs(callee);
        // If the callee answers the reset, its lease need not run out.
        if (link.IsAbandoned && replica.Health.IsPresent(Node))
            transport.End(link);
    }

    /// <summary>Ends the link, and the requests that are in flight.</summary>
    public void End()
    {
        DeliverAll(static _ => true);
        transport.End(link);
        // The waiting requests choose another link, even while repeats are still charged to this one.
        Credit.IsAwaited = false;
        LoseGivenUp();

        // Blocked commands keep their order at the next leader.
        var handles = _handles.Values.OrderBy(static handle => handle.BlockedAs).ToList();
        var mayHaveRun = link.Lease.WasGranted || link.IsLocal;
        _handles.Clear();
        foreach (var handle in handles)
        {
            handle.IsClosed = true;
            handle.Client.OnSessionLost(handle);
            if (handle.IsInFlight)
                EndRequest(handle, mayHaveRun);
        }
    }

    /// <summary>Takes the requests for rounds from a node that no longer leads, without waiting for the link.</summary>
    public void LeaveRounds()
    {
        DeliverAll(static handle => handle.Target == Target.Round);
        var open = _handles.Values.Where(static handle => handle is { Target: Target.Round, Outcome: null });
        foreach (var handle in open.OrderBy(static handle => handle.BlockedAs).ToList())
            Finish(handle, RunOutcome.InDoubt);
    }

    private void EndRequest(SessionHandle handle, bool mayHaveRun)
    {
        if (MayRepeat(handle, mayHaveRun))
        {
            Repeat(handle);
            return;
        }
        if (handle is { BlockedAs: > 0, Unrepeatable: > 0, Target: Target.Leader })
            handle.Client.OnLostWhileBlocked(handle, new Doubt(group, Node, _number));
        handle.Client.OnEnded(handle, mayHaveRun ? RunOutcome.Lost : RunOutcome.Unreached);
    }

    private bool MayRepeat(SessionHandle handle, bool mayHaveRun)
    {
        if (handle.Request is null)
            return false;
        if (handle.Repeats == 0)
            return mayHaveRun;
        // At level leader, a repeat can name only one node that may have run it.
        return handle.Target == Target.Round || !mayHaveRun || handle.FormerLeader == Node;
    }

    private bool CanGoElsewhere(SessionHandle handle) => handle.Target switch
    {
        Target.Replica => true,
        Target.Named => false,
        _ => nodes.LeaderOf(group) != Node,
    };

    // A bad link may carry just enough not to be lost, while the group has long gone on without its node.
    private bool HasStrandedRequests(PeerHealth callee)
    {
        var isHealthy = callee is { Lags: false, Answers: true };
        if (link.IsLocal || isHealthy || !callee.HasOutage)
            return false;
        if (!IsDeposed())
            return false;
        return _handles.Values.Any(handle => handle.IsInFlight && IsStranded(handle, callee));
    }

    private static bool IsStranded(SessionHandle handle, PeerHealth callee) => handle.Target switch
    {
        Target.Leader => true,
        Target.Named => false,
        _ => !callee.Answers,
    };

    // Overload makes round trips late too, and must not fail the requests that a follower of another group has.
    private long GraceMs(PeerHealth callee)
    {
        if (!IsPeer && callee is { IsPresent: true, IsBusy: true })
            return Lease.LengthMs;
        return callee.Answers ? MaxStrandedMs : 0;
    }

    // A peer's lease runs out during the election, and not after it.
    private bool IsDeposed()
    {
        if (IsPeer)
            return replica.Leadership.Followed != Node && replica.Health.Own != HealthState.Absent;
        if (nodes.LeaderOf(group) is not { } leader)
            return false;
        return leader != Node && replica.Leadership.HasMajority(leader);
    }
}
