using System.Collections;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Returning;

/// <summary>The held writes of one key, or a piece of them if they are too large for one write.</summary>
/// <param name="Keys">All held writes, in the order of their merge.</param>
/// <param name="Whole">Those of the key.</param>
/// <param name="Piece">Those to merge now.</param>
/// <param name="MaxBytes">An upper bound of the bytes of the piece's mutations, including an expiry entry.</param>
internal readonly record struct HeldKey(
    HeldKeys Keys, (int Start, int End) Whole, (int Start, int End) Piece, long MaxBytes)
{
    /// <summary>The storage key.</summary>
    public byte[] Name => StorageKey.Parse(Keys[Whole.Start].Name.Span).Owner.ToArray();

    public bool IsSplit => Piece != Whole;

    public bool IsFirstPiece => Piece.Start == Whole.Start;

    public IEnumerable<HeldWrite> AllWrites => Keys.In(Whole.Start, Whole.End);

    public IEnumerable<HeldWrite> Writes => Keys.In(Piece.Start, Piece.End);
}

/// <summary>
/// Held writes grouped by key, in the order of each key's first write. Keys with deletions come last, and those without
/// values last of all, so that no moment shows a <c>RENAME</c> with neither key.
/// </summary>
internal sealed class HeldKeys
{
    private readonly HeldPages _pages;
    private readonly long[] _places;
    private readonly BitArray _beginsKey;

    public HeldKeys(HeldPages pages)
    {
        _pages = pages;
        _places = new long[pages.Placed.Count()];
        var ranks = Rank();
        Array.Sort(ranks, _places);
        _beginsKey = new(ranks.Length);
        for (var i = 0; i < ranks.Length; i++)
            _beginsKey[i] = i == 0 || ranks[i].Key != ranks[i - 1].Key;
    }

    /// <summary>The number of writes.</summary>
    public int Count => _places.Length;

    /// <summary>The bytes of all names and values.</summary>
    public long PayloadBytes { get; private set; }

    public HeldWrite this[int index] => _pages[_places[index]];

    public IEnumerable<HeldWrite> In(int start, int end) => Enumerable.Range(start, end - start).Select(i => this[i]);

    /// <summary>The key or piece that follows another; null after the last.</summary>
    /// <param name="previous">The default for the first.</param>
    /// <param name="wholeBytes">A key with a larger payload is split.</param>
    /// <param name="pieceBytes">The approximate size of its pieces.</param>
    public HeldKey? After(in HeldKey previous, long wholeBytes, long pieceBytes)
    {
        var start = previous.Piece.End;
        if (start < previous.Whole.End)
            return PieceOf(previous.Whole, start, pieceBytes);
        if (start == Count)
            return null;
        var (end, payloadBytes) = (start, 0L);
        do
            payloadBytes += this[end].PayloadBytes;
        while (++end < Count && !_beginsKey[end]);
        return PieceOf((start, end), start, payloadBytes > wholeBytes ? pieceBytes : long.MaxValue);
    }

    private HeldKey PieceOf((int Start, int End) whole, int start, long pieceBytes)
    {
        var owner = StorageKey.Parse(this[start].Name.Span).Owner.ToArray();
        var (end, bytes) = (start, 2L * EntryRecord.MaxSize(owner.Length, ExpiryRule.MaxValueBytes));
        do
        {
            var write = this[end];
            bytes += EntryRecord.MaxSize(write.Name.Length, write.Length)
                + (write.Field == default ? 0 : EntryRecord.MaxSize(write.Name.Length, 0));
        }
        while (++end < whole.End && bytes < pieceBytes);
        return new(this, whole, (start, end), bytes);
    }

    // Fills the places. A key's number is the index of its first write, and beyond all those if it has deletions.
    private (uint Key, int Index)[] Rank()
    {
        var numbers = new Dictionary<byte[], uint>(BytesComparer.Instance).GetAlternateLookup<ReadOnlySpan<byte>>();
        var (ranks, hasDeletions) = (new (uint Key, int Index)[Count], new BitArray(Count));
        var (index, buffer) = (0, Array.Empty<byte>());
        foreach (var (place, write) in _pages.Placed)
        {
            var owner = StorageKey.Parse(write.Name.Span).Owner.In(ref buffer);
            if (!numbers.TryGetValue(owner, out var key))
                numbers[owner] = key = (uint)index;
            hasDeletions[(int)key] |= write.Kind != EntryKind.Value;
            PayloadBytes += write.PayloadBytes;
            (_places[index], ranks[index]) = (place, (key, index));
            index++;
        }
        foreach (ref var rank in ranks.AsSpan())
            rank.Key += hasDeletions[(int)rank.Key] ? (uint)Count : 0;
        return ranks;
    }
}
