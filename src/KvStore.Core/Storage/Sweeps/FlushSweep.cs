using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;

namespace KvStore.Core.Storage.Sweeps;

/// <summary>Removes the entries that a flush covers, and leaves the others where they are.</summary>
internal readonly unsafe struct FlushSweep(FlushBound flush, long nowMs) : ISweep
{
    public bool Needs(Partition partition, WalkPass pass) => pass == WalkPass.Keys;

    public int OnPage(Partition partition, Record* key, Page* page) => 0;

    public int OnKey(Partition partition, Record* key)
    {
        if (!flush.AppliesTo(Record.Key(key)))
            return 0;
        var place = partition.PlaceOf(key);
        // A corrupt key is left to anti-entropy.
        if (partition.Keys.Find(Record.Key(key), place.Hash) != key)
            return 0;
        partition.DropUpTo(ref place, flush.Version, undoLog: null);
        if ((place = place.Own).Exists && place.Version(partition.Codec) <= flush.Version)
            partition.Remove(ref place);
        // Its expiry entry may be gone, and its members not.
        if (place.Key != null)
            partition.Expirer.ReviewKey(place, nowMs);
        return 0;
    }
}
