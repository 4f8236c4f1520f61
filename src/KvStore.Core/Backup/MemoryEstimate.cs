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

    // The hashes seen in the current partition. A scan finishes one partition before it starts the next.
    private readonly HashSet<ulong> _hashes = [];
    private int _partition;
    private byte[] _name = [];

    /// <summary>The memory of a keyspace with the entries added so far, in bytes.</summary>
    public long Bytes { get; private set; } = Keyspace.DigestBytes + (Keyspace.Partitions * BucketBytes(0));

    /// <summary>Adds an entry by its storage key.</summary>
    public void Add(ReadOnlySpan<byte> name, int valueLength, bool hasExpiry)
    {
        var partition = Slot.Of(name) / Keyspace.SlotsPerPartition;
        if (partition != _partition)
            _hashes.Clear();
        _partition = partition;
        var parsed = StorageKey.Parse(name);
        var isField = parsed.Kind == StorageKeyKind.Field;
        AddRecord(Record.SizeOf(name.Length, valueLength, hasExpiry, isField ? RecordForm.Field : RecordForm.Plain));
        if (!isField)
            return;
        var hash = StorageKey.In(ref _name, StorageKeyKind.Key, parsed.Database, parsed.Key);
        if (_hashes.Add(ByteHash.Of(hash, 0)))
            AddRecord(Record.SizeOf(hash.Length, 0, hasExpiry: false, RecordForm.Hash));
    }

    private static long BucketBytes(long records) =>
        sizeof(ulong) * (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(records, Partition.InitialBuckets));

    private void AddRecord(int size)
    {
        var before = _records[_partition]++;
        Bytes += Arena.Capacity(size) + BucketBytes(before + 1) - BucketBytes(before);
    }
}
