using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>
/// Does the second half of a return: it starts the merge of the held writes, lets it write slices no faster than the
/// memory, the log and the peers allow, and ends it with receipts.
/// </summary>
internal sealed class MergePacer(
    ReplicaContext context,
    Peers peers,
    Contents contents,
    MutationStream stream,
    ClientWrites writes,
    HeldReturns returns,
    WriteHolder holder,
    MergeFloor floor)
{
    /// <summary>A key of up to this size is one write, however low the ceiling is.</summary>
    private const int LeastWholeKeyBytes = 4 * MergeRun.BytesPerSlice;

    /// <summary>An atomic merge is in memory several times, so it may have only this part of the ceiling.</summary>
    private const int AtomicPart = 8;

    /// <summary>An atomic merge is in the keyspace, in a message that grows, and in the log's buffer.</summary>
    private const int AtomicCopies = 4;

    /// <summary>The memory for sorting the held writes by key.</summary>
    private const int RankBytesPerWrite = 64;

    /// <summary>Every status prompts a slice too, and a large group must not multiply the rate.</summary>
    private const long SliceIntervalMs = 50;

    private MergeRun? _run;
    private long _nextSliceMs;
    private ulong _stampedClock;

    /// <inheritdoc cref="MergeRun.Failure"/>
    public string? Failure => _run?.Failure;

    /// <summary>About the size of the keys that the running merge has written.</summary>
    public long MergedBytes => _run?.MergedBytes ?? 0;

    private LoadLimit Memory => contents.LoadLimit;

    private bool IsSliceDue => context.ElapsedMs >= _nextSliceMs;

    // Further slices would pile up in the buffers of the log or of the peers.
    private bool IsBehind => stream.Window.IsFull || peers.Health.Disks.Own.Condition == DiskCondition.Full;

    private long AtomicBytes => Math.Min(
        contents.Capacity.Memory.LowestBytes is > 0 and var ceiling ? ceiling / AtomicPart : long.MaxValue,
        context.LongestAtomicBytes);

    /// <summary>Drops the running merge, if there is one.</summary>
    public void Stop() => _run = null;

    /// <summary>Drops the running merge, and makes the next one wait for the peers' reports again.</summary>
    public void Reset()
    {
        Stop();
        floor.Reset();
    }

    /// <inheritdoc cref="Returns.MergeSlice"/>
    public ReplicaRegistry? MergeSlice(SlotMap map)
    {
        if (returns.Unmerged is not { } next)
            return null;
        CorruptStateException.ThrowUnless(
            context.Stage is { IsComplete: true, IsServing: false }, "Held writes were merged outside catching up.");
        if (next.Item.Pages == 0)
        {
            returns.Enter(next, ReturnPhase.Done);
            return null;
        }
        if (!MayWriteNow())
            return null;
        _run ??= TryStart(next, map);
        // The start of a large atomic merge takes the place of a slice.
        if (_run is not { } run || !IsSliceDue)
            return null;
        Advance(run);
        return run.IsOver ? TryFinish(next, run) : null;
    }

    private bool MayWriteNow()
    {
        if (holder.AwaitsDiskRoom || !IsSliceDue)
            return false;
        // This comes last, because it may extend the reservation of versions.
        return peers.Registrations.IsRegistered && writes.MayStampOrExtend();
    }

    private void Advance(MergeRun run)
    {
        DelayNextSlice();
        if (AdmitSlice(run))
            run.WriteSlice(stream, writes.Scope, context.LongestAtomicBytes);
        _stampedClock = run.Merge.Clock;
    }

    private void DelayNextSlice() => _nextSliceMs = context.ElapsedMs + SliceIntervalMs;

    private bool AdmitSlice(MergeRun run)
    {
        // A run that is over is only waiting for its undecided writes to be set aside.
        if (run.IsOver)
            return false;
        if (run.HasBegun && IsBehind)
            return false;
        return Memory.AdmitMerge(MergeRun.BytesPerSlice);
    }

    // Returns the registry with the receipts, or null while the undecided writes are still being set aside.
    private ReplicaRegistry? TryFinish(HeldReturn next, MergeRun run)
    {
        if (!returns.TrySetAsidePart(next, run.Merge.Undecided))
            return null;
        _run = null;
        returns.Enter(next, ReturnPhase.Saving);
        var last = new VersionStamp(_stampedClock, context.Identity.Incarnation);
        return next.Item.Own
            .Select(own => new MergeReceipt(new(own.Value.Clock, own.Key), last, stream.Origins.Pending.Last))
            .Aggregate(peers.Registry, static (registry, receipt) => registry.With(receipt.Entry));
    }

    // Returns null if the merge must wait, or if its writes were set aside instead.
    private MergeRun? TryStart(HeldReturn next, SlotMap map)
    {
        // A log may end between the rebuild and the item that sets these writes aside.
        if (next.Item.Obstacle != MergeObstacle.None)
        {
            returns.Enter(next, ReturnPhase.Saving);
            return null;
        }
        if (floor.Find(_stampedClock) is not { } floorClock)
            return null;
        if (next.Item.Phase == ReturnPhase.Loading && next.Writes.Any(write => MayHaveMoved(write, map)))
        {
            holder.SetAside(next, MergeObstacle.MovedSlots);
            return null;
        }
        var rankBytes = (long)next.Pages.Writes.Count() * RankBytesPerWrite;
        if (returns.SetsAsideForMemory && !Memory.Fits(rankBytes + next.Bytes))
        {
            holder.SetAside(next, MergeObstacle.Memory);
            return null;
        }
        return Memory.AdmitMerge(rankBytes) ? Start(next, floorClock) : null;
    }

    private MergeRun Start(HeldReturn next, ulong floorClock)
    {
        var atomicBytes = AtomicBytes;
        var keys = new HeldKeys(next.Pages);
        var mayBeAtomic = MayBeAtomic(next, keys.PayloadBytes, atomicBytes);
        returns.Enter(next, ReturnPhase.Merging);
        contents.Expiry.ExpireRestored();
        var cutoffs = new Cutoffs(next.Item, peers.Registry, stream.Origins);
        // The phase must reach the log before the turn that may run out of memory.
        if (mayBeAtomic && keys.PayloadBytes > MergeRun.BytesPerSlice)
        {
            context.Outbox.Flush();
            DelayNextSlice();
        }
        var merge = new Merge(context, contents, writes, cutoffs, floorClock);
        return new(merge, keys, mayBeAtomic, wholeKeyBytes: Math.Max(atomicBytes, LeastWholeKeyBytes));
    }

    private bool MayBeAtomic(HeldReturn next, long payloadBytes, long atomicBytes)
    {
        // This is a repeated merge, and the first attempt may have run out of memory.
        if (next.Item.Phase == ReturnPhase.Merging)
            return false;
        return payloadBytes <= atomicBytes && Memory.Fits(AtomicCopies * payloadBytes);
    }

    private bool MayHaveMoved(in HeldWrite write, SlotMap map)
    {
        // A write this old may predate a slot move, even if its slot belongs to this group now.
        if (write.Cause.Clock <= map.Clock)
            return true;
        var place = contents.Keyspace.Pins.PlaceOf(write.Name.Span);
        return !contents.Owned.Contains(place) || map.Fenced.Contains(place);
    }
}
