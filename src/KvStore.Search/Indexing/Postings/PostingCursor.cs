using System.Runtime.CompilerServices;

namespace KvStore.Search.Indexing.Postings;

/// <summary>Reads a term's postings forwards. It is valid until the index changes.</summary>
internal struct PostingCursor
{
    /// <summary>The document of a cursor that has passed its last posting.</summary>
    public const int End = int.MaxValue;

    private readonly PostingList? _list;
    private byte[]? _data;
    private BlockFormat _format;
    private int _block;

    // The unread part of the block.
    private int _at;
    private int _end;

    public PostingCursor(PostingList list)
    {
        _list = list;
        Enter(0);
    }

    public PostingCursor(byte[]? data, int start, int end) => Enter(data, start, end);

    public Posting Current { get; private set; }

    public readonly int Document => Current.Document;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Advance()
    {
        if (_at < _end)
            (Current, _at) = (_format.Read(_data, _at), _at + _format.Width);
        else
            Enter(_block + 1);
    }

    /// <summary>Skips the postings before a document, and returns about how many steps that took.</summary>
    public int Seek(int document)
    {
        if (Document >= document)
            return 0;
        if (_list is not null && _block + 1 < _list.BlockCount && _list[_block + 1].From <= document)
            Enter(_list.Find(document));
        else
            Advance();
        if (Document >= document)
            return 0;
        var unread = _data.AsSpan((_at - BlockFormat.HeaderBytes).._end);
        _at += _format.Width * _format.CountBelow(unread, _format.CountOf(unread), document);
        Advance();
        return 3;
    }

    private void Enter(int block)
    {
        _block = block;
        if (_list is null || block >= _list.BlockCount)
            Current = new(End, 0, 0);
        else
            Enter(_list[block].Data, 0, _list[block].Length);
    }

    private void Enter(byte[]? data, int start, int end)
    {
        (_data, _format) = (data, BlockFormat.Of(data.AsSpan(start..end)));
        (_at, _end) = (start + BlockFormat.HeaderBytes, end);
        Advance();
    }
}
