using System.Numerics;
using KvStore.Core.Memory;
using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>
/// Computes the <see cref="Keyspace.MemoryBytes"/> of a backup's entries without storing them. It is exact for entries
/// in the order of a scan, and too high where a key repeats.
/// </summary>
public sealed class MemoryEstimate
{
    private readonly long[] _records = new long[Keyspace.Partitions];

    // The collections seen in the current partition. A scan finishes one partition before it starts the next.
    private readonly HashSet<ulong> _collections = [];
    private int _partition;
    private byte[] _name = [];

    /// <summary>The memory of a keyspace with the entries added so far, in bytes.</summary>
    public long Bytes { get; private set; } = Keyspace.DigestBytes + (Keyspace.Partitions * BucketBytes(0));

    /// <summary>Adds an entry by its storage key.</summary>
    public void Add(ReadOnlySpan<byte> name, int valueLength, bool hasExpiry)
    {
        var partition = Slot.Of(name) / Keyspace.SlotsPerPartition;
        if (partition != _partition)
            _collections.Clear();
        _partition = partition;
        var parsed = StorageKey.Parse(name);
        var form = parsed.IsMember ? RecordForm.Member : RecordForm.Plain;
        AddRecord(Record.SizeOf(name.Length, valueLength, hasExpiry, form));
        if (!parsed.IsMember)
            return;
        var key = parsed.Owner.In(ref _name);
        if (_collections.Add(ByteHash.Of(key, 0)))
            AddRecord(Record.SizeOf(key.Length, 0, hasExpiry: false, RecordForm.Collection));
    }

    private static long BucketBytes(long records) =>
        sizeof(ulong) * (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(records, Partition.InitialBuckets));

    private void AddRecord(int size)
    {
        var before = _records[_partition]++;
        Bytes += Arena.Capacity(size) + BucketBytes(before + 1) - BucketBytes(before);
    }
}
