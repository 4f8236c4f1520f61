using System.Runtime.InteropServices;
using KvStore.Sketches.Blocks;

namespace KvStore.Sketches.CountMin;

/// <summary>The shape of a sketch, and the sum of its increments.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct CountMinHeader(Grid Grid, long Count) : ISketchHeader
{
    public bool IsValid => Grid.IsValid && Count >= 0;
}

/// <summary>
/// A count-min sketch (Cormode and Muthukrishnan, 2005), for the time of one command. Counters have 32 bits, and stop
/// at their maximum.
/// </summary>
internal sealed class CountMinSketch(SketchMembers members, CountMinHeader header)
{
    public const byte Kind = 4;

    /// <summary>Reading a block and adding its counters.</summary>
    private const int StepsPerMergedBlock = 4;

    private readonly SketchMembers _members = members;
    private readonly CellArray<uint> _counters = new(members, Part.Cells);

    public Grid Grid { get; } = header.Grid;

    public long Count { get; private set; } = header.Count;

    public uint Query(ReadOnlySpan<byte> item)
    {
        _members.Spend(Grid.StepsToHash(item));
        var least = uint.MaxValue;
        for (var row = 0; row < Grid.Depth; row++)
            least = Math.Min(least, _counters[Grid.CellOf(item, row)]);
        return least;
    }

    /// <summary>Returns the item's new count.</summary>
    public uint Increase(ReadOnlySpan<byte> item, long increment)
    {
        _members.Spend(Grid.StepsToHash(item));
        var least = uint.MaxValue;
        for (var row = 0; row < Grid.Depth; row++)
        {
            var cell = Grid.CellOf(item, row);
            var count = uint.CreateSaturating(_counters[cell] + (ulong)increment);
            _counters[cell] = count;
            least = Math.Min(least, count);
        }
        Count = long.CreateSaturating((ulong)Count + (ulong)increment);
        return least;
    }

    /// <summary>Becomes the weighted sum of sketches of its shape. False if a counter cannot store its sum.</summary>
    public bool TryMerge(List<(CountMinSketch Sketch, long Weight)> sources)
    {
        var blocks = new SortedSet<long>(_members.StoredIds(Part.Cells));
        foreach (var (source, _) in sources)
        {
            var ids = source._members.StoredIds(Part.Cells);
            _members.Spend(ids.Count);
            blocks.UnionWith(ids);
        }
        _members.Spend((long)blocks.Count * sources.Count * StepsPerMergedBlock);
        try
        {
            foreach (var block in blocks.GetViewBetween(0, (Grid.Cells - 1) / _counters.PerBlock))
                MergeBlock(block * _counters.PerBlock, sources);
            Count = sources.Sum(static source => checked(source.Sketch.Count * source.Weight));
            return Count >= 0;
        }
        catch (OverflowException)
        {
            return false;
        }
    }

    public void Save() => _members.Save(new CountMinHeader(Grid, Count));

    private void MergeBlock(long first, List<(CountMinSketch Sketch, long Weight)> sources)
    {
        Span<uint> counters = stackalloc uint[_counters.PerBlock];
        Span<long> sums = stackalloc long[_counters.PerBlock];
        sums.Clear();
        foreach (var (source, weight) in sources)
        {
            source._counters.Read(first, counters);
            for (var i = 0; i < sums.Length; i++)
                sums[i] = checked(sums[i] + (counters[i] * weight));
        }
        for (var i = 0; i < sums.Length; i++)
            counters[i] = checked((uint)sums[i]);
        _counters.Write(first, counters);
    }
}
