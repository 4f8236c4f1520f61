using KvStore.Core.Memory;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Moves records and pages out of the chunks that the arena wants to free.</summary>
internal readonly unsafe struct CompactionSweep(Arena arena) : ISweep
{
    public bool Needs(Partition partition, WalkPass pass) => arena.IsCompacting;

    public int OnPage(Partition partition, Record* key, Page* page)
    {
        page->Bytes = arena.Relocate(page->Block, page->Capacity) + page->Headroom;
        return 0;
    }

    public int OnKey(Partition partition, Record* key)
    {
        partition.Keys.Relocate(key);
        return 0;
    }
}
