using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Pages;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Undo;

/// <summary>
/// Undoes this replica's own writes from before-images, with their versions, digests and order of arrival. Nothing else
/// may write, collect or scrub while a savepoint is open. Savepoints nest.
/// </summary>
/// <remarks>
/// An entry is copied when it is first overwritten after a <see cref="Begin"/>, so each savepoint's images are bounded
/// by what the keyspace had and by the names that were added. A deleted large set and a flushed keyspace are not
/// copied: they are freed once no rollback needs them. A set is copied whole before its first run.
/// </remarks>
internal sealed unsafe class UndoLog(Keyspace keyspace) : IUndoLog
{
    private readonly Stack<Savepoint> _savepoints = new();
    private BeforeImage* _last;
    private byte[] _name = [];

    // A later version was written since the last Begin, even if that savepoint has ended.
    private VersionStamp _newestBefore;

    // An image has an older member's place in a packed page, which means nothing without the others.
    private bool _hasPlaces;

    /// <summary>Opens a savepoint.</summary>
    public void Begin()
    {
        _newestBefore = keyspace.Newest;
        _hasPlaces &= _savepoints.Count > 0;
        _savepoints.Push(new((nint)_last, Flushed: null));
        keyspace.UndoLog = this;
    }

    /// <summary>Ends the innermost savepoint and keeps its writes, which an outer one may still undo.</summary>
    public void Commit()
    {
        var (start, flushed) = Pop();
        if (keyspace.UndoLog is { } outer)
        {
            if (flushed is not null)
                outer.OnFlushed(flushed);
            return;
        }
        if (flushed is not null)
        {
            flushed.Arena.Dispose();
            _last = (BeforeImage*)start;
        }
        for (; (nint)_last != start; RemoveLast())
        {
            if (_last->Dropped != null)
                PartitionOf(BeforeImage.Key(_last)).Large.Drop(_last->Dropped);
        }
    }

    /// <summary>Ends the innermost savepoint and undoes its writes.</summary>
    /// <param name="nowMs">Unix milliseconds.</param>
    public void RollBack(long nowMs)
    {
        var (start, flushed) = Pop();
        if (flushed is not null)
            keyspace.PutBack(flushed);
        var owners = new HashSet<byte[]>(BytesComparer.Instance);
        for (; (nint)_last != start; RemoveLast())
        {
            var name = BeforeImage.Key(_last);
            if (_last->IsWhole)
                RestoreWhole(_last);
            else if (_last->Dropped != null)
                PartitionOf(name).Reattach(keyspace.Find(name, out _), name, _last->Dropped);
            else if (_last->Packed != KeyType.None)
                Repack(_last);
            else
                Restore(_last);
            // What a key derives from its expiry entry still reflects the writes that were undone.
            if (StorageKey.NamesExpiry(name))
                owners.Add(StorageKey.Parse(name).Owner.ToArray());
        }
        foreach (var owner in owners)
        {
            if (keyspace.Find(owner, out var partition) is var key && key.Key != null)
                partition.Expirer.ReviewKey(key, nowMs);
        }
    }

    void IUndoLog.OnWriting(Partition partition, ReadOnlySpan<byte> name, EntryPlace place, EntryKind kind)
    {
        var isPackedMember = place.Exists && place.IsMember && place.Page == null;
        // A packed member that gains a value moves, and the places of the others count from where it was.
        var moves = isPackedMember && place.Type < KeyType.SortedSet && kind == EntryKind.Value
            && place.Header.Kind != EntryKind.Value;
        if (place.Version(partition.Codec) > _newestBefore && !moves
            && !keyspace.Documents.IsTentative(partition, place))
            return;
        Add(name, place.Exists ? place.Read(partition.Codec) : default);
        if (place.Exists && place.IsMember && place.Type < KeyType.SortedSet)
        {
            _last->Sequence =
                isPackedMember ? (uint)place.Members.CountBefore(place.Offset, out _) + 1 : place.Header.Sequence;
            _last->WasPacked = isPackedMember;
            _hasPlaces |= isPackedMember && _last->Version <= _newestBefore;
        }
        _last->WasPacked |= isPackedMember && place.Type == KeyTypes.FieldDeadline;
        // A retired set gets no write, and the member comes back into the other.
        if (place.Page != null && partition.MembersOf(place.Key).OfType(place.Type).Large is var set && set != null)
            (_last->NewestOfSet, _last->NewestValueClockOfSet) = (set->Sums.Newest, set->Sums.NewestValueClock);
    }

    void IUndoLog.OnPatching(ReadOnlySpan<byte> name, EntryPlace place, in EntryView image)
    {
        Add(name, image);
        _last->IsPatch = true;
        (_last->NewestOfSet, _last->NewestValueClockOfSet) = (place.Set->Sums.Newest, place.Set->Sums.NewestValueClock);
    }

    void IUndoLog.OnUnpacking(Record* key, in PageView members)
    {
        // A script may fill and delete a collection many times.
        var deadlines = Record.DeadlineEntries(key);
        if (!_hasPlaces && AreAllNew(members) && AreAllNew(deadlines))
            return;
        if (deadlines.Length > 0)
            AddPacked(key, deadlines);
        AddPacked(key, members);
    }

