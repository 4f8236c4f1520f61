using System.Runtime.CompilerServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>
/// Finds one member of a plain collection (<see cref="KeyMembers.CountIfPlain"/>), and writes it without another
/// lookup. It must be opened again after any write.
/// </summary>
internal sealed unsafe class MemberCursor(Keyspace keyspace)
{
    private EntryPlace _place;
    private byte[] _name = [];
    private int _nameLength;

    /// <summary>How many members had a value when it was opened.</summary>
    public int Count { get; private set; }

    /// <summary>The storage key of the member that was sought.</summary>
    public ReadOnlySpan<byte> Name => _name.AsSpan(0, _nameLength);

    private Partition Partition => keyspace.PartitionOf(_place.Slot);

    /// <summary>False unless the key has a plain collection of this type. Otherwise it counts as a use.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryOpen(int database, ReadOnlySpan<byte> key, KeyType type)
    {
        if (_name.Length > Arena.MaxSmall)
            _name = [];
        var owner = StorageKey.IsPlain(database, key) ? key : new StorageKey(database, key).In(ref _name);
        Count = keyspace.LocateOwner(owner, out _place).MembersOf(_place.Key).CountIfPlain(type);
        if (Count == 0)
            return false;
        if (keyspace.Uses.Touch(_place.Key, _place.Hash))
            keyspace.FirstUse?.Invoke(owner);
        (_place.Type, _place.MemberAt) = (type, StorageKey.WritePrefix(database, key, type, ref _name));
        return true;
    }

    /// <summary>Moves to a member, or to where it would be added. True if it has a value.</summary>
    public bool Seek(ReadOnlySpan<byte> member)
    {
        SetName(member);
        Partition.Members.Find(ref _place, member);
        return _place.Exists
            && (*PageView.HeadOf(_place.Members.Start + _place.Offset, out _) & PageView.DeadFlag) == 0;
    }

    /// <summary>Moves to the element of a list that has this rank, and returns its value.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public ReadOnlySpan<byte> SeekRank(int rank)
    {
        if (!_place.Key->IsPacked)
            _place.Page = Record.Head(_place.Key)->Sets->Names.AtRank(ref rank);
        var (page, codec) = (_place.Members, Partition.Codec);
        var member = _place.Page == null ? page.SkipLive(page.Start, rank) : _place.Page->AtRank(rank);
        (_place.Offset, _place.Exists) = ((int)(member - page.Start), true);
        _nameLength = codec.WriteName(page, member, ref _name, _place.MemberAt);
        return codec.ValueOf(page, MemberCodec.HeaderOf(page, member));
    }

    /// <summary>Whether the sought name sorts after, or before, all members and tombstones of a list.</summary>
    public bool IsBeyond(bool isAfter) => !_place.Exists
        && _place.Offset == (isAfter ? _place.Members.Length : 0)
        && (_place.Page == null || PageTree.IsOutermost(_place.Page, isAfter));

    /// <summary>As <see cref="Keyspace.Apply"/>, for the member that was sought.</summary>
    public ApplyOutcome Apply(in EntryView entry, out VersionStamp previous, out EntryView stored) =>
        keyspace.ApplyAt(ref _place, Name, entry, out previous, out stored, displaced: null);

    private void SetName(ReadOnlySpan<byte> member)
    {
        _nameLength = _place.MemberAt + member.Length;
        if (_name.Length < _nameLength)
            Array.Resize(ref _name, _nameLength);
        ShortCopy.Copy(member, _name.AsSpan(_place.MemberAt));
    }
}
