using KvStore.Core.Storage.Pages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// Gathers the first members of a key that has no record, and stores them in one step. The result is that of writing
/// them one by one, without a lookup and a larger record for each. The keyspace must not be used in between.
/// </summary>
internal sealed unsafe class PackedBuilder(MemberCodec codec)
{
    // The members in the order of arrival. Accepts only estimates the size of the last one.
    private readonly byte[] _encoded = new byte[2 * PageView.MaxBytes];
    private readonly byte[] _body = new byte[2 * PageView.MaxBytes];
    private readonly ulong[] _nameHashes = new ulong[PageView.MaxMembers];
    private readonly (ulong Order, int Offset, int Length)[] _sorted = new (ulong, int, int)[PageView.MaxMembers];
    private PageView _page;
    private ContentHash.KeyHash _nextHash;
    private UInt128 _digest;
    private int _length;

    public int Count { get; private set; }

    /// <summary>The version of the last member.</summary>
    public VersionStamp Newest { get; private set; }

    public void Begin(KeyType type) => (_page, Count, _length, _digest) = (new() { Type = type }, 0, 0, 0);

    /// <summary>Whether <see cref="Add"/> may follow: the member fits, and is certainly new.</summary>
    /// <param name="name">Its storage key.</param>
    /// <param name="bytes">The length of its own name and its value.</param>
    public bool Accepts(ReadOnlySpan<byte> name, int bytes)
    {
        if (Count == PageView.MaxMembers
            || bytes > PageView.MaxBytes - sizeof(PackedHeader) - _length - MemberStore.OverheadBytes)
            return false;
        _nextHash = ContentHash.OfKey(name);
        return _page.Type == KeyType.List || !_nameHashes.AsSpan(0, Count).Contains(_nextHash.Low);
    }

    /// <summary>Adds the member that was just accepted, with a version above those before it.</summary>
    public void Add(ReadOnlySpan<byte> member, ReadOnlySpan<byte> value, VersionStamp version)
    {
        // A list's first position has the stamp before its version.
        if (Count == 0)
        {
            var index = codec.Incarnations.IndexOf(version.Incarnation);
            _page = _page with { BaseClock = version.Clock - 1, BaseIndex = index };
        }

        var entry = new EntryView(version, EntryKind.Value, 0, value);
        var encoded = codec.Encode(_page, member, entry, sequence: 0);
        encoded.CopyTo(_encoded.AsSpan(_length));
        var order = _page.Type == KeyType.SortedSet ? SortKey.ScoreOf(value)
            : _page.Type > KeyType.SortedSet ? SortKey.PrefixOf(member)
            : (ulong)Count;
        var at = Count;
        for (; at > 0 && _sorted[at - 1].Order >= order && Follows(at - 1, order, member); at--)
            _sorted[at] = _sorted[at - 1];
        _sorted[at] = (order, _length, encoded.Length);
        _nameHashes[Count++] = _nextHash.Low;
        _length += encoded.Length;
        _digest += ContentHash.Term(_nextHash, entry);
        Newest = version;
    }

    /// <summary>Adds the record of the key. There must be a member.</summary>
    public void Store(Partition partition, ref EntryPlace place, ReadOnlySpan<byte> key)
    {
        ReadOnlySpan<byte> header = [(byte)_page.Type, (byte)Count, (byte)Count, 0];
        header.CopyTo(_body);
        var end = header.Length;
        foreach (var (_, offset, length) in _sorted.AsSpan(0, Count))
        {
            _encoded.AsSpan(offset, length).CopyTo(_body.AsSpan(end));
            end += length;
        }

        var start = Newest with { Clock = _page.BaseClock };
        partition.AddBare(ref place, key, new(start, EntryKind.Deleted, 0, _body.AsSpan(0, end)), RecordForm.Packed);
        partition.NoteClock(place.Hash, Newest.Clock);
        partition.Counts.AddMembers(new() { Count = Count, Live = Count }, arePaged: false, +1);
        partition.TallyKey(place.Key, +1);
        partition.Digests.Add(place.Slot, place.Hash, _digest);
    }

    private bool Follows(int at, ulong order, ReadOnlySpan<byte> member)
    {
        fixed (byte* other = &_encoded[_sorted[at].Offset])
            return _sorted[at].Order > order || SortKey.CompareName(_page, other, member, codec.Incarnations) > 0;
    }
}
