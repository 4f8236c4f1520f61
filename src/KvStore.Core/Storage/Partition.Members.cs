using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>
/// Collections. A member is an entry of its own, whose <see cref="StorageKey"/> names the collection. Its record has
/// only the member's name and the handle of its <see cref="MemberSet"/>, which the key's record leads to. Usually the
/// key has no entry, and its record is bare.
/// </content>
internal sealed unsafe partial class Partition
{
    /// <summary>Up to this many members are removed or expired in one step: well under a millisecond.</summary>
    public const int MembersPerStep = 1_024;

    private readonly HandleTable _sets = new();
    private byte[] _ownerName = [];
    private byte[] _memberName = [];

    /// <summary>The members under a key's record; none if the record is null or not a collection's.</summary>
    public KeyMembers MembersOf(Record* key) => new(key, _incarnations);

    /// <summary>The storage key of a record. That of a member is valid until the next call.</summary>
    public ReadOnlySpan<byte> NameOf(Record* record)
    {
        if (record->Form != RecordForm.Member)
            return Record.Key(record);
        var set = SetOf(record);
        var owner = StorageKey.Parse(Record.Key(set->Key));
        return new StorageKey(owner.Database, owner.Key, set->Type, Record.Key(record)).In(ref _memberName);
    }

    /// <summary>
    /// The version at or below which members are gone: that of their key's own entry, a deletion or a string.
    /// </summary>
    /// <param name="member">The storage key of a member.</param>
    public VersionStamp CoveringVersion(ReadOnlySpan<byte> member) => OwnVersion(FindOwner(member));

    /// <summary>The latest version of a record and of its members, tombstones included.</summary>
    public VersionStamp NewestVersion(Record* record)
    {
        var (own, members) = (OwnVersion(record), MembersOf(record).NewestVersion());
        return members > own ? members : own;
    }

    /// <summary>Whether a string or a member has lost to members of a higher type under the same key.</summary>
    public bool IsHidden(Record* record, long nowMs)
    {
        if (record->Form != RecordForm.Member)
            return MembersOf(record).VisibleAt(nowMs) != null;
        var set = SetOf(record);
        var members = MembersOf(set->Key);
        return members.First != set && members.TypeAt(nowMs) > set->Type;
    }

    /// <summary>
    /// Removes the members and the expiry entry up to a version, and returns the newest member's; None if there were
    /// none. The key must have an entry.
    /// </summary>
    public VersionStamp DropMembers(Record* key, VersionStamp upTo, IUndoLog? undoLog = null)
    {
        var newest = VersionStamp.None;
        if (MembersOf(key).Expiry is var expiry && expiry != null && Record.Version(expiry, _incarnations) <= upTo)
        {
            undoLog?.OnWriting(Record.Key(expiry), expiry);
            Remove(expiry);
        }
        for (var set = MembersOf(key).First; set != null;)
        {
            var next = set->Next;
            // A script may fill and delete a collection many times.
            var log = undoLog?.HasImagesOf(set) == false ? undoLog : null;
            var isWhole = set->Newest <= upTo && (set->Count > MembersPerStep || log is not null);
            var dropped = isWhole ? DropWhole(set, log) : DropEach(set, upTo);
            newest = dropped > newest ? dropped : newest;
            set = next;
        }
        return newest;
    }

    /// <summary>Gives a dropped set, which the reclaimer has not been given, back to its key.</summary>
    public void Reattach(MemberSet* set)
    {
        var key = OpenCollection(Record.Key(set->Key));
        _arena.Free((byte*)set->Key, set->Key->Size);
        set->Key = key;
        set->IsDropped = false;
        TallyKey(key, -1);
        Link(set);
        TallyKey(key, +1);
        Record.Head(key)->LapsedAreFinal = false;
        TallyWhole(set, +1);
    }

    /// <summary>Moves a member to a place in the order of arrival.</summary>
    public void SetSequence(Record* member, uint sequence)
    {
        var set = SetOf(member);
        set->Unindex(member, _arena);
        Record.SetSequence(member, sequence);
        set->Sequence = Math.Max(set->Sequence, sequence);
        set->Index(member, _arena);
    }

    /// <summary>The record of the key that a member belongs to; null if there is none.</summary>
    public Record* FindOwner(ReadOnlySpan<byte> member)
    {
        var name = StorageKey.Parse(member).Owner.In(ref _ownerName);
        return FindIn(in _keys, name, Hash(name));
    }

    /// <summary>The set with a handle; null if there is none any more.</summary>
    public MemberSet* SetAt(int handle) => (MemberSet*)_sets[handle];

    /// <summary>Frees a member of a dropped set.</summary>
    public void FreeDropped(Record* member)
    {
        _members.Remove(ref LinkTo(member));
        _arena.Free((byte*)member, member->Size);
    }

