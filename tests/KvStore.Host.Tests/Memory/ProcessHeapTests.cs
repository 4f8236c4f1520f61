using System.Runtime.InteropServices;
using KvStore.Node.Observation;

namespace KvStore.Host.Tests.Memory;

// The heap is shared, so these run after the other tests.
[Collection(nameof(ProcessHeapTests))]
[CollectionDefinition(nameof(ProcessHeapTests), DisableParallelization = true)]
public sealed class ProcessHeapTests
{
    private static long Size => ProcessHeap.Current.SizeBytes;

    [Fact]
    public void Garbage_since_the_last_collection_is_not_used_memory()
    {
        GC.Collect(0);
        var (collections, before) = (GC.CollectionCount(0), Size);

        GC.KeepAlive(new byte[2 << 20]);
        var grown = Size - before;

        // A thread of the test runner may have caused a collection.
        (grown == 0 || GC.CollectionCount(0) != collections).ShouldBeTrue($"grew by {grown} bytes");
    }

    [Fact]
    public void Gaps_between_pinned_buffers_do_not_hide_live_data()
    {
        var live = new byte[8 << 20];
        List<GCHandle> pins = [];
        try
        {
            // Sockets pin their buffers like this, each among garbage.
            while (pins.Count < 64)
            {
                for (var i = 0; i < 16; i++)
                    GC.KeepAlive(new byte[64_000]);
                pins.Add(GCHandle.Alloc(new byte[100], GCHandleType.Pinned));
            }
            GC.Collect(0);

            Size.ShouldBeGreaterThan(live.Length);
            GC.KeepAlive(live);
        }
        finally
        {
            pins.ForEach(static pin => pin.Free());
        }
    }
}
