using System.Buffers.Binary;
using System.Runtime.InteropServices;
using KvStore.Core.Backup;
using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Backup;

/// <summary>
/// Divides the records of one key by the names of its members, as a sample sort does: a sample gives the bounds, the
/// records between two bounds go to a temporary file, and a part that is still too heavy is divided again.
/// </summary>
internal sealed class LargeKey : ILargeKey
{
    /// <summary>Each bound is a part of its own, so that a name with many records cannot stop a division.</summary>
    private const int MaxBounds = (RangeSet.Ranges - 1) / 2;

    private const int SamplesPerPart = 8;

    /// <summary>Makes blocks of about 64 KiB.</summary>
    private const int BufferBytes = 2 << 20;

    private readonly byte[] _name;
    private readonly Records _records;
    private readonly string _folder;
    private readonly long _maxWeight;
    private readonly ulong _seed = KeyBatches.NewSeed();
    private readonly byte[] _hash = new byte[sizeof(ulong)];
    private readonly SortedSet<KeyType> _types = [];

    // The newest expiry entries that a replay always applies, and applies only if there is one already.
    private (VersionStamp Certain, VersionStamp Conditional) _newestExpiry;

    private LargeKey(byte[] name, Records batch, string folder, long maxWeight)
    {
        (_name, _folder, _maxWeight) = (name, folder, maxWeight);
        _records = batch.Where((in record) => IsFlush(record) || Owns(record));
    }

    public ReadOnlyMemory<byte> Name => _name;

    public IEnumerable<KeyType> Types => _types.Reverse();

    public IEnumerable<ReadOnlyMemory<byte>> WithoutMembers =>
        _records.Where(static (in record) => TypeOf(record) == KeyType.None).Blocks;

    /// <summary>The keys of a batch whose members weigh more than a part may.</summary>
    public static List<LargeKey> AllIn(Records batch, string folder, long maxWeight)
    {
        if (batch.Weight <= maxWeight)
            return [];
        var weights = new Dictionary<byte[], long>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
        byte[] buffer = [];
        batch.ForEach((in record) =>
        {
            if (TypeOf(record) == KeyType.None)
                return;
            var owner = StorageKey.Parse(record.Key).Owner.In(ref buffer);
            CollectionsMarshal.GetValueRefOrAddDefault(weights, owner, out _) += WeightOf(record);
        });
        var keys = weights.Dictionary.Where(key => key.Value > maxWeight)
            .Select(key => new LargeKey(key.Key, batch, folder, maxWeight))
            .Where(static key => !key.Fits(key._records))
            .ToList();
        keys.ForEach(static key => key._records.ForEach(key.Survey));
        return keys;
    }

    public bool Owns(in EntryRecord record)
    {
        var name = StorageKey.Parse(record.Key);
        var own = StorageKey.Parse(_name);
        return !IsFlush(record) && name.Database == own.Database && name.Key.SequenceEqual(own.Key);
    }

    public IEnumerable<IEnumerable<ReadOnlyMemory<byte>>> PartsOf(KeyType type) =>
        Divide(_records.Where((in record) => IsNeededBy(type, record)));

    private static bool IsFlush(in EntryRecord record) => record.Kind == RecordKind.Flush;

    // None for a record of the key as a whole.
    private static KeyType TypeOf(in EntryRecord record) => StorageKey.Parse(record.Key).Collection switch
    {
        KeyTypes.Expiry => KeyType.None,
        KeyTypes.FieldDeadline => KeyType.Hash,
        var type => type,
    };

    private static long WeightOf(in EntryRecord record) => Records.WeightOf(record.Key.Length + record.Value.Length);

    private void Survey(in EntryRecord record)
    {
        if (TypeOf(record) is not KeyType.None and var type)
            _types.Add(type);
        if (!StorageKey.NamesExpiry(record.Key))
            return;
        var isConditional = CopyReplay.IsConditional(record);
        ref var newest = ref isConditional ? ref _newestExpiry.Conditional : ref _newestExpiry.Certain;
        newest = record.Version > newest ? record.Version : newest;
    }

