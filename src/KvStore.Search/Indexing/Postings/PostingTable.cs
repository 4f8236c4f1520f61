using KvStore.Search.Indexing.Tables;

namespace KvStore.Search.Indexing.Postings;

/// <summary>The postings of each term. Most terms are rare, and have a single block without an object.</summary>
internal sealed class PostingTable
{
    /// <summary>A change of a rare term shifts the blocks of its neighbours.</summary>
    private const int MaxRareBytes = 96;

    private const int DictionaryEntryBytes = 28;

    private readonly Column _rare = new();
    private readonly Dictionary<int, PostingList> _common = [];
    private long _listBytes;

    public long Bytes =>
        (3 * Costs.ObjectBytes) + _rare.Bytes + _listBytes + ((long)_common.Capacity * DictionaryEntryBytes);

    public int CountDocuments(int term) => ListOf(term)?.Documents ?? BlockFormat.CountDocuments(_rare[term]);

    public PostingCursor Open(int term) =>
        ListOf(term) is { } list ? new(list) : new(_rare.Locate(term, out var start, out var end), start, end);

    /// <summary>Loads the place of a posting into the processor's cache.</summary>
    public void Prefetch(int term, int document)
    {
        if (ListOf(term) is { } list)
            list.Prefetch(document);
        else
            _rare.Prefetch(term);
    }

    /// <summary>Adds, replaces or removes a posting. False if the term then has none.</summary>
    public bool Apply(int term, Posting change)
    {
        if (ListOf(term) is { } list)
            return Apply(term, list, change);
        var old = _rare[term];
        var length = old.Length;
        Span<byte> block = stackalloc byte[BlockFormat.RoomFor(old, change)];
        old.CopyTo(block);
        BlockFormat.Apply(block, ref length, change);
        block = block[..length];
        var isRare = length <= MaxRareBytes;
        _rare.SetOrRemove(term, isRare ? block : []);
        if (!isRare)
            _listBytes += (_common[term] = new(block)).Bytes;
        return !block.IsEmpty;
    }

    private PostingList? ListOf(int term) => !_rare.Has(term) && _common.TryGetValue(term, out var list) ? list : null;

    private bool Apply(int term, PostingList list, Posting change)
    {
        _listBytes -= list.Bytes;
        list.Apply(change);
        if (list.BlockCount > 1 || list[0].Length > MaxRareBytes * 3 / 4)
        {
            _listBytes += list.Bytes;
            return true;
        }

        _rare.SetOrRemove(term, list[0].Span);
        _common.Remove(term);
        if (_common.Count < _common.Capacity / 3)
            _common.TrimExcess();
        return list.Documents > 0;
    }
}
