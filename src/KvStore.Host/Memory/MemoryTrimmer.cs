using System.Buffers;
using KvStore.Node.Observation;

namespace KvStore.Host.Memory;

/// <summary>
/// Returns unused memory to the system when the <see cref="TrimSchedule"/> says so. The garbage collector and malloc
/// would keep it for the next load.
/// </summary>
internal sealed class MemoryTrimmer : IDisposable
{
    /// <summary>Compaction stops all threads. A heap of this size takes a fraction of the leader's timeout.</summary>
    private const long MaxCompactedBytes = 64 << 20;

    /// <summary>The collector's own budget suits a load. It lets a quiet node's garbage fill tens of MB.</summary>
    private const long MaxQuietGarbageBytes = 1 << 20;

    /// <summary>The sizes of the buffers that connections rent for requests and replies.</summary>
    private const int SmallestPooledBytes = 4 << 10;
    private const int LargestPooledBytes = 4 << 20;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly TrimSchedule _schedule = new();
    private readonly Func<NodeStatus?> _status;
    private readonly ITimer _timer;

    // A slow check may overlap the next one.
    private readonly Lock _gate = new();
    private long? _lastStatusAt;
    private long _allocatedAtCollection;
    private long _ownAllocatedBytes;
    private bool _hasCollectedInBackground;

    public MemoryTrimmer(Func<NodeStatus?> status, TimeProvider time)
    {
        _status = status;
        _timer = time.CreateTimer(static trimmer => ((MemoryTrimmer)trimmer!).Check(), this, Interval, Interval);
    }

    private static bool IsHeapSmall => ProcessHeap.Current.SizeBytes <= MaxCompactedBytes;

    public void Dispose() => _timer.Dispose();

    /// <summary>The shared pool has no way to clear it, and drops arrays only over many full collections.</summary>
    internal static void Empty(ArrayPool<byte> pool)
    {
        for (var size = SmallestPooledBytes; size <= LargestPooledBytes; size *= 2)
        {
            // The pool is empty once it allocates. It holds a few arrays of each size for each processor.
            var before = GC.GetAllocatedBytesForCurrentThread();
            while (GC.GetAllocatedBytesForCurrentThread() - before < size)
                _ = pool.Rent(size);
        }
    }

    /// <summary>Gives the heap's garbage back: at once if the heap is small, and otherwise in the background.</summary>
    internal static void Collect()
    {
        if (IsHeapSmall)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        else
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }

    private Activity ActivityOf(NodeStatus status) => new(
        status.Commands.Commands.Sum(static command => command.Calls)
            + status.Replication.Received + status.Replication.EntriesRepaired,
        GC.GetTotalAllocatedBytes() - _ownAllocatedBytes,
        status.Data.Bytes + status.Data.BacklogBytes + status.Search.Bytes);

    private void Check()
    {
        lock (_gate)
        {
            // A store without a new status is busy with a long command.
            if (_status() is not { } status || status.Timestamp == _lastStatusAt)
                return;
            _lastStatusAt = status.Timestamp;
            var (activity, before) = (ActivityOf(status), GC.GetAllocatedBytesForCurrentThread());
            if (_schedule.IsDue(activity))
                Trim();
            else if (_schedule.IsQuiet && activity.AllocatedBytes - _allocatedAtCollection >= MaxQuietGarbageBytes)
                GC.Collect(0);
            else
                return;
            NativeHeap.Trim();
            _ownAllocatedBytes += GC.GetAllocatedBytesForCurrentThread() - before;
            _allocatedAtCollection = activity.AllocatedBytes;
        }
    }

    private void Trim()
    {
        var isSmall = IsHeapSmall;
        Empty(ArrayPool<byte>.Shared);
        if (isSmall || !_hasCollectedInBackground)
            Collect();
        // Most of a large heap may be garbage. The next check sees what is left.
        _hasCollectedInBackground = !isSmall && !_hasCollectedInBackground;
        if (!_hasCollectedInBackground)
            _schedule.OnTrimmed();
    }
}
