using System.Numerics;
using System.Runtime.InteropServices;
using KvStore.Core.Storage.Pages;

namespace KvStore.Core.Storage.Runs;

/// <summary>A member of a run, with the number of its <see cref="SortKey"/>.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RunItem(ulong Number, int Offset, int Index) : IComparable<RunItem>
{
    public int CompareTo(RunItem other) => Number.CompareTo(other.Number);
}

/// <summary>Sorts the members of a run into the order of a page tree. The items begin as default values.</summary>
internal readonly unsafe struct RunOrder(int count) : IDisposable
{
    private const int HashBits = 32;
    private const int BucketBits = 11;
    private const int BucketItems = 1 << (BucketBits - 1);

    private readonly RunItem* _items = (RunItem*)NativeMemory.AllocZeroed((nuint)count, (nuint)sizeof(RunItem));

    public Span<RunItem> Items => new(_items, count);

    /// <summary>
    /// A bucket sort, which takes linear time because clients do not know the seed. It has two levels, so that each
    /// works within the processor's cache.
    /// </summary>
    public Span<RunItem> ByHash(scoped in MemberRun run, ulong seed)
    {
        var bits = BitOperations.Log2((uint)count / BucketItems);
        var ends = new int[(1 << bits) + 1];
        var items = Items;
        var bytes = run.Shared.Value;
        for (var at = MemberRun.HeadBytes; at < bytes.Length;)
            ends[(PageWriter.HashOf(run.TakeName(ref at), seed) >> (HashBits - bits)) + 1]++;
        var spare = new RunItem[ends.Max()];
        Accumulate(ends);
        for (int index = 0, at = MemberRun.HeadBytes; at < bytes.Length; index++)
        {
            var (offset, hash) = (at, PageWriter.HashOf(run.TakeName(ref at), seed));
            items[ends[hash >> (HashBits - bits)]++] = new(hash, offset, index);
        }
        for (var (i, first) = (0, 0); i < 1 << bits; first = ends[i++])
            SortBucket(items[first..ends[i]], spare, HashBits - bits - BucketBits);
        return items;
    }

    /// <summary>Sorts the items that were set by number and name. Copies and ranges come in that order.</summary>
    public Span<RunItem> ByScore(scoped ReadOnlySpan<byte> run)
    {
        var items = Items;
        var (length, isSorted) = (0, true);
        foreach (var item in items)
        {
            if (item.Offset == 0)
                continue;
            isSorted = isSorted && (length == 0 || Compare(run, items[length - 1], item) < 0);
            items[length++] = item;
        }
        if (!isSorted)
            Sort(items[..length], run);
        return items[..length];
    }

    public void Dispose() => NativeMemory.Free(_items);

    private static void Accumulate(Span<int> counts)
    {
        for (int i = 0, sum = 0; i < counts.Length; i++)
            counts[i] = sum += counts[i];
    }

    private static void SortBucket(Span<RunItem> items, Span<RunItem> spare, int shift)
    {
        const int mask = (1 << BucketBits) - 1;
        Span<int> ends = stackalloc int[mask + 2];
        foreach (var item in items)
            ends[((int)(item.Number >> shift) & mask) + 1]++;
        Accumulate(ends);
        foreach (var item in items)
            spare[ends[(int)(item.Number >> shift) & mask]++] = item;
        for (var i = 0; i < items.Length; i++)
        {
            var (item, at) = (spare[i], i);
            for (; at > 0 && items[at - 1].Number > item.Number; at--)
                items[at] = items[at - 1];
            items[at] = item;
        }
    }

    private static int Compare(ReadOnlySpan<byte> run, RunItem one, RunItem other) => one.Number != other.Number
        ? one.CompareTo(other)
        : MemberRun.NameAt(run, one.Offset).SequenceCompareTo(MemberRun.NameAt(run, other.Offset));

    // Only ties need the slower comparison.
    private static void Sort(Span<RunItem> items, ReadOnlySpan<byte> run)
    {
        items.Sort();
        fixed (byte* pinned = run)
        {
            var (start, length) = ((nint)pinned, run.Length);
            Comparison<RunItem> byName = (one, other) => Compare(new((byte*)start, length), one, other);
            for (int first = 0, end = 0; first < items.Length; first = end)
            {
                while (end < items.Length && items[end].Number == items[first].Number)
                    end++;
                items[first..end].Sort(byName);
            }
        }
    }
}
