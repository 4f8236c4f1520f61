using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Core.Flow;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// One connection's replies in the <see cref="MemoryBudget"/>.
/// A local read is rolled back once its reply turns out to be long. A forwarded read reserves room before it is
/// sent, by the size of the last replies. Any other command waits before its batch runs, if its last reply was long.
/// A waiting connection holds no reply, so waiting cannot deadlock. Used by the owner of the batch.
/// </summary>
public sealed class ReplyClaim(MemoryBudget budget, CommandBatch batch, ClientSession session) : IReplyClaim
{
    /// <summary>Above the longest value in one frame, with its header. Shorter ones are never refused.</summary>
    private const int LargeValueBytes = (8 * 1024 * 1024) + 1024;

    /// <summary>In its buffer, its frame and the link's segments, and again where those are joined.</summary>
    private const long CopiesOfRemoteReply = 4;

    /// <summary>Fewer than the retries of a caller, which would blame a moving slot.</summary>
    private const int MaxHandBacks = 45;

    private readonly Claim _claim = new(budget.Replies);
    private long _outputBytes;
    private long _relayedBytes;
    private long _expectedBytes;
    private long _slicedBytes;

    // What a read in slices has waited for, and so may take without being dropped again.
    private long _reservedBytes;
    private volatile bool _isAbandoned;

    // The last command that had a long reply and cannot be rolled back, until the connection has waited for it.
    private (CommandSpec? Spec, long Bytes) _long;

    /// <summary>The bytes that are held or reserved.</summary>
    public long Bytes => _outputBytes + _relayedBytes + _slicedBytes;

    /// <summary>True if the others have used up the budget, and a long read in slices can start again later.</summary>
    internal bool WaitsAfterSlice => session is { Remote: null, Routes: not { HasRead: true } }
        && budget.Replies.UsedBytes - Bytes >= budget.Replies.LimitBytes;

    /// <summary>True while the replies of several groups are joined, which waiting would only fetch again.</summary>
    internal bool IsJoining { get; set; }

    /// <summary>True if it waits for room, and nobody is left to take the reply.</summary>
    internal bool IsGivenUp => _isAbandoned && session.Wait == _claim;

    /// <summary>True if the last replies from other nodes were long.</summary>
    internal bool ExpectsLong => _expectedBytes > ReplyBuffer.RetainedBytes;

    private bool HasTurn => session.Command.Turn == budget.Replies;

    private CommandSpec? Running => batch.Next > 0 ? batch[batch.Next - 1].Command as CommandSpec : null;

    /// <inheritdoc/>
    public void Admit(int sizeBytes, int valueBytes, bool isDirect)
    {
        var canWait = isDirect && IsRepeatable();
        if (session.Remote is null)
            AdmitLocal(sizeBytes, valueBytes, isDirect, canWait);
        else
            AdmitRemote(sizeBytes, valueBytes, isDirect, canWait);
    }

    /// <inheritdoc/>
    public int? ChooseSize(int leastBytes, int ampleBytes, bool isDirect)
    {
        if (session.Remote is not null || !IsPlainRead() || leastBytes <= LargeValueBytes)
            return null;
        var ownBytes = Bytes + _claim.GrantedBytes;
        // The ample size is better, because some measures are far too low.
        foreach (var sizeBytes in (ReadOnlySpan<int>)[ampleBytes, leastBytes])
        {
            if (!budget.TryMakeRoom(NeededFor(sizeBytes), ownBytes))
                continue;
            // Otherwise the next long reply would get its turn at once, and find no room.
            if (sizeBytes > budget.Replies.LimitBytes && !MustQueue())
                budget.Replies.TryOverdraw(_claim);
            return sizeBytes;
        }
        // A reply that could also grow step by step is bounded by the credit, so it queues and is never refused.
        if (NeededToGrow(ampleBytes, fromBytes: ampleBytes / 2) <= budget.RoomBytes())
            return ampleBytes;
        // With its turn it would be granted again at once, while the others could not send.
        var waitingHelps = !HasTurn && NeededFor(leastBytes) <= budget.FreeBytes;
        throw new ReplyTooLongException
        {
            LackingBytes = leastBytes, CanWait = waitingHelps && isDirect && IsRepeatable(),
        };

        // The cold values that it reads become garbage.
        long NeededFor(long sizeBytes) => NeededToGrow((budget.HasColdValues() ? 2 : 1) * sizeBytes, _outputBytes);
    }

    /// <inheritdoc/>
    public void OnResized(int sizeBytes)
    {
        DropOutput();
        Hold(ref _outputBytes, sizeBytes);
    }

    /// <summary>Ends any wait, because nobody is left to take the reply. Any thread.</summary>
    public void Abandon() => _isAbandoned = true;

    /// <summary>Gives everything back, once neither the connection nor the store uses the batch.</summary>
    public void Release()
    {
        DropOutput();
        (_outputBytes, _relayedBytes, _slicedBytes) = (0, 0, 0);
        _claim.Release();
    }

    /// <summary>Prepares the suspension of a read that was not admitted; false if it must fail.</summary>
    internal bool TryDefer(long sizeBytes, long nowMs)
    {
        if (session.Remote is not { } remote)
        {
            session.Wait = _claim.Ask(sizeBytes);
            return true;
        }

        // A round cannot wait, so the caller sends the command again.
        var count = nowMs - session.Bounces.LastMs > 1_000 ? 1 : (session.Bounces.Count + 1) % MaxHandBacks;
        session.Bounces = new(count, nowMs);
        if (count > 0)
            remote.Stop(needsLeader: false);
        return count > 0;
    }

