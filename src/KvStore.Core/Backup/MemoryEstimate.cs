using System.Numerics;
using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;

namespace KvStore.Core.Backup;

/// <summary>
/// Computes the <see cref="Keyspace.MemoryBytes"/> of a backup's entries without storing them. For entries in the order
/// of a scan it is exact for strings, unless a key repeats. For collections it is too high as a rule.
/// </summary>
public sealed class MemoryEstimate
{
    // A size, a head, a distant version, and a share of its page.
    private const int BytesPerMember = 16;

    // The share of a page that a long member has: one byte in this many.
    private const int BytesPerPageByte = 8;

    private static readonly int LeastColdBytes = new ReplicaSettings().LeastColdBytes;

    private readonly long[] _keys = new long[Keyspace.Partitions];

    // The collections seen in the current partition. A scan finishes one partition before it starts the next.
    private readonly HashSet<ulong> _collections = [];
    private int _partition;
    private byte[] _name = [];

    /// <summary>The memory of a keyspace with the entries added so far, in bytes.</summary>
    public long Bytes { get; private set; } = Keyspace.DigestBytes + (Keyspace.Partitions * BucketBytes(0));

    /// <summary>The part of <see cref="Bytes"/> that is freed if all long values are cold.</summary>
    public long ColdBytes { get; private set; }

    /// <summary>The memory on a node with a <c>kv.limits.values-in-memory</c>, where 0 is no limit.</summary>
    public long BytesWith(long valuesInMemoryBytes) =>
        valuesInMemoryBytes == 0 ? Bytes : Bytes - Math.Max(0, ColdBytes - valuesInMemoryBytes);

    /// <summary>Adds an entry by its storage key.</summary>
    public void Add(ReadOnlySpan<byte> name, int valueLength, bool hasExpiry)
    {
        var partition = Slot.Of(name) / Keyspace.SlotsPerPartition;
        if (partition != _partition)
            _collections.Clear();
        _partition = partition;
        var parsed = StorageKey.Parse(name);
        var leaving = valueLength >= LeastColdBytes && ColdEntries.MayBeCold(parsed.Collection)
            ? valueLength - ColdValue.SizeBytes
            : 0;
        if (!parsed.IsMember)
        {
            var size = Record.SizeOf(name.Length, valueLength, hasExpiry, RecordForm.Plain);
            AddRecord(size);
            ColdBytes += Arena.Capacity(size) - Arena.Capacity(size - leaving);
            return;
        }
        // The stamp in a position or an entry's name takes a few bytes.
        var nameBytes = parsed.Collection is KeyType.List or KeyType.Stream
            ? Math.Max(parsed.Member.Length - BytesPerMember, 0)
            : parsed.Member.Length;
        var bytes = (long)nameBytes + valueLength + (hasExpiry ? sizeof(long) : 0);
        var copies = parsed.Collection == KeyType.SortedSet ? 2 : 1;
        Bytes += copies * (bytes + (bytes / BytesPerPageByte) + BytesPerMember);
        ColdBytes += leaving + (leaving / BytesPerPageByte);
        var key = parsed.Owner.In(ref _name);
        if (_collections.Add(ByteHash.Of(key, 0)))
            AddRecord(Record.SizeOf(key.Length, 0, hasExpiry: false, RecordForm.Headed));
    }

    private static long BucketBytes(long records) =>
        sizeof(ulong) * (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(records, BucketTable.InitialBuckets));

    private void AddRecord(int size)
    {
        var before = _keys[_partition]++;
        Bytes += Arena.Capacity(size) + BucketBytes(before + 1) - BucketBytes(before);
    }
}
