using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>
/// Consecutive entries of a stream, valid until the next write. After a partition several may have one id. Clients
/// page by id, so a page never ends between them, even if it exceeds COUNT.
/// </summary>
internal readonly ref struct EntryList
{
    private readonly MemberList _members;
    private readonly int _first;

    /// <summary>All entries of a stream.</summary>
    public EntryList(MemberList members)
    {
        _members = members;
        _first = members.LowerBound([StreamNames.EntryTag]);
        Count = members.Count - _first;
    }

    private EntryList(MemberList members, int first, int end)
    {
        _members = members;
        _first = first;
        Count = Math.Max(0, end - first);
    }

    public int Count { get; }

    /// <summary>The id of the first entry; zero if there is none.</summary>
    public StreamId FirstId => Count == 0 ? StreamId.Zero : this[0].Id;

    /// <summary>The id of the last entry; zero if there is none.</summary>
    public StreamId LastId => Count == 0 ? StreamId.Zero : this[Count - 1].Id;

    private int End => _first + Count;

    public StreamEntry this[int index] => new(_members[_first + index]);

    /// <summary>The entries with an id of at least <paramref name="id"/>.</summary>
    public EntryList From(StreamId id) => new(_members, Math.Max(_first, RankOf(id)), End);

    /// <summary>The entries with an id above <paramref name="id"/>.</summary>
    public EntryList After(StreamId id) => id == StreamId.Max ? new(_members, End, End) : From(id.Next);

    /// <summary>The entries with an id of at most <paramref name="id"/>.</summary>
    public EntryList UpTo(StreamId id) =>
        id == StreamId.Max ? this : new(_members, _first, Math.Min(End, RankOf(id.Next)));

    public EntryList Skip(int count) => new(_members, _first + count, End);

    public EntryList WithId(StreamId id) => From(id).Through(0, id);

    /// <summary>The entries of a stream with an id, without the search for its first entry.</summary>
    public static EntryList WithId(MemberList members, StreamId id) =>
        new EntryList(members, 0, members.Count).WithId(id);

    /// <summary>All entries of a stream, without a search, if their number is known.</summary>
    public static EntryList Of(MemberList members, int count) => new(members, members.Count - count, members.Count);

    /// <summary>The page at the start; all entries if <paramref name="count"/> is not positive.</summary>
    public EntryList Take(long count) => count <= 0 || count >= Count ? this : PageOf((int)count);

    /// <summary>The page at the end; all entries if <paramref name="count"/> is not positive.</summary>
    public EntryList TakeLast(long count) => count <= 0 || count >= Count ? this : From(this[Count - (int)count].Id);

    /// <summary>The name of an entry's member.</summary>
    public ReadOnlySpan<byte> NameAt(int index) => _members.NameAt(_first + index);

    /// <summary>The index of another range's first entry in this range.</summary>
    public int IndexOf(EntryList range) => range._first - _first;

    /// <summary>The members of the entries, in O(1) each.</summary>
    public MemberList.Enumerator GetEnumerator() => _members.Forward(_first, Count);

    /// <summary>A lower bound of the bytes that the entries take in a reply.</summary>
    public long Measure()
    {
        var bytes = 0L;
        for (var member = GetEnumerator(); member.MoveNext();)
            bytes += member.Value.Length;
        return bytes;
    }

    /// <summary>Writes the entries as an array.</summary>
    public void WriteTo(ReplyWriter reply, bool isReversed = false)
    {
        reply.ThrowIfTooLong(Measure());
        reply.Array(Count);
        WriteEach(reply, isReversed);
    }

    /// <summary>Writes the entries as values of an array that has begun.</summary>
    public void WriteEach(ReplyWriter reply, bool isReversed = false)
    {
        foreach (var member in isReversed ? _members.Backward(End - 1, Count) : _members.Forward(_first, Count))
            new StreamEntry(member).WriteTo(reply);
    }

    // A malformed name has no usable id, so a page has at least its count whatever the search finds.
    private EntryList PageOf(int count) => Through(count, StreamId.Read(NameAt(count - 1).From(1)));

    // So many entries, and the few after them that have at most this id.
    private EntryList Through(int count, StreamId id)
    {
        if (id == StreamId.Max)
            return this;
        Span<byte> name = stackalloc byte[StreamNames.EntrySize];
        StreamNames.WriteEntry(name, id.Next, stamp: 0);
        return new(_members, _first, Math.Min(End, _members.LowerBoundFrom(_first + count, name)));
    }

    private int RankOf(StreamId id)
    {
        Span<byte> name = stackalloc byte[StreamNames.EntrySize];
        StreamNames.WriteEntry(name, id, stamp: 0);
        return _members.LowerBound(name);
    }
}
