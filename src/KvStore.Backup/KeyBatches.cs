using System.Security.Cryptography;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Backup;

/// <summary>
/// Divides records into batches of whole keys that fit in memory, as a Grace hash join does: too many are partitioned
/// into a temporary file by the hash of their key, which ignores hash tags. Only a single key makes a batch larger.
/// </summary>
internal static class KeyBatches
{
    /// <summary>The weight of a batch, besides its largest key.</summary>
    public const int MaxWeight = 16 << 20;

    /// <summary>So many that the heaviest has little besides the largest key.</summary>
    private const int Buckets = 4096;

    /// <summary>Makes blocks of at least 64 KiB.</summary>
    private const int BufferBytes = 4 << 20;

    private delegate void RecordAction(ulong? keyHash, ReadOnlySpan<byte> record);

    public static ulong NewSeed() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <summary>Each batch can be read until the next is taken. A key's records keep their order.</summary>
    public static IEnumerable<Records> Of(Records records, string folder) =>
        records.Weight == 0 ? [] : Of([records], folder).Select(static batch => batch[0]);

    /// <summary>The same for several sources. A batch has the records of its keys from each.</summary>
    public static IEnumerable<Records[]> Of(Records[] sources, string folder)
    {
        var weight = sources.Sum(static source => source.Weight);
        var seed = NewSeed();
        if (weight <= MaxWeight || WeightBesideLargest(sources, seed) <= MaxWeight)
        {
            yield return sources;
            yield break;
        }
        // Half full on average, so that few must be divided again.
        var parts = (int)Math.Min((2 * weight / MaxWeight) + 1, RangeSet.Ranges);
        var spools = Array.ConvertAll(sources, _ => new Spool(folder) { BufferBytes = BufferBytes });
        try
        {
            foreach (var (source, spool) in sources.Zip(spools))
                Divide(source, spool, parts, seed);
            foreach (var part in Enumerable.Range(0, parts))
            {
                foreach (var batch in Of(Array.ConvertAll(spools, spool => spool.Read(part)), folder))
                    yield return batch;
            }
        }
        finally
        {
            Array.ForEach(spools, static spool => spool.Dispose());
        }
    }

    private static long WeightBesideLargest(Records[] sources, ulong seed)
    {
        var weights = new long[Buckets];
        foreach (var source in sources)
        {
            Visit(source, seed, (keyHash, record) =>
            {
                if (keyHash is { } hash)
                    weights[hash % Buckets] += Records.WeightOf(record.Length);
            });
        }
        return weights.Sum() - weights.Max();
    }

    private static void Divide(Records source, Spool spool, int parts, ulong seed) =>
        Visit(source, seed, (keyHash, record) =>
        {
            var (first, end) = keyHash is { } hash ? (hash % (uint)parts, (hash % (uint)parts) + 1) : (0, (uint)parts);
            for (var part = first; part < end; part++)
                spool.Add((int)part, record);
        });

    // A flush has no key, and belongs to every batch.
    private static void Visit(Records source, ulong seed, RecordAction visit)
    {
        byte[] owner = [];
        foreach (var block in source.Blocks)
        {
            for (var rest = block.Span; !rest.IsEmpty;)
            {
                var before = rest;
                var record = EntryRecord.Read(ref rest, IncarnationId.None);
                ulong? keyHash = record.Kind == RecordKind.Flush
                    ? null
                    : StorageKey.Hash(StorageKey.Parse(record.Key).Owner.In(ref owner), seed);
                visit(keyHash, before[..^rest.Length]);
            }
        }
    }
}