    /// <summary>Frees a set that is in no key's chain, but not its members.</summary>
    public void Free(MemberSet* set)
    {
        if (set->IsDropped)
            _arena.Free((byte*)set->Key, set->Key->Size);
        set->ClearIndexes(_arena);
        _sets.Remove(set->Handle);
        _arena.Free((byte*)set, sizeof(MemberSet));
    }

    private MemberSet* SetOf(Record* member) => SetAt(member->SetHandle);

    /// <summary>False for a bare record, and for a member of a dropped set.</summary>
    private bool IsEntry(Record* record) =>
        record->Form == RecordForm.Member ? !SetOf(record)->IsDropped : !record->IsBare;

    private VersionStamp OwnVersion(Record* record) =>
        record == null || record->IsBare ? VersionStamp.None : Record.Version(record, _incarnations);

    private Record* FindMarked(ReadOnlySpan<byte> name, ulong hash)
    {
        var parsed = StorageKey.Parse(name);
        if (!parsed.IsMember)
            return FindIn(in _keys, name, hash);
        for (var link = _members[hash]; link != 0; link = BucketTable.Next(link))
        {
            var record = RecordAt(link);
            if (!BucketTable.MayLeadTo(link, hash))
                continue;
            if (record->IsExpiry ? Record.Key(record).SequenceEqual(name) : IsNamed(record, parsed))
                return record;
        }
        return null;
    }

    private bool IsNamed(Record* member, StorageKey name)
    {
        var set = SetOf(member);
        var owner = StorageKey.Parse(Record.Key(set->Key));
        return !set->IsDropped && set->Type == name.Collection && owner.Database == name.Database
            && owner.Key.SequenceEqual(name.Key) && Record.Key(member).SequenceEqual(name.Member);
    }

    private Record* OwnerOf(Record* member)
    {
        var key = member->IsExpiry ? FindOwner(Record.Key(member)) : SetOf(member)->Key;
        return key != null && key->IsCollection
            ? key
            : throw new CorruptStateException("Memory corruption detected: a member of a collection has no key.");
    }

    private Record* InsertMember(StorageKey name, in EntryView entry)
    {
        // So a collection that is replaced again and again is freed faster than it is written.
        Reclaimer.FreeDropped(budget: 2);
        var key = OpenCollection(name.Owner.In(ref _ownerName));
        var set = MembersOf(key).OfType(name.Collection);
        if (set == null)
            set = AddSet(key, name.Collection);
        var member = Allocate(name.Member, entry, RecordForm.Member);
        member->SetHandle = set->Handle;
        Record.SetSequence(member, ++set->Sequence);
        TallyKey(key, -1);
        Admit(set, member);
        set->Index(member, _arena);
        TallyKey(key, +1);
        Reclaimer.OnWritten(set);
        return member;
    }

    private Record* RewriteMember(Record* member, ulong hash, in EntryView entry)
    {
        var set = SetOf(member);
        var hasValue = entry.Kind == EntryKind.Value;
        var changesIndex = hasValue != (member->Kind == EntryKind.Value);
        var isMoved = changesIndex || !Record.Fits(member, entry);
        var isRescored = !isMoved && hasValue && set->Type == KeyType.SortedSet;
        TallyKey(set->Key, -1);
        set->Tally(member, -1);
        if (isMoved)
            set->Unindex(member, _arena);
        else if (isRescored)
            MemberSet.Remove(ref set->Sorted, member, MemberOrder.Score, _arena);
        member = Overwrite(member, hash, entry);
        if (changesIndex)
            Record.SetSequence(member, ++set->Sequence);
        Admit(set, member);
        if (isMoved)
            set->Index(member, _arena);
        else if (isRescored)
            MemberSet.Insert(ref set->Sorted, member, MemberOrder.Score, _arena);
        TallyKey(set->Key, +1);
        Reclaimer.OnWritten(set);
        return member;
    }

    private void Admit(MemberSet* set, Record* member)
    {
        set->Note(member, Record.Version(member, _incarnations));
        set->Tally(member, +1);
        if (member->IsLapsed)
            Record.Head(set->Key)->LapsedAreFinal = false;
    }

    private void AttachExpiry(Record* expiry)
    {
        var key = OpenCollection(StorageKey.Parse(Record.Key(expiry)).Owner.In(ref _ownerName));
        var head = Record.Head(key);
        TallyKey(key, -1);
        head->Expiry = expiry;
        (head->DeadlineMs, head->IsSpent) = (Record.ExpiresAtMs(expiry), false);
        TallyKey(key, +1);
    }