    void IUndoLog.OnMerging(Partition partition, ReadOnlySpan<byte> key, LargeSet* set)
    {
        if (set != null && set->LastRunClock > _newestBefore.Clock)
            return;
        var ids = new List<ulong>();
        for (var page = set == null ? null : set->Names.First; page != null; page = PageTree.Neighbour(page))
            ids.Add(page->Id);
        Add(key, new(VersionStamp.None, EntryKind.Value, 0, MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(ids))));
        _last->Dropped = set == null ? null : partition.Large.Copy(set);
        _last->IsWhole = true;
    }

    bool IUndoLog.TryKeep(Record* key, LargeSet* set)
    {
        if (set->FirstClock > _newestBefore.Clock)
            return false;
        Add(Record.Key(key), default);
        _last->Dropped = set;
        return true;
    }

    void IUndoLog.OnFlushed(Keyspace.Flushed contents)
    {
        _savepoints.Push(_savepoints.Pop() with { Flushed = contents });
        // Putting these contents back discards all later writes, which therefore need no images.
        keyspace.UndoLog = null;
    }

    private Savepoint Pop()
    {
        var savepoint = _savepoints.Pop();
        keyspace.UndoLog = _savepoints.TryPeek(out var outer) && outer.Flushed is null ? this : null;
        if (_savepoints.Count == 0)
            keyspace.Documents.ForgetTentative();
        return savepoint;
    }

    private Partition PartitionOf(ReadOnlySpan<byte> key) => keyspace.PartitionOf(Slot.Of(key));

    private void Add(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var image = BeforeImage.Allocate(keyspace.Arena, key, entry);
        image->Previous = _last;
        _last = image;
    }

    private bool AreAllNew(in PageView members)
    {
        var at = members.Start;
        while (at < members.End && MemberCodec.HeaderOf(members, at).Clock > _newestBefore.Clock)
            at = PageView.Next(at);
        return at == members.End;
    }

    private void AddPacked(Record* key, in PageView members)
    {
        var page = new ReadOnlySpan<byte>(members.Start, members.Length);
        Add(Record.Key(key), new(Record.Version(key, keyspace.Incarnations), EntryKind.Value, 0, page));
        _last->Packed = members.Type;
    }

    private void RemoveLast()
    {
        var image = _last;
        _last = image->Previous;
        keyspace.Arena.Free((byte*)image, image->Size);
    }

    private void Restore(BeforeImage* image)
    {
        var name = BeforeImage.Key(image);
        var place = keyspace.Find(name, out var partition);
        var options = new MemberOptions(Sequence: image->Sequence, WasPacked: image->WasPacked);
        if (image->IsPatch)
            keyspace.Documents.Undo(partition, place, BeforeImage.Entry(image));
        else if (image->Version != VersionStamp.None)
            partition.Write(ref place, name, BeforeImage.Entry(image, keyspace.Cold), options);
        else if (place.Exists)
            partition.Remove(ref place);
        if (image->NewestOfSet != VersionStamp.None
            && partition.MembersOf(place.Key).OfType(place.Type).Large is var set && set != null)
            (set->Sums.Newest, set->Sums.NewestValueClock) = (image->NewestOfSet, image->NewestValueClockOfSet);
    }

    private void RestoreWhole(BeforeImage* image)
    {
        var name = BeforeImage.Key(image);
        var key = keyspace.Find(name, out var partition);
        // With their own, higher ids, repeated rollbacks would keep a walk from ever passing these pages.
        var copy = image->Dropped == null ? null : image->Dropped->Names.First;
        foreach (var id in MemoryMarshal.Cast<byte, ulong>(BeforeImage.Entry(image).Value))
        {
            if (partition.Large.Pages.From(id) is var original && original != null && original->Id == id)
                partition.Large.Pages.Swap(original, copy);
            copy = PageTree.Neighbour(copy);
        }
        while (partition.MembersOf(key.Key).First is { Exists: true } written)
            partition.DropWhole(ref key, written.Large, undoLog: null);
        if (image->Dropped != null)
            partition.Reattach(key, name, image->Dropped);
    }

    private void Repack(BeforeImage* image)
    {
        var name = BeforeImage.Key(image);
        var key = keyspace.Find(name, out var partition);
        // Deadline entries join the hash that the step before has put back.
        var areDeadlines = image->Packed == KeyTypes.FieldDeadline;
        // A member of another type may have unpacked them, and would keep them from being packed again.
        while (!areDeadlines && partition.MembersOf(key.Key).First is { Exists: true } unpacked)
            partition.DropWhole(ref key, unpacked.Large, undoLog: null);
        var page = new PageView
        {
            Start = BeforeImage.ValueOf(image),
            End = BeforeImage.ValueOf(image) + BeforeImage.Entry(image).Value.Length,
            BaseClock = image->Version.Clock,
            BaseIndex = keyspace.Incarnations.IndexOf(image->Version.Incarnation),
            Type = image->Packed,
        };
        var owner = StorageKey.Parse(name);
        for (var at = page.Start; at < page.End; at = PageView.Next(at))
        {
            var member =
                new StorageKey(owner.Database, owner.Key, page.Type, partition.Codec.NameOf(page, at)).In(ref _name);
            var place = keyspace.Find(member, out _);
            var entry = partition.Codec.EntryOf(page, MemberCodec.HeaderOf(page, at));
            partition.Write(ref place, member, entry, new(WasPacked: areDeadlines || page.Type < KeyType.SortedSet));
        }
    }

    /// <summary>The last image before a savepoint, and the contents that its first flush has replaced.</summary>
    private readonly record struct Savepoint(nint Start, Keyspace.Flushed? Flushed);
}
