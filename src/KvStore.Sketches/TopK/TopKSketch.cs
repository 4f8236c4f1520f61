using System.Runtime.InteropServices;
using KvStore.Commands.Views;
using KvStore.Sketches.Blocks;

namespace KvStore.Sketches.TopK;

/// <summary>The parameters of a sketch.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct TopKHeader(long K, Grid Grid, double Decay) : ISketchHeader
{
    /// <summary>Finding an item reads the whole heap.</summary>
    private const int MaxK = 1 << 20;

    public bool IsValid => K is > 0 and <= MaxK && Grid.IsValid && Decay is > 0 and <= 1;
}

/// <summary>The count of the item that owns a cell.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct Bucket(uint Fingerprint, uint Count);

/// <summary>
/// A HeavyKeeper (Gong and others, 2018), for the time of one command. An item that meets another's bucket lowers its
/// count C with the probability decay^C, and takes it over at zero.
/// </summary>
internal sealed class TopKSketch(SketchMembers members, TopKHeader header)
{
    public const byte Kind = 5;

    private const uint FingerprintSeed = 1919;

    /// <summary>Subtracting less from 1 is lost in rounding.</summary>
    private const double MinChance = 1e-15;

    private readonly CellArray<Bucket> _buckets = new(members, Part.Cells);

    public TopKHeader Header => header;

    public TopKHeap Heap => field ??= new(members, (int)header.K, CountInBuckets);

    public static uint FingerprintOf(ReadOnlySpan<byte> item) => Grid.Hash(item, FingerprintSeed);

    /// <summary>Returns the item that this one has expelled from the top, if any.</summary>
    public byte[]? Add(ReadOnlySpan<byte> item, uint increment, IKeyspace random)
    {
        members.Spend(header.Grid.StepsToHash(item));
        var (fingerprint, count) = (FingerprintOf(item), 0U);
        for (var row = 0; row < header.Grid.Depth; row++)
        {
            var cell = header.Grid.CellOf(item, row);
            var bucket = _buckets[cell];
            _buckets[cell] = bucket = bucket.Count == 0 || bucket.Fingerprint == fingerprint
                ? new(fingerprint, uint.CreateSaturating((long)bucket.Count + increment))
                : Contest(bucket, fingerprint, increment, random);
            if (bucket.Fingerprint == fingerprint)
                count = Math.Max(count, bucket.Count);
        }
        return count >= Heap.LeastCount ? Heap.Set(item, count) : null;
    }

    public uint Count(ReadOnlySpan<byte> item)
    {
        var count = CountInBuckets(item);
        // As in Redis, a top item whose buckets have all decayed below the least of the top has no count.
        return count > 0 && count < Heap.LeastCount && Heap.HasEntry(item) ? 0 : count;
    }

    public void Save() => members.Save(header);

    private uint CountInBuckets(ReadOnlySpan<byte> item)
    {
        members.Spend(header.Grid.StepsToHash(item));
        var (fingerprint, count) = (FingerprintOf(item), 0U);
        for (var row = 0; row < header.Grid.Depth; row++)
        {
            if (_buckets[header.Grid.CellOf(item, row)] is var bucket && bucket.Fingerprint == fingerprint)
                count = Math.Max(count, bucket.Count);
        }
        return count;
    }

    // Each unit of the increment is a trial. The failures before a success are drawn at once: they are geometric.
    private Bucket Contest(Bucket bucket, uint fingerprint, double trials, IKeyspace random)
    {
        var count = bucket.Count;
        for (; trials > 0 && Math.Pow(header.Decay, count) is > MinChance and var chance; trials--)
        {
            members.Spend(1);
            var uniform = Math.ScaleB((random.NextRandom() >> 11) + 1, -53);
            trials -= Math.Floor(Math.Log(uniform) / Math.Log(1 - chance));
            if (trials > 0 && --count == 0)
                return new(fingerprint, (uint)trials);
        }
        return bucket with { Count = count };
    }
}
