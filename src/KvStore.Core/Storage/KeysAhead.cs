using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics.X86;
using KvStore.Core.Slots;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Storage.Sweeps;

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
    public void Add(int slot, ulong hash)
    {
        if (!Sse.IsSupported || _count == _keys.Length)
            return;
        var partition = slot / Keyspace.SlotsPerPartition;
        Sse.Prefetch0(Unsafe.AsPointer(ref partitions[partition].Keys.Buckets[hash]));
        partitions[partition].Digests.FetchAhead(slot);
        _keys[_count++] = (partition, hash, 0);
    }

    /// <summary>
    /// Fetches the first record of each bucket since the last call, and the second where the first is another key's,
    /// as it is for up to a third of the keys.
    /// </summary>
    /// <param name="fetchesFields">True to go on to the pages of hashes whose fields have deadlines.</param>
    public void FetchRecords(bool fetchesFields)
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
        if (fetchesFields)
            FetchFields();
        _count = 0;
    }

    // Each pointer leads to the next, so all keys take each step together: the set, its recent page, and the bytes.
    private void FetchFields()
    {
        Span<nint> sets = stackalloc nint[Keyspace.MaxAhead];
        var count = 0;
        foreach (var (_, hash, first) in _keys.AsSpan(0, _count))
        {
            var link = first == 0 || BucketTable.MayLeadTo(first, hash) ? first : BucketTable.Next(first);
            var deadlines = link == 0 ? null : FieldExpirer.DeadlinesOf(KeyTable.RecordAt(link));
            if (deadlines == null)
                continue;
            FetchBytes(deadlines, sizeof(LargeSet));
            sets[count++] = (nint)deadlines;
        }
        foreach (LargeSet* deadlines in sets[..count])
        {
            FetchBytes(deadlines->Names.Recent, sizeof(Page));
            FetchBytes(deadlines->Next, sizeof(LargeSet));
        }
        foreach (LargeSet* deadlines in sets[..count])
        {
            if (deadlines->Next != null)
                FetchBytes(deadlines->Next->Names.Recent, sizeof(Page));
            FetchMembers(deadlines);
        }
        foreach (LargeSet* deadlines in sets[..count])
            FetchMembers(deadlines->Next);
    }

    private static void FetchMembers(LargeSet* set)
    {
        if (set != null && set->Names.Recent != null)
            FetchBytes(set->Names.Recent->Bytes, CacheLineBytes);
    }

    private static void FetchBytes(void* start, int length)
    {
        for (var at = 0; at < length; at += CacheLineBytes)
            Sse.Prefetch0((byte*)start + at);
        Sse.Prefetch0((byte*)start + length - 1);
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
