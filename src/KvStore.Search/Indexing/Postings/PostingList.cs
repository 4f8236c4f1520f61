using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Postings;

/// <summary>The postings of a common term, in blocks that are short enough to be shifted for each change.</summary>
internal sealed class PostingList
{
    private const int SplitBytes = 512;
    private const int MergedBytes = 400;
    private const int SpareBytes = 48;

    // There is at least one, and only a single one can be empty. A document's postings are all in the same block.
    private Block[] _blocks = [];
    private long _blockBytes;

    public PostingList(ReadOnlySpan<byte> block)
    {
        Documents = BlockFormat.CountDocuments(block);
        InsertBlock(0, 0, block.ToArray());
    }

    public int Documents { get; private set; }

    public int BlockCount { get; private set; }

    public long Bytes => Costs.ObjectBytes + Costs.BytesOf(_blocks) + _blockBytes;

    public ref readonly Block this[int at] => ref _blocks[at];

    /// <summary>The position of the block that a document belongs in.</summary>
    public int Find(int document)
    {
        if (document >= _blocks[BlockCount - 1].From)
            return BlockCount - 1;
        var at = 0;
        for (var count = BlockCount; count > 1; count -= count >> 1)
            at += (count >> 1) & ~((document - _blocks[at + (count >> 1)].From) >> 31);
        return at;
    }

    public void Prefetch(int document) =>
        CpuCache.Load(_blocks[Find(document)].Data, SplitBytes / CpuCache.LineBytes);

    public void Apply(Posting change)
    {
        var at = Find(change.Document);
        Documents += Apply(ref _blocks[at], change);
        if (_blocks[at].Length > SplitBytes)
            Split(at, change.Document);
        else if (_blocks[at].Length == 0 && BlockCount > 1)
            RemoveBlock(at);
        else if (change.Count == 0 && !TryMerge(at))
            TryMerge(at + 1);
    }

    private int Apply(ref Block block, Posting change)
    {
        Fit(ref block, BlockFormat.RoomFor(block.Span, change));
        return BlockFormat.Apply(block.Data, ref block.Length, change);
    }

    // In the middle, unless documents are being appended.
    private void Split(int at, int changed)
    {
        var block = _blocks[at].Span;
        var format = BlockFormat.Of(block);
        var count = format.CountOf(block);
        var isAppended = at == BlockCount - 1 && format.DocumentAt(block, count - 1) == changed;
        var kept = isAppended ? count * 7 / 8 : count / 2;
        var from = Math.Max(format.DocumentAt(block, 0) + 1, format.DocumentAt(block, kept));
        var cut = format.OffsetOf(format.CountBelow(block, count, from));
        if (cut == block.Length)
            return;
        InsertBlock(at + 1, from, [.. block[..BlockFormat.HeaderBytes], .. block[cut..]]);
        Fit(ref _blocks[at], _blocks[at].Length = cut);
    }

    // Merges a block into the one before it. Their formats may differ.
    private bool TryMerge(int at)
    {
        if (at == 0 || at == BlockCount || _blocks[at - 1].Length + _blocks[at].Length > MergedBytes)
            return false;
        var block = _blocks[at].Span;
        var format = BlockFormat.Of(block);
        for (var offset = BlockFormat.HeaderBytes; offset < block.Length; offset += format.Width)
            Apply(ref _blocks[at - 1], format.Read(block, offset));
        RemoveBlock(at);
        return true;
    }

    private void Fit(ref Block block, int bytes)
    {
        if (block.Data.Length - bytes is >= 0 and <= SpareBytes * 4 / 3)
            return;
        _blockBytes -= Costs.BytesOf(block.Data);
        Array.Resize(ref block.Data, (bytes + (bytes > block.Data.Length ? SpareBytes : SpareBytes / 3)) & ~7);
        _blockBytes += Costs.BytesOf(block.Data);
    }

    private void InsertBlock(int at, int from, byte[] data)
    {
        if (BlockCount == _blocks.Length)
            Array.Resize(ref _blocks, BlockCount + 1 + (BlockCount / 4));
        Array.Copy(_blocks, at, _blocks, at + 1, BlockCount++ - at);
        _blocks[at] = new(from, data);
        _blockBytes += Costs.BytesOf(data);
    }

    private void RemoveBlock(int at)
    {
        _blockBytes -= Costs.BytesOf(_blocks[at].Data);
        Array.Copy(_blocks, at + 1, _blocks, at, --BlockCount - at);
        _blocks[BlockCount] = default;
        if (BlockCount < _blocks.Length * 2 / 3)
            _blocks = _blocks[..BlockCount];
    }

    public struct Block(int from, byte[] data)
    {
        public byte[] Data = data;
        public int Length = data.Length;

        /// <summary>Smaller ids belong in earlier blocks, if there are any.</summary>
        public int From { get; } = from;

        public readonly ReadOnlySpan<byte> Span => Data.AsSpan(0, Length);
    }
}
