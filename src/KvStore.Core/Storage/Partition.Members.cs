using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>
/// Collections. A member is an entry of its own, whose <see cref="StorageKey"/> names the collection. The record of
/// that key has the head of the <see cref="MemberRing"/>. Usually the key has no entry, and its record is bare.
/// </content>
internal sealed unsafe partial class Partition
{
    // Bare records that lost their last member. They are removed once no walk holds a link into a bucket.
    private readonly List<nint> _emptied = [];
    private byte[] _name = [];
    private int _bare;

    /// <summary>The members under a key's record; none if the record is null or not a collection's.</summary>
    public MemberRing RingOf(Record* key) => new(key, incarnations);

    /// <summary>
    /// The version at or below which members are gone: that of their key's own entry, a deletion or a string.
    /// </summary>
    /// <param name="member">The storage key of a member.</param>
    public VersionStamp CoveringVersion(ReadOnlySpan<byte> member) => OwnVersion(FindOwner(member));

    /// <summary>The latest version of a record and of its members, tombstones included.</summary>
    public VersionStamp NewestVersion(Record* record)
    {
        var (own, members) = (OwnVersion(record), RingOf(record).NewestVersion());
        return members > own ? members : own;
    }

    /// <summary>
    /// Removes the members and the expiry entry up to a version, and returns the newest member's; None if there were
    /// none.
    /// </summary>
    public VersionStamp DropMembers(Record* key, VersionStamp upTo)
    {
        var newest = VersionStamp.None;
        if (RingOf(key).Head.Expiry is var expiry && expiry != null && Record.Version(expiry, incarnations) <= upTo)
            Remove(ref LinkTo(expiry, Hash(Record.Key(expiry))));
        var last = RingOf(key).Last;
        for (var member = RingOf(key).First; member != null;)
        {
            var next = member == last ? null : MemberRing.Next(member);
            var version = Record.Version(member, incarnations);
            if (version <= upTo)
            {
                if (version > newest)
                    newest = version;
                Remove(ref LinkTo(member, Hash(Record.Key(member))));
            }
            member = next;
        }
        return newest;
    }

    private VersionStamp OwnVersion(Record* record) =>
        record == null || record->IsBare ? VersionStamp.None : Record.Version(record, incarnations);

    /// <summary>The record of the key that a member belongs to; null if there is none.</summary>
    public Record* FindOwner(ReadOnlySpan<byte> member)
    {
        var name = StorageKey.Parse(member).Owner.In(ref _name);
        return FindAny(name, Hash(name));
    }

    private Record* OwnerOf(Record* member)
    {
        var key = FindOwner(Record.Key(member));
        return key != null && key->IsCollection
            ? key
            : throw new CorruptStateException("Memory corruption detected: a member of a collection has no key.");
    }

    private void Attach(Record* member)
    {
        var key = OpenCollection(StorageKey.Parse(Record.Key(member)).Owner.In(ref _name));
        TallyKey(key, -1);
        RingOf(key).Add(member);
        TallyKey(key, +1);
    }

    private void Detach(Record* member)
    {
        var key = OwnerOf(member);
        TallyKey(key, -1);
        RingOf(key).Remove(member);
        TallyKey(key, +1);
        if (key->IsBare && RingOf(key).Head.IsEmpty)
            _emptied.Add((nint)key);
    }

    private void OnMemberChanged(Record* member, MemberState before)
    {
        var key = OwnerOf(member);
        TallyKey(key, -1);
        RingOf(key).OnChanged(member, before);
        TallyKey(key, +1);
    }

    /// <summary>The record of a key, with room for the head of a ring. A bare one is added if there is none.</summary>
    private Record* OpenCollection(ReadOnlySpan<byte> key)
    {
        var hash = Hash(key);
        var record = FindAny(key, hash);
        if (record == null)
        {
            record = AllocateBare(key, head: default);
            AddToBucket(record, hash);
            _bare++;
            return record;
        }
        if (record->IsCollection)
            return record;
        var entry = Record.View(record, incarnations);
        Tally(record, -1);
        var opened = Allocate(key, entry.Value.Length, record->HasExpiry, RecordForm.Collection);
        Record.SetEntry(opened, entry, incarnations.IndexOf(entry.Version.Incarnation));
        Record.SetHead(opened, default);
        opened->Next = record->Next;
        opened->LastAccess = record->LastAccess;
        LinkTo(record, hash) = Link(opened, hash);
        arena.Free((byte*)record, record->Size);
        Tally(opened, +1);
        return opened;
    }

    /// <summary>A bare record that takes over the members of a record that loses its entry.</summary>
    private Record* Strip(Record* record)
    {
        var bare = AllocateBare(Record.Key(record), Record.Head(record));
        bare->LastAccess = record->LastAccess;
        _bare++;
        return bare;
    }

    private Record* AllocateBare(ReadOnlySpan<byte> key, RingHead head)
    {
        var bare = Allocate(key, 0, hasExpiry: false, RecordForm.Collection);
        Record.SetBare(bare);
        Record.SetHead(bare, head);
        return bare;
    }

    /// <summary>Rebuilds all rings from the storage keys alone, because links may be corrupt or dangling.</summary>
    private void RebuildRings()
    {
        var members = new List<nint>();
        foreach (var head in _buckets)
        {
            for (var link = head; link != 0; link = RecordAt(link)->Next)
            {
                var record = RecordAt(link);
                if (record->IsMember)
                    members.Add((nint)record);
                else if (record->IsCollection)
                    Record.SetHead(record, default);
            }
        }
        foreach (var member in members)
            Attach((Record*)member);
        foreach (var head in _buckets)
        {
            for (var link = head; link != 0; link = RecordAt(link)->Next)
            {
                if (RecordAt(link)->IsBare && Record.Head(RecordAt(link)).IsEmpty)
                    _emptied.Add((nint)RecordAt(link));
            }
        }
        SweepEmptied();
    }

    /// <summary>Removes the bare records that lost their last member. No link into a bucket may be held.</summary>
    private void SweepEmptied()
    {
        foreach (var emptied in _emptied)
        {
            var record = (Record*)emptied;
            LinkTo(record, Hash(Record.Key(record))) = record->Next;
            arena.Free((byte*)record, record->Size);
            _bare--;
        }
        _emptied.Clear();
    }
}
