using KvStore.Commands.Remote.Links;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Remote.Caller;

/// <summary>
/// A caller's link to one node, with the sessions that its connections have there. A reply is delivered once this node
/// has the callee's position.
/// </summary>
internal sealed class OutgoingLink(Link link, string group, Replica replica, LinkTransport transport, NodeChooser nodes)
{
    private readonly Dictionary<long, SessionHandle> _handles = [];
    private readonly PositionQueue<(SessionHandle Handle, RunOutcome Outcome)> _replies =
        new(replica, isStrict: group == replica.Groups.Name);

    private long _lastHandle;
    private long _lastBlocked;

    // The callee's last mutation, as of its last position.
    private long _number;

    public Link Link => link;

    public IncarnationId Node => link.Address.To;

    public string Group => group;

    /// <summary>True if the node is in this one's group.</summary>
    public bool IsPeer { get; } = group == replica.Groups.Name;

    /// <summary>True once the node has said that it is stopping.</summary>
    public bool IsLeaving { get; private set; }

    /// <summary>When the last reply came, on the replica's monotonic clock.</summary>
    public long UsedAtMs { get; private set; } = replica.ElapsedMs;

    /// <summary>True if a session watches or tracks keys, which would end with the link.</summary>
    public bool HasState => _handles.Values.Any(static handle =>
        handle.TrackingVersion != 0 || handle.Client.Session.Watch is { RemoteNumber: > 0 });

    public bool IsIdle => _handles.Values.All(static handle => handle.Outcome is not null);

    /// <summary>True while <see cref="DeliverReplies"/> has replies to look at.</summary>
    public bool HasWaiting => _replies.HasWaiting;

    public SessionHandle Open(ClientRoutes client, Target target)
    {
        var handle = new SessionHandle(client, this, ++_lastHandle, target);
        _handles.Add(handle.Id, handle);
        return handle;
    }

    public void Close(SessionHandle handle)
    {
        if (!_handles.Remove(handle.Id))
            return;
        handle.IsClosed = true;
        transport.BeginFrame(FrameKind.Close, handle.Id);
        transport.EndFrame(link);
    }

    public void Cancel(SessionHandle handle, Cancellation why)
    {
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
                var position = Position.Read(ref from, replica, Node, IsPeer);
                _number = position.Number;
                _replies.OnPosition(position);
                break;
            case FrameKind.Leaving:
                IsLeaving = true;
                nodes.AvoidLeaving(Node);
                break;
            case FrameKind.Reply when handle is { Outcome: null }:
                OnReply(handle, ref from);
                break;
            case FrameKind.Blocked when handle is { Outcome: null }:
                var timeoutMs = from.Int64();
                handle.Client.SetBlocked(handle, ++_lastBlocked);
                handle.Client.OnBlocked(timeoutMs, from.IsEmpty ? null : RequestFormat.ReadCommand(ref from, new()));
                break;
            case FrameKind.Unblocked when handle is { Outcome: null }:
                handle.Client.SetBlocked(handle, 0);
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
        while (_replies.TryTake(isOpen: true, isRefused: false, out var reply, out var reached))
            Deliver(reply.Handle, reply.Outcome, reached, otherwise: RunOutcome.Overdue);
    }

    public void Tick(long passedMs)
    {
        link.Tick(passedMs);
        _replies.Tick();
    }

    /// <summary>Ends the link, and the requests that are in flight.</summary>
    public void End()
    {
        foreach (var ((handle, outcome), position) in _replies.All)
        {
            var reached = position is not null && _replies.HasReached(position) ? position : null;
            Deliver(handle, outcome, reached, otherwise: RunOutcome.Lost);
        }

        transport.End(link);

        // Blocked commands keep their order at the next leader.
        var handles = _handles.Values.OrderBy(static handle => handle.BlockedAs).ToList();
        var mayHaveRun = link.Lease.WasGranted || link.IsLocal;
        _handles.Clear();
        foreach (var handle in handles)
        {
            handle.IsClosed = true;
            handle.Client.OnSessionLost(handle);
            if (handle is { Outcome: null, BlockedAs: > 0, Unrepeatable: > 0, Target: Target.Leader })
                handle.Client.OnLostWhileBlocked(handle, new Doubt(group, Node, _number));
            if (handle.Outcome is null)
                handle.Client.OnEnded(handle, mayHaveRun ? RunOutcome.Lost : RunOutcome.Unreached);
        }
    }

    private void OnReply(SessionHandle handle, ref ByteReader from)
    {
        var outcome = (RunOutcome)from.Byte();
        (handle.Epoch, UsedAtMs) = (from.Number(), replica.ElapsedMs);
        for (var replies = from.Rest(); !replies.IsEmpty;)
            handle.Replies.Add(RespValues.Take(ref replies));
        if (outcome > RunOutcome.Failed || (outcome == RunOutcome.Failed && handle.Replies.Count == 0))
            throw from.Malformed("an unknown outcome");
        if (outcome == RunOutcome.Closed)
            nodes.AvoidClosed(Node);

        var isBarrier = handle.IsBarrier && outcome == RunOutcome.Ran;
        if ((handle.Replies.Count > 0 || isBarrier) && (!IsPeer || handle.Target == Target.Leader))
            _replies.Add((handle, outcome));
        else
            Finish(handle, outcome);
    }

    // Without the leader's mutations, the client would not read its own write, which may even be lost. A pop is
    // delivered all the same: a job that runs twice is better than one that is lost.
    private void Deliver(SessionHandle handle, RunOutcome outcome, Position? reached, RunOutcome otherwise)
    {
        if (handle.IsClosed || handle.Outcome is not null)
            return;
        if (handle.Unrepeatable > 0 && handle.Replies.Count > 0)
            handle.Client.WritesIn(group).Note(Node, reached?.Number ?? _number);
        if (reached is null && IsPeer && !handle.Client.IsInBlockingCommand)
            outcome = handle.Unrepeatable > 0 ? RunOutcome.Lost : otherwise;
        Finish(handle, outcome);
    }

    private void Finish(SessionHandle handle, RunOutcome outcome)
    {
        if (outcome == RunOutcome.Failed)
        {
            Close(handle);
            handle.Client.OnSessionLost(handle);
        }

        handle.Client.OnEnded(handle, outcome);
    }
}
