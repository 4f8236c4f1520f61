using KvStore.Host.Memory;

namespace KvStore.Host.Tests.Memory;

public sealed class ProcessHeapTests
{
    [Fact]
    public void Garbage_since_the_last_collection_is_not_used_memory()
    {
        const int garbageBytes = 2 << 20;
        var heap = new ProcessHeap();
        GC.Collect(0);
        var (collections, before) = (GC.CollectionCount(0), GC.GetTotalMemory(forceFullCollection: false));

        GC.KeepAlive(new byte[garbageBytes]);
        var grown = heap.SizeBytes - before;

        // Other tests share the heap, and may have caused a collection.
        (grown < garbageBytes / 2 || GC.CollectionCount(0) != collections).ShouldBeTrue($"grew by {grown} bytes");
    }
}
