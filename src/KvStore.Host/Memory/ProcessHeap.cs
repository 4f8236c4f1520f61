using KvStore.Node;

namespace KvStore.Host.Memory;

/// <summary>The server owns its process, so its node may measure the heap.</summary>
internal sealed class ProcessHeap : IProcessHeap
{
    private Sample _last = new(Collections: 0, Bytes: long.MaxValue);

    /// <summary>
    /// Under load, garbage adds tens of MB between two collections, whatever the size of the data. So this is the size
    /// after the last one.
    /// </summary>
    public long SizeBytes
    {
        get
        {
            // The collector's report allocates, and this is read at each tick.
            if (GC.CollectionCount(0) is var collections && collections != _last.Collections)
            {
                var report = GC.GetGCMemoryInfo();
                _last = new(collections, report.HeapSizeBytes - report.FragmentedBytes);
            }
            return Math.Min(_last.Bytes, GC.GetTotalMemory(forceFullCollection: false));
        }
    }

    private sealed record Sample(int Collections, long Bytes);
}
