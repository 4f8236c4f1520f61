using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using KvStore.Core.Slots;

namespace KvStore.Core.Storage;

/// <summary>
/// Lookups wait for memory most of the time. For keys that are known to come, the processor fetches all that they are
/// found by while it does something else: the buckets first, and then the records to which these lead.
/// </summary>
internal sealed unsafe class KeysAhead(Partition[] partitions)
{
    private const int CacheLineBytes = 64;

    private readonly (int Partition, ulong Hash, ulong Link)[] _keys = new (int, ulong, ulong)[Keyspace.MaxAhead];
    private int _count;

    /// <summary>Fetches the bucket of a key, and the digest that a write of it changes.</summary>
    public void Add(ReadOnlySpan<byte> key, ulong hash)
    {
        if (!Sse.IsSupported || _count == _keys.Length || (_count > 0 && _keys[_count - 1].Hash == hash))
            return;
        var slot = Slot.Of(key);
        var partition = slot / Keyspace.SlotsPerPartition;
        Sse.Prefetch0(Unsafe.AsPointer(ref partitions[partition].Keys.Buckets[hash]));
        partitions[partition].Digests.FetchAhead(slot);
        _keys[_count++] = (partition, hash, 0);
    }

    /// <summary>
    /// Fetches the first record of each bucket since the last call, and the second where the first is another key's,
    /// as it is for up to a third of the keys.
    /// </summary>
    public void FetchRecords()
    {
        var keys = _keys.AsSpan(0, _count);
        foreach (ref var key in keys)
        {
            key.Link = partitions[key.Partition].Keys.Buckets[key.Hash];
            Fetch(key.Link, key.Hash);
        }
        foreach (var (_, hash, link) in keys)
        {
            if (link != 0 && !BucketTable.MayLeadTo(link, hash))
                Fetch(BucketTable.Next(link), hash);
        }
        _count = 0;
    }

    // Of another key's record the link to the next is enough. Head, key and a short value lie in up to three lines.
    private static void Fetch(ulong link, ulong hash)
    {
        if (link == 0)
            return;
        var record = (byte*)BucketTable.AddressOf(link);
        Sse.Prefetch0(record);
        if (!BucketTable.MayLeadTo(link, hash))
            return;
        Sse.Prefetch0(record + CacheLineBytes);
        Sse.Prefetch0(record + (2 * CacheLineBytes) - 1);
    }
}