    /// <summary>The wait of a batch that repeats the command with the long reply, while memory is short.</summary>
    internal Claim? AwaitAhead()
    {
        if (_long.Spec is null)
            return null;
        if (batch.Output.Length > 0 || session.Routes is { HasReplies: true })
            return null;
        for (var at = batch.Next; at < batch.Count; at++)
        {
            if (!ReferenceEquals(batch[at].Command, _long.Spec))
                continue;
            _long.Spec = null;
            return _claim.Ask(_long.Bytes);
        }
        return null;
    }

    /// <summary>Reserves room for the replies to a request, or returns the wait for that.</summary>
    internal Claim? Reserve(CommandSpec spec)
    {
        if (!ExpectsLong || !ReservesFor(spec))
            return null;
        // They are held twice: as they arrive, and in the output.
        var bytes = Math.Max(_relayedBytes, 2 * _expectedBytes);
        if (session is { Continuation: null, Routes.HasReplies: false } && MustQueue())
            return _claim.Ask(bytes);
        Hold(ref _relayedBytes, bytes);
        return null;
    }

    /// <summary>Replaces the reservation with the replies that have arrived.</summary>
    internal void OnRelayed(long bytes)
    {
        // A client that mixes long and short replies stays heavy.
        _expectedBytes = Math.Max(bytes, _expectedBytes / 2);
        Hold(ref _relayedBytes, bytes > ReplyBuffer.RetainedBytes ? bytes : 0);
    }

    internal void ReleaseRelayed() => Hold(ref _relayedBytes, 0);

    /// <summary>
    /// Counts what a read in slices has gathered. If the others have used up the budget, it returns a wait, and the
    /// read must start again after it. It asks for twice as much each time, so at worst it ends up running alone.
    /// </summary>
    internal Claim? OnSlice(long bytes)
    {
        if (bytes > Math.Max(_reservedBytes, ReplyBuffer.RetainedBytes) && WaitsAfterSlice)
        {
            Hold(ref _slicedBytes, 0);
            return _claim.Ask(_reservedBytes = 2 * bytes);
        }
        Hold(ref _slicedBytes, Math.Max(_reservedBytes, bytes > ReplyBuffer.RetainedBytes ? bytes : 0));
        return null;
    }

    /// <summary>Gives back what a read in slices has held, once it has ended.</summary>
    internal void OnRun()
    {
        if ((_slicedBytes | _reservedBytes) == 0)
            return;
        if (session.Continuation is SlicedReply || session.Wait == _claim)
            return;
        Hold(ref _slicedBytes, _reservedBytes = 0);
    }

    // Its earlier buffers and cold values are still on the heap.
    private static long NeededToGrow(long sizeBytes, long fromBytes) => sizeBytes + (3 * fromBytes);

    private void AdmitLocal(int sizeBytes, int valueBytes, bool isDirect, bool canWait)
    {
        RequireRoomAlone(sizeBytes, NeededToGrow(sizeBytes, _outputBytes));
        if (!IsPlainRead())
            _long = (Running, sizeBytes);
        if (!canWait)
            RequireHeap(sizeBytes, valueBytes, isDirect, canWait);
        else if (MustQueue())
            throw new ReplyTooLongException { LackingBytes = sizeBytes, CanWait = true };
    }

    private void AdmitRemote(int sizeBytes, int valueBytes, bool isDirect, bool canWait)
    {
        RequireRoomAlone(sizeBytes, neededBytes: CopiesOfRemoteReply * sizeBytes);
        RequireHeap(sizeBytes, valueBytes, isDirect, canWait);
    }

    // No wait helps a reply that does not fit alone.
    private void RequireRoomAlone(int sizeBytes, long neededBytes)
    {
        if (sizeBytes > LargeValueBytes && neededBytes > budget.RoomBytes())
            throw new ReplyTooLongException { LackingBytes = sizeBytes };
    }

    private void RequireHeap(int sizeBytes, int valueBytes, bool isDirect, bool canWait)
    {
        if (valueBytes > LargeValueBytes && !budget.FitsHeap(sizeBytes, Bytes, isDirect))
            throw new ReplyTooLongException { LackingBytes = sizeBytes, CanWait = canWait };
    }

    // A shorter buffer goes back to its pool.
    private void DropOutput()
    {
        if (_outputBytes > LargeValueBytes)
            budget.AddGarbage(_outputBytes);
    }

    private bool MustQueue() => !HasTurn && budget.IsShort(Bytes);

    private bool IsRepeatable()
    {
        if (session is not { Continuation: null, Transaction: null, Routes: not { HasRead: true } })
            return false;
        return !IsJoining && IsPlainRead();
    }

    private bool IsPlainRead()
    {
        if (Running is not { ExecutesOthers: false } spec)
            return false;
        return spec.Has(CommandFlags.ReadOnly) && !spec.Has(CommandFlags.Blocking | CommandFlags.Query);
    }

    // Any other command has room only with the turn that it has waited for.
    private bool ReservesFor(CommandSpec spec)
    {
        if (spec.Has(CommandFlags.ReadOnly))
            return true;
        return HasTurn && !spec.Has(CommandFlags.Blocking);
    }

    private void Hold(ref long heldBytes, long bytes)
    {
        if (bytes == heldBytes)
            return;
        budget.Burst.Add(Math.Max(bytes - heldBytes, 0));
        heldBytes = bytes;
        _claim.Hold(Bytes);
    }
}
