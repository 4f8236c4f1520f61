using KvStore.Commands.Sessions;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution;

/// <summary>
/// One connection's replies in the <see cref="MemoryBudget"/>, and the suspension of a command that waits for room.
/// A local read is rolled back once its reply turns out to be long. A forwarded read reserves room before it is
/// sent, by the size of the last replies. Any other command waits before its batch runs, if its last reply was long.
/// A waiting connection holds no reply, so waiting cannot deadlock. Used by the owner of the batch.
/// </summary>
public sealed class ReplyClaim(MemoryBudget budget, CommandBatch batch, ClientSession session)
    : IReplyClaim, IAdmissionWait
{
    /// <summary>Above the longest value before protocol 16, with its header. Shorter ones are never refused.</summary>
    private const int LargeValueBytes = (8 * 1024 * 1024) + 1024;

    /// <summary>A connection leaves the queue to send pushes, so a steady flow of them would starve its read.</summary>
    private const int MaxLostPlaces = 10;

    /// <summary>Fewer than the retries of a caller, which would blame a moving slot.</summary>
    private const int MaxHandBacks = 45;

    private long _outputBytes;
    private long _relayedBytes;
    private long _expectedBytes;
    private int _lostPlaces;
    private volatile bool _isAbandoned;
    private bool _isQueued;

    // The batch's Next while the command that has waited runs; otherwise 0.
    private int _turnAt;

    // The last command that had a long reply and cannot be rolled back, until the connection has waited for it.
    private CommandSpec? _longCommand;
    private bool _waitsAhead;

    /// <inheritdoc/>
    public bool IsOver => (!budget.Burst.IsSpent && (budget.HasRoomForReply || MayTakePass)) || _isAbandoned
        || (_lostPlaces >= MaxLostPlaces && !budget.IsExhausted);

    /// <inheritdoc/>
    public bool IsBlocked => false;

    /// <summary>The bytes that are held or reserved. The store reads them while the pass holder sends.</summary>
    public long Bytes => Volatile.Read(ref _outputBytes) + Volatile.Read(ref _relayedBytes);

    /// <summary>True while the replies of several groups are joined, which waiting would only fetch again.</summary>
    internal bool IsJoining { get; set; }

    internal bool IsAbandoned => _isAbandoned;

    /// <summary>True if the last replies from other nodes were long.</summary>
    internal bool ExpectsLong => _expectedBytes > ReplyBuffer.RetainedBytes;

    private bool MayTakePass => budget.PassHolder is not { Bytes: > 0 } || budget.PassHolder == this;

    private bool HasTurn => _turnAt == batch.Next;

    private bool IsRepeatable =>
        session is { Waiting: null, Transaction: null, Routes: not { HasRead: true } }
        && !IsJoining && IsPlainRead;

    private CommandSpec? Running => batch.Next > 0 ? batch[batch.Next - 1].Command as CommandSpec : null;

    private bool IsPlainRead => Running is { ExecutesOthers: false } spec
        && spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandFlags.Blocking | CommandFlags.Query);

    /// <inheritdoc/>
    public void Admit(int sizeBytes, int valueBytes, bool isDirect)
    {
        var (canWait, isRemote) = (isDirect && IsRepeatable, session.Remote is not null);
        if (!isRemote && !IsPlainRead)
            _longCommand = Running;
        if (canWait && !isRemote && !HasTurn && budget.IsShort(Bytes))
            throw new ReplyTooLongException { LackingBytes = sizeBytes, CanWait = true };
        if (valueBytes > LargeValueBytes && (isRemote || !canWait) && !budget.FitsHeap(sizeBytes, Bytes, isDirect))
            throw new ReplyTooLongException { LackingBytes = sizeBytes, CanWait = canWait };
    }

    /// <inheritdoc/>
    public void OnResized(int sizeBytes) => Hold(ref _outputBytes, sizeBytes);

    /// <summary>Ends any wait, because nobody is left to take the reply. Any thread.</summary>
    public void Abandon() => _isAbandoned = true;

    /// <summary>Gives everything back, once neither the connection nor the store uses the batch.</summary>
    public void Release()
    {
        SetQueued(isQueued: false);
        OnResized(0);
        ReleaseRelayed();
    }

    /// <summary>Prepares the suspension of a read that was not admitted; false if it must fail.</summary>
    internal bool TryDefer(long nowMs)
    {
        if (session.Remote is not { } remote)
        {
            session.Waiting = this;
            return true;
        }

        // A round cannot wait, so the caller sends the command again.
        var count = nowMs - session.Bounces.LastMs > 1_000 ? 1 : (session.Bounces.Count + 1) % MaxHandBacks;
        session.Bounces = new(count, nowMs);
        if (count > 0)
            remote.Stop(needsLeader: false);
        return count > 0;
    }

    /// <summary>Queues a batch that repeats the command with the long reply. Call it while memory is short.</summary>
    internal bool TryWaitAhead()
    {
        if (_longCommand is null || batch.Output.Length > 0
            || session is not { Waiting: null, Routes: not { HasReplies: true } })
            return false;
        for (var at = batch.Next; at < batch.Count && !_waitsAhead; at++)
            _waitsAhead = ReferenceEquals(batch[at].Command, _longCommand);
        if (!_waitsAhead)
            return false;
        session.Waiting = this;
        Enqueue();
        return true;
    }

    /// <summary>Joins the queue, which is the store's list of suspended batches.</summary>
    internal void Enqueue()
    {
        SetQueued(isQueued: true);
        // Room may have been made before this one counted as waiting.
        if (IsOver)
            budget.WakeStore?.Invoke();
    }

    /// <summary>Leaves the queue if there is room. A batch that had replies to send first joins it now.</summary>
    internal bool TryTakeTurn()
    {
        if (!_isQueued || !IsOver)
        {
            Enqueue();
            return false;
        }
        SetQueued(isQueued: false);
        if (!budget.HasRoomForReply)
            budget.PassHolder = this;
        (_turnAt, _lostPlaces) = (batch.Next + 1, 0);
        if (_waitsAhead)
            (_waitsAhead, _longCommand, session.Waiting) = (false, null, null);
        return true;
    }

    /// <summary>Moves pending pushes to the output, and leaves the queue to send them; false if it stays.</summary>
    internal bool TryLeaveWithPushes()
    {
        if (!IsOver)
            session.MovePushesTo(batch.Reply);
        if (batch.Output.Length == 0)
            return false;
        SetQueued(isQueued: false);
        _lostPlaces++;
        return true;
    }

    internal void EndTurn() => _turnAt = 0;

    /// <summary>Reserves room for the replies to a request; false if it must wait before it is sent.</summary>
    internal bool TryReserve(CommandSpec spec)
    {
        if (!ExpectsLong || !(spec.Has(CommandFlags.ReadOnly) || (HasTurn && !spec.Has(CommandFlags.Blocking))))
            return true;
        if (!HasTurn && session is { Waiting: null, Routes.HasReplies: false } && budget.IsShort(Bytes))
            return false;
        // They are held twice: as they arrive, and in the output.
        Hold(ref _relayedBytes, Math.Max(_relayedBytes, 2 * _expectedBytes));
        return true;
    }

    /// <summary>Replaces the reservation with the replies that have arrived.</summary>
    internal void OnRelayed(long bytes)
    {
        // A client that mixes long and short replies stays heavy.
        _expectedBytes = Math.Max(bytes, _expectedBytes / 2);
        Hold(ref _relayedBytes, bytes > ReplyBuffer.RetainedBytes ? bytes : 0);
    }

    internal void ReleaseRelayed() => Hold(ref _relayedBytes, 0);

    private void Hold(ref long heldBytes, long bytes)
    {
        // The store must see the new size when the budget wakes it.
        if (bytes != heldBytes)
            budget.AddReplies(bytes - Interlocked.Exchange(ref heldBytes, bytes));
    }

    private void SetQueued(bool isQueued)
    {
        if (isQueued != _isQueued)
            budget.AddWaitingReplies(isQueued ? 1 : -1);
        (_isQueued, session.SlowedBy) = (isQueued, isQueued ? SlowReason.Memory : SlowReason.None);
    }
}
