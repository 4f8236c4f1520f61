using System.Numerics;
using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Backup;

/// <summary>
/// Computes the <see cref="Keyspace.MemoryBytes"/> of a backup's entries without storing them. For entries in the order
/// of a scan it is exact, except that it is too high for the indexes of collections and where a key repeats.
/// </summary>
public sealed class MemoryEstimate
{
    // A pointer in a leaf that is half full, which is the least after insertions.
    private const int IndexBytesPerMember = 18;

    private readonly long[] _keys = new long[Keyspace.Partitions];
    private readonly long[] _members = new long[Keyspace.Partitions];

    // The collections seen in the current partition. A scan finishes one partition before it starts the next.
    private readonly HashSet<ulong> _collections = [];
    private int _partition;
    private byte[] _name = [];

    /// <summary>The memory of a keyspace with the entries added so far, in bytes.</summary>
    public long Bytes { get; private set; } = Keyspace.DigestBytes + (2 * Keyspace.Partitions * BucketBytes(0));

    /// <summary>Adds an entry by its storage key.</summary>
    public void Add(ReadOnlySpan<byte> name, int valueLength, bool hasExpiry)
    {
        var partition = Slot.Of(name) / Keyspace.SlotsPerPartition;
        if (partition != _partition)
            _collections.Clear();
        _partition = partition;
        var parsed = StorageKey.Parse(name);
        if (!parsed.IsMember)
        {
            AddRecord(_keys, Record.SizeOf(name.Length, valueLength, hasExpiry, RecordForm.Plain));
            return;
        }
        AddRecord(_members, Record.SizeOf(parsed.Member.Length, valueLength, hasExpiry, RecordForm.Member));
        Bytes += IndexBytesPerMember * (parsed.Collection == KeyType.SortedSet ? 2 : 1);
        var key = parsed.Owner.In(ref _name);
        if (!_collections.Add(ByteHash.Of(key, 0)))
            return;
        AddRecord(_keys, Record.SizeOf(key.Length, 0, hasExpiry: false, RecordForm.Collection));
        Bytes += Unsafe.SizeOf<MemberSet>();
    }

    private static long BucketBytes(long records) =>
        sizeof(ulong) * (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(records, BucketTable.InitialBuckets));

    private void AddRecord(long[] table, int size)
    {
        var before = table[_partition]++;
        Bytes += Arena.Capacity(size) + BucketBytes(before + 1) - BucketBytes(before);
    }
}
