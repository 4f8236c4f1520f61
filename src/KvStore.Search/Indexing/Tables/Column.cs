using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Tables;

/// <summary>
/// Byte strings by id. The values of 32 consecutive ids share an array, so a value costs about four bytes more than its
/// content, and an id without one less than a byte.
/// </summary>
internal sealed class Column
{
    public const int PageIds = 32;

    /// <summary>A longer value has an array of its own, which never changes, so that edits move few bytes.</summary>
    private const int MaxPackedBytes = 256;

    private SparseArray<Page> _pages = new();
    private long _valueBytes;

    public long Bytes => Costs.ObjectBytes + _pages.Bytes + _valueBytes;

    /// <summary>All ids are below this.</summary>
    public int End => _pages.End == 0 ? 0 : (_pages.End * PageIds) - (int)uint.LeadingZeroCount(IdsOf(_pages.End - 1));

    /// <summary>Empty if the id has no value. It is valid until the column changes.</summary>
    public ReadOnlySpan<byte> this[int id]
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(Locate(id, out var start, out var end), start, end - start);
    }

    /// <summary>A bit for each id of a page that has a value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public uint IdsOf(int page) => _pages[page].Ids;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Has(int id) => (IdsOf(id / PageIds) & (1u << id)) != 0;

    /// <summary>The array that contains a value.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public byte[]? Locate(int id, out int start, out int end)
    {
        start = end = 0;
        ref readonly var page = ref _pages[(int)((uint)id / PageIds)];
        if ((page.PackedIds & (1u << id)) != 0)
        {
            var rank = Rank(page.PackedIds, id);
            (start, end) = (page.StartOf(rank), page.StartOf(rank + 1));
            return page.Data;
        }

        var large = (page.LargeIds & (1u << id)) == 0 ? null : page.Large![Rank(page.LargeIds, id)];
        end = large?.Length ?? 0;
        return large;
    }

    public string? TextOf(int id) => Has(id) ? Encoding.Latin1.GetString(this[id]) : null;

    /// <summary>Compares a value with a text that has one character for each byte.</summary>
    public int Compare(int id, string text) => SharedText.Compare(this[id], text);

    /// <summary>A value that stays valid when the column changes. Only a short one is copied.</summary>
    public SharedText Share(int id) =>
        Locate(id, out var start, out var end) is not { } bytes ? default
        : end - start > MaxPackedBytes ? new(bytes)
        : new(Encoding.Latin1.GetString(bytes, start, end - start));

    public void Prefetch(int id)
    {
        if (_pages[id / PageIds].Data is { } data)
            CpuCache.Load(data, lines: 5);
    }

    public void SetText(int id, ReadOnlySpan<char> text)
    {
        var bytes = text.Length <= Packed.StackBytes ? stackalloc byte[text.Length] : new byte[text.Length];
        Encoding.Latin1.GetBytes(text, bytes);
        Set(id, bytes);
    }

    /// <summary>Stores a value, or removes it if it is empty.</summary>
    public void SetOrRemove(int id, ReadOnlySpan<byte> value)
    {
        if (value.IsEmpty)
            Remove(id);
        else
            Set(id, value);
    }

    public void Set(int id, ReadOnlySpan<byte> value)
    {
        if (_pages.End - 1 is var last and >= 0 && id / PageIds > last)
            Resize(ref _pages.Edit(last), _pages[last].Used);
        ref var page = ref _pages.Edit(id / PageIds);
        var isPacked = value.Length <= MaxPackedBytes;
        SetPacked(ref page, id, isPacked ? value : [], isPacked);
        SetLarge(ref page, id, isPacked ? null : value.ToArray());
    }

    public void Remove(int id)
    {
        if (!Has(id))
            return;
        ref var page = ref _pages.Edit(id / PageIds);
        SetPacked(ref page, id, [], exists: false);
        SetLarge(ref page, id, null);
        _pages.Trim(id / PageIds);
    }

    // A shift uses only the low five bits of its count, which are the id's place in its page.
    private static int Rank(uint ids, int id) => BitOperations.PopCount(ids & ((1u << id) - 1));

    private void SetPacked(ref Page page, int id, ReadOnlySpan<byte> value, bool exists)
    {
        var (before, after) = ((int)(page.PackedIds >> id) & 1, exists ? 1 : 0);
        if (before + after == 0)
            return;
        var (rank, used) = (Rank(page.PackedIds, id), page.Used);
        var (start, end) = (page.StartOf(rank), page.StartOf(rank + before));
        var growth = value.Length - (end - start);
        var needed = used + growth + ((after - before) * sizeof(ushort));
        // The last page is probably being filled.
        var spare = 8 + (id / PageIds == _pages.End - 1 ? needed : needed / 10);
        if (needed > (page.Data?.Length ?? 0))
            Resize(ref page, needed + spare);
        used = Packed.Splice(page.Data, used, start, end, value);
        if (before != after)
        {
            ReadOnlySpan<ushort> entry = [(ushort)(start - page.StartOf(0))];
            Packed.Splice(page.Data, used, 2 * rank, 2 * (rank + before), MemoryMarshal.AsBytes(entry[..after]));
            page.PackedIds ^= 1u << id;
        }

        foreach (ref var later in growth == 0 ? [] : page.Ends[rank..page.Count])
            later = (ushort)(later + growth);
        if (needed == 0 || page.Data!.Length > needed + (2 * spare))
            Resize(ref page, needed);
    }

    private void Resize(ref Page page, int bytes)
    {
        _valueBytes -= Costs.BytesOf(page.Data);
        if (bytes == 0)
            page.Data = null;
        else
            Array.Resize(ref page.Data, (bytes + 7) & ~7);
        _valueBytes += Costs.BytesOf(page.Data);
    }

    private void SetLarge(ref Page page, int id, byte[]? value)
    {
        var (rank, existed) = (Rank(page.LargeIds, id), (page.LargeIds & (1u << id)) != 0);
        if (!existed && value is null)
            return;
        ReadOnlySpan<byte[]> others = page.Large;
        _valueBytes -= Costs.BytesOf(page.Large) + (existed ? Costs.BytesOf(others[rank]) : 0);
        var later = others[(existed ? rank + 1 : rank)..];
        page.LargeIds = value is null ? page.LargeIds & ~(1u << id) : page.LargeIds | (1u << id);
        page.Large = page.LargeIds == 0 ? null
            : value is null ? [.. others[..rank], .. later]
            : [.. others[..rank], value, .. later];
        _valueBytes += Costs.BytesOf(page.Large) + Costs.BytesOf(value);
    }

    private struct Page : ISparseItem
    {
        /// <summary>The end of each packed value, counted from the start of the first, and then the values.</summary>
        public byte[]? Data;
        public byte[][]? Large;
        public uint PackedIds;
        public uint LargeIds;

        public readonly uint Ids => PackedIds | LargeIds;

        public readonly bool IsEmpty => Ids == 0;

        public readonly int Count => BitOperations.PopCount(PackedIds);

        public readonly int Used => StartOf(Count);

        public readonly Span<ushort> Ends => MemoryMarshal.Cast<byte, ushort>(Data.AsSpan());

        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public readonly int StartOf(int rank) =>
            (2 * Count) + (rank == 0 ? 0 : Unsafe.ReadUnaligned<ushort>(ref Data![2 * (rank - 1)]));
    }
}