    // A log may have an expiry entry for each write, and every part would repeat those that have no effect.
    private bool IsNeededBy(KeyType type, in EntryRecord record)
    {
        if (StorageKey.NamesExpiry(record.Key))
            return record.Version >= _newestExpiry.Certain || record.Version <= _newestExpiry.Conditional;
        return TypeOf(record) is var own && (own == type || own == KeyType.None);
    }

    // A member that is written again takes no more memory, and the heaviest cannot be divided.
    private bool Fits(Records records)
    {
        var weights = new Dictionary<ulong, long>();
        var (total, heaviest) = (0L, 0L);
        records.ForEach((in record) =>
        {
            if (total - heaviest > _maxWeight || TypeOf(record) == KeyType.None)
                return;
            ref var weight = ref CollectionsMarshal.GetValueRefOrAddDefault(weights, HashOf(record), out _);
            total += Math.Max(WeightOf(record) - weight, 0);
            weight = Math.Max(weight, WeightOf(record));
            heaviest = Math.Max(heaviest, weight);
        });
        return total - heaviest <= _maxWeight;
    }

    private IEnumerable<IEnumerable<ReadOnlyMemory<byte>>> Divide(Records records)
    {
        if (records.Weight <= _maxWeight || Fits(records))
        {
            yield return records.Blocks;
            yield break;
        }
        var bounds = BoundsOf(records);
        using var spool = new Spool(_folder) { BufferBytes = BufferBytes };
        records.ForEach((in record) => Sort(record, bounds, spool));
        foreach (var part in Enumerable.Range(0, (2 * bounds.Count) + 1).SelectMany(at => Divide(spool.Read(at))))
            yield return part;
    }

    private List<byte[]> BoundsOf(Records records)
    {
        var weight = 0L;
        records.ForEach((in record) => weight += TypeOf(record) == KeyType.None ? 0 : WeightOf(record));
        // Half full on average, so that few must be divided again.
        var parts = Math.Min((2 * weight / _maxWeight) + 1, MaxBounds);
        var (samples, stride, untilNext) = (new List<byte[]>(), weight / (parts * SamplesPerPart), 0L);
        records.ForEach((in record) =>
        {
            if (TypeOf(record) == KeyType.None || (untilNext -= WeightOf(record)) > 0)
                return;
            samples.Add(PositionOf(record).ToArray());
            untilNext = stride;
        });
        samples.Sort(static (one, other) => one.AsSpan().SequenceCompareTo(other));
        return
        [
            .. Enumerable.Range(1, (int)parts).Select(part => samples[(int)(part * samples.Count / (parts + 1))])
                .Distinct(BytesComparer.Instance),
        ];
    }

    // Part 2 i has the names below bound i, and the next part has that bound.
    private void Sort(in EntryRecord record, List<byte[]> bounds, Spool spool)
    {
        if (TypeOf(record) != KeyType.None)
        {
            var position = PositionOf(record);
            var at = 0;
            while (at < bounds.Count && position.SequenceCompareTo(bounds[at]) > 0)
                at++;
            spool.Add((2 * at) + (at < bounds.Count && position.SequenceEqual(bounds[at]) ? 1 : 0), record);
            return;
        }
        // Members depend only on the version of the key's own value, which may be long.
        var isOwnValue = record.Kind == RecordKind.Value && !StorageKey.NamesExpiry(record.Key);
        var value = isOwnValue ? [] : record.Value;
        var shared = new EntryRecord(
            record.Kind, record.Version, record.Replaced, record.ExpiresAtMs, record.Key, value);
        for (var part = 0; part <= 2 * bounds.Count; part++)
            spool.Add(part, shared);
    }

    // A type without an order may have very long names. The result is valid until the next call.
    private ReadOnlySpan<byte> PositionOf(in EntryRecord record)
    {
        if (TypeOf(record) > KeyType.SortedSet)
            return StorageKey.Parse(record.Key).Member;
        BinaryPrimitives.WriteUInt64BigEndian(_hash, HashOf(record));
        return _hash;
    }

    private ulong HashOf(in EntryRecord record) => StorageKey.Hash(StorageKey.Parse(record.Key).Member, _seed);
}
