using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Flow;
using KvStore.Core.Replication;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Caller.Splitting;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// A connection's state on other nodes: its remote sessions, the requests in flight, and the replies that have come
/// ahead of their turn. It is also the continuation of a command that waits for them.
/// </summary>
internal sealed class ClientRoutes(
    long number, ClientSession session, Replica replica, BlockedClients blocked, ClientTracking tracking)
    : IRoutes, IContinuation
{
    /// <summary>A longer pipeline does not keep its table of replies for the next one.</summary>
    private const int RetainedReplies = 256;

    // By the command's place in the batch.
    private RemoteReply[] _replies = [];
    private Dictionary<string, ForwardedWrites>? _writes;
    private int _stored;
    private long _storedEpoch;
    private int _inFlight;

    /// <summary>Names the connection among those of this process.</summary>
    public long Number => number;

    public ClientSession Session => session;

    /// <summary>Its last session for each group and target that it has used.</summary>
    public List<SessionHandle> Handles { get; } = [];

    /// <summary>The sessions whose requests are in flight, or have ended and were not looked at yet.</summary>
    public List<SessionHandle> Asked { get; } = [];

    /// <summary>The command that is split among groups; null if the current one is not.</summary>
    public Gather? Gather { get; set; }

    /// <summary>The number of its last request.</summary>
    public long Requests { get; set; }

    /// <summary>True if the slot map has changed since it asked for the replies that wait for their turn.</summary>
    public bool KeysMayHaveMoved => _storedEpoch != replica.Groups.Map.Epoch;

    /// <summary>The size of the replies that wait for their turn.</summary>
    public long StoredBytes { get; private set; }

    /// <summary>The other groups that it has written to.</summary>
    public IEnumerable<string> WrittenGroups => _writes?.Keys ?? Enumerable.Empty<string>();

    public bool IsInBlockingCommand => session.Continuation is BlockedClient;

    /// <inheritdoc/>
    public bool HasReplies => Asked.Count > 0 || _stored > 0 || Gather is not null;

    /// <inheritdoc/>
    public bool HasRead => _stored > 0
        || (IsInBlockingCommand ? Asked is [{ Replies.Count: > 0 }] : HasReplies);

    /// <inheritdoc/>
    public bool HasWritten => _writes is not null;

    /// <inheritdoc/>
    public bool IsOver => _inFlight == 0;

    /// <inheritdoc/>
    public bool IsBlocked => Gather is { MayBlock: true };

    /// <inheritdoc/>
    public Wait? NextChange(Signals signals) => null;

    /// <summary>Whether another node has already answered a command of the batch.</summary>
    public bool HasAnswered(int command) => command < _replies.Length && !_replies[command].Bytes.IsEmpty;

    /// <summary>Keeps a reply until its turn.</summary>
    /// <param name="command">The command's place in the batch.</param>
    /// <param name="reply">The reply.</param>
    public void Store(int command, RemoteReply reply)
    {
        if (HasAnswered(command))
            throw new CorruptStateException("A command was answered twice by other nodes.");
        if (command >= _replies.Length)
            Array.Resize(ref _replies, Math.Max(2 * _replies.Length, command + 1));
        (_replies[command], _stored, StoredBytes) = (reply, _stored + 1, StoredBytes + reply.Bytes.Length);
    }

    public bool TryTake(int command, out RemoteReply reply)
    {
        reply = command < _replies.Length ? _replies[command] : default;
        if (reply.Bytes.IsEmpty)
            return false;
        (_replies[command], StoredBytes) = (default, StoredBytes - reply.Bytes.Length);
        if (--_stored == 0 && _replies.Length > RetainedReplies)
            _replies = [];
        return true;
    }

    /// <summary>Its writes on other nodes of a group, for WAIT.</summary>
    public ForwardedWrites WritesIn(string group)
    {
        if (group == replica.Groups.Name)
            return session.ForwardedWrites;
        _writes ??= new(StringComparer.Ordinal);
        return _writes.TryGetValue(group, out var writes) ? writes : _writes[group] = new();
    }

    public SessionHandle? Find(string group, Target target)
    {
        foreach (var handle in Handles)
        {
            if (handle.Target == target && handle.Link.Group == group)
                return handle;
        }

        return null;
    }

    /// <summary>Opens a session in place of its last one for that group and target.</summary>
    public SessionHandle Open(OutgoingLink link, Target target)
    {
        if (Find(link.Group, target) is { } last)
        {
            last.Link.Close(last);
            OnSessionLost(last);
            Handles.Remove(last);
        }

        Handles.Add(new SessionHandle(this, target));
        link.Attach(Handles[^1]);
        return Handles[^1];
    }

    /// <summary>Begins a request.</summary>
    public void Ask(SessionHandle handle, bool isBarrier = false)
    {
        if (handle.Outcome is null || handle.IsClosed)
            throw new CorruptStateException("A request was sent to a remote session that is busy or closed.");
        (handle.Outcome, handle.Unrepeatable, handle.IsBarrier, handle.IsWithdrawn) = (null, 0, isBarrier, false);
        (handle.Ticks, handle.HasScript, handle.IsNumbered) = (0, false, false);
        handle.Items.Clear();
        handle.MayRepeat.Clear();
        // The next read must not show an earlier state than this request does.
        session.Batch.Read = null;
        _storedEpoch = _stored == 0 ? replica.Groups.Map.Epoch : _storedEpoch;
        Asked.Add(handle);
        _inFlight++;
        if (handle.Target != Target.Leader)
            return;
        replica.Leadership.Forwards.Sent++;
        replica.Leadership.Forwards.Pending++;
    }

    /// <summary>Forgets the requests that have ended.</summary>
    public void ClearAsked()
    {
        foreach (var handle in Asked)
        {
            handle.Replies.Clear();
            handle.Calls = null;
        }

        Asked.Clear();
    }

    public void OnEnded(SessionHandle handle, RunOutcome outcome)
    {
        SetBlocked(handle, 0);
        if (handle.IsNumbered)
            EndNumbered(handle, outcome);
        handle.Charge.Credit?.Add(-handle.Charge.Bytes);
        handle.Charge = default;
        (handle.Outcome, handle.Request, handle.Repeats) = (outcome, null, 0);
        if (outcome is RunOutcome.Lost or RunOutcome.Overdue)
            handle.Replies.Clear();
        if (handle.Held is not null && session.Tracking is { } reader)
            tracking.EndHold(reader);
        handle.Held = null;
        if (handle.Target == Target.Leader)
            replica.Leadership.Forwards.Pending--;

        // WAIT must cover the writes of this node's own part of a command.
        if (handle.Link.Link.IsLocal)
            session.KnownNumber = replica.Status.LastNumber;
        if (--_inFlight == 0)
            blocked.Wake(session);
    }

    /// <summary>Sets <see cref="SessionHandle.BlockedAs"/>.</summary>
    public void SetBlocked(SessionHandle handle, long order)
    {
        if (handle.Target == Target.Leader)
            replica.Leadership.Forwards.Pending += Math.Sign(handle.BlockedAs) - Math.Sign(order);
        handle.BlockedAs = order;
        handle.Held?.IsBlocked = order > 0;
    }

    /// <inheritdoc cref="BlockedClients.OnBlockedElsewhere"/>
    public void OnBlocked(long timeoutMs, RequestArguments? resolved) =>
        blocked.OnBlockedElsewhere(session, timeoutMs, resolved);

    /// <summary>Lets a pop go to the next leader, which runs it only if it can dispel the doubt.</summary>
    public void OnLostWhileBlocked(SessionHandle handle, Doubt doubt)
    {
        if (handle.IsNumbered || session.Continuation is not BlockedClient client)
            return;
        (client.Doubt, handle.Unrepeatable) = (doubt, 0);
        replica.Leadership.Forwards.OrphanedWaiters++;
    }

    /// <summary>Nobody reports changes of the keys that were read through a session that has ended.</summary>
    public void OnSessionLost(SessionHandle handle)
    {
        if (handle.TracksKeys)
            Invalidate(keys: null);
        (handle.TrackingVersion, handle.TracksKeys) = (0, false);
    }

    public void Invalidate(IReadOnlyList<byte[]>? keys)
    {
        if (session.Tracking is { } options)
            tracking.Invalidate(options, keys);
    }

    /// <summary>Has the sessions stop waiting. Their replies still come.</summary>
    public void Cancel(Cancellation why)
    {
        foreach (var handle in Asked.Where(static handle => handle is { Outcome: null, IsWithdrawn: false }))
        {
            handle.IsWithdrawn = why == Cancellation.Withdrawn;
            handle.Link.Cancel(handle, why);
        }
    }

    /// <inheritdoc/>
    public bool TryEnd(bool withError)
    {
        if (IsOver || !IsBlocked)
            return false;
        Cancel(withError ? Cancellation.Error : Cancellation.Timeout);
        return true;
    }

    /// <inheritdoc/>
    public void Close()
    {
        foreach (var handle in Handles)
        {
            handle.Link.Close(handle);
            (handle.TrackingVersion, handle.TracksKeys) = (0, false);
            if (handle.Outcome is null)
                OnEnded(handle, RunOutcome.Lost);
        }
    }

    private void EndNumbered(SessionHandle handle, RunOutcome outcome)
    {
        var numbering = session.Numbering!;
        numbering.IsUnbound |= outcome == RunOutcome.Unbound;
        if (outcome == RunOutcome.Ran && handle.IsForLeader
            && numbering.Groups!.UnsentTo(handle.Link.Group) is { } sent)
            sent.DropBefore(sent.End);
        // The next attempt would be too long again.
        var isFinal = outcome == RunOutcome.Failed && handle.Replies[^1].Span.StartsWith("-ERR the writes exceed"u8);
        var isLost = outcome == RunOutcome.Lost ? handle.Unrepeatable > 0 : outcome == RunOutcome.Failed;
        numbering.HasLostRequest |= isLost && !isFinal;
    }
}