    /// <summary>Takes a member or an expiry entry from its key, and removes a bare key that has nothing left.</summary>
    private void Detach(Record* member)
    {
        var key = OwnerOf(member);
        TallyKey(key, -1);
        if (member->IsExpiry)
        {
            *Record.Head(key) = new KeyHead { Sets = Record.Head(key)->Sets };
        }
        else
        {
            var set = SetOf(member);
            set->Tally(member, -1);
            set->Unindex(member, _arena);
            if (set->Count == 0)
                Free(Unlink(set));
        }
        TallyKey(key, +1);
        if (key->IsBare && MembersOf(key).IsEmpty)
            Unlink(ref LinkTo(key));
    }

    private VersionStamp DropEach(MemberSet* set, VersionStamp upTo)
    {
        var newest = VersionStamp.None;
        // Counted first, because the set is freed with its last member.
        var (live, count) = (upTo.Clock < set->Bounds.OldestClock ? 0 : set->Live, set->Tombstones.Count);
        count += live;
        for (var rank = count - 1; rank >= 0; rank--)
        {
            var member = (Record*)(rank >= live ? set->Tombstones[rank - live] : set->Values[rank]);
            var version = Record.Version(member, _incarnations);
            if (version > upTo)
                continue;
            newest = version > newest ? version : newest;
            Remove(member);
        }
        return newest;
    }

    // The members stop being entries at once, and the reclaimer frees them later.
    private VersionStamp DropWhole(MemberSet* set, IUndoLog? undoLog)
    {
        var key = set->Key;
        TallyKey(key, -1);
        Unlink(set);
        TallyKey(key, +1);
        TallyWhole(set, -1);
        set->Key = AllocateBare(Record.Key(key), default);
        set->IsDropped = true;
        if (undoLog is null)
            Reclaimer.Drop(set);
        else
            undoLog.OnDropped(set);
        return set->Newest;
    }

    private void TallyWhole(MemberSet* set, int by)
    {
        (Count, Members) = (Count + (by * set->Count), Members + (by * set->Count));
        Tombstones += by * set->Tombstones.Count;
        TombstoneBytes += by * set->TombstoneBytes;
        (Expiring, Missing) = (Expiring + (by * set->Expiring), Missing + (by * set->Missing));
        var (slot, sign) = (Slot.Of(Record.Key(set->Key)), (UInt128)by);
        if (set->Count > MembersPerStep || !Digests.IsScrubbing)
        {
            Digests.Add(slot, 0, sign * set->Digest);
            // A running scrub has passed an unknown part of the members.
            Digests.AbandonScrub();
            return;
        }
        // Transactions drop small sets too often for each to end a scrub.
        foreach (var index in (ReadOnlySpan<CountedTree>)[set->Values, set->Tombstones])
        {
            for (var walk = MemberWalk.FromLast(index); walk.MoveNext();)
            {
                var name = NameOf(walk.Current);
                Digests.Add(slot, Hash(name) << 1, sign * TermOf(walk.Current, name));
            }
        }
    }

    private MemberSet* AddSet(Record* key, KeyType type)
    {
        var set = (MemberSet*)_arena.Allocate(sizeof(MemberSet));
        *set = new MemberSet { Key = key, Type = type, Handle = _sets.Add((nint)set) };
        return Link(set);
    }

    private static MemberSet* Link(MemberSet* set)
    {
        var type = set->Type;
        var link = &Record.Head(set->Key)->Sets;
        while (*link != null && (*link)->Type > type)
            link = &(*link)->Next;
        set->Next = *link;
        return *link = set;
    }

    private static MemberSet* Unlink(MemberSet* set)
    {
        var link = &Record.Head(set->Key)->Sets;
        while (*link != set)
            link = &(*link)->Next;
        *link = set->Next;
        return set;
    }

    /// <summary>
    /// The record of a key, with room for a <see cref="KeyHead"/>. A bare one is added if there is none.
    /// </summary>
    private Record* OpenCollection(ReadOnlySpan<byte> key)
    {
        var hash = Hash(key);
        var record = FindIn(in _keys, key, hash);
        if (record == null)
        {
            record = AllocateBare(key, head: default);
            _keys.Add((nint)record, hash, this);
            return record;
        }
        if (record->IsCollection)
            return record;
        Tally(record, -1);
        var opened = Allocate(key, Record.View(record, _incarnations), RecordForm.Collection);
        *Record.Head(opened) = default;
        Move(ref _keys.LinkTo((nint)record, hash), opened);
        Tally(opened, +1);
        return opened;
    }

    private Record* AllocateBare(ReadOnlySpan<byte> key, KeyHead head)
    {
        var bare = (Record*)_arena.Allocate(Record.SizeOf(key.Length, 0, hasExpiry: false, RecordForm.Collection));
        Record.SetKey(bare, key, RecordForm.Collection);
        Record.SetBare(bare);
        *Record.Head(bare) = head;
        return bare;
    }
}
