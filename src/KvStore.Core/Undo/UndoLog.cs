using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Undo;

/// <summary>
/// Undoes this replica's own writes from before-images, with their versions, digests and order of arrival. Nothing else
/// may write, collect or scrub between <see cref="Begin"/> and its end. Observers are not told of the undoing.
/// </summary>
/// <remarks>
/// An entry is copied when it is first overwritten, so the log is bounded by what the keyspace had and by the names
/// that were added. A deleted collection and a flushed keyspace are not copied: they are freed only at the commit.
/// </remarks>
internal sealed unsafe class UndoLog(Keyspace keyspace) : IUndoLog
{
    private BeforeImage* _last;
    private Keyspace.Flushed? _flushed;

    // A later version was written since Begin.
    private VersionStamp _newestBefore;

    public void Begin()
    {
        _newestBefore = keyspace.Newest;
        keyspace.UndoLog = this;
    }

    /// <summary>Keeps the writes.</summary>
    public void Commit()
    {
        keyspace.UndoLog = null;
        if (_flushed is not null)
        {
            _flushed.Arena.Dispose();
            _flushed = null;
            _last = null;
        }
        for (; _last != null; RemoveLast())
        {
            if (_last->Dropped != null)
                Reclaim(_last->Dropped);
        }
    }

    /// <summary>Undoes the writes.</summary>
    /// <param name="nowMs">Unix milliseconds.</param>
    public void RollBack(long nowMs)
    {
        keyspace.UndoLog = null;
        if (_flushed is not null)
            keyspace.PutBack(_flushed);
        _flushed = null;
        var owners = new HashSet<byte[]>(BytesComparer.Instance);
        var buffer = Array.Empty<byte>();
        for (; _last != null; RemoveLast())
        {
            if (_last->Dropped != null)
            {
                PartitionOf(Record.Key(_last->Dropped->Key)).Reattach(_last->Dropped);
                continue;
            }
            Restore(_last);
            var name = StorageKey.Parse(BeforeImage.Key(_last));
            if (!name.IsMember)
                continue;
            owners.GetAlternateLookup<ReadOnlySpan<byte>>().Add(name.Owner.In(ref buffer));
            if (_last->NewestOfSet != VersionStamp.None && SetOf(BeforeImage.Key(_last)) is var set && set != null)
                (set->Newest, set->NewestValueClock) = (_last->NewestOfSet, _last->NewestValueClockOfSet);
        }
        foreach (var owner in owners)
            Derive(owner, nowMs);
    }

    void IUndoLog.OnWriting(ReadOnlySpan<byte> key, Record* record)
    {
        var entry = record == null || record->IsBare ? default : Record.View(record, keyspace.Incarnations);
        if (entry.Version > _newestBefore)
            return;
        Add(key, entry);
        if (record != null && record->Form == RecordForm.Member)
            _last->Sequence = Record.Sequence(record);
        if (StorageKey.NamesMember(key) && SetOf(key) is var set && set != null)
            (_last->NewestOfSet, _last->NewestValueClockOfSet) = (set->Newest, set->NewestValueClock);
    }

    bool IUndoLog.HasImagesOf(MemberSet* set)
    {
        if (set->Live > 0 && set->Bounds.OldestClock <= _newestBefore.Clock)
            return false;
        for (var walk = MemberWalk.FromLast(set->Tombstones); walk.MoveNext();)
        {
            if (walk.Current->Clock <= _newestBefore.Clock)
                return false;
        }
        return true;
    }

    void IUndoLog.OnDropped(MemberSet* set)
    {
        Add([], default);
        _last->Dropped = set;
    }

    void IUndoLog.OnFlushed(Keyspace.Flushed contents)
    {
        _flushed = contents;
        // Putting these contents back discards all later writes, which therefore need no images.
        keyspace.UndoLog = null;
    }

    private Partition PartitionOf(ReadOnlySpan<byte> key) => keyspace.PartitionOf(Slot.Of(key));

    // Null if the member's key has no set of its type.
    private MemberSet* SetOf(ReadOnlySpan<byte> member)
    {
        var partition = PartitionOf(member);
        return partition.MembersOf(partition.FindOwner(member)).OfType(StorageKey.Parse(member).Collection);
    }

    private void Add(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var image = BeforeImage.Allocate(keyspace.Arena, key, entry);
        image->Previous = _last;
        _last = image;
    }

    private void RemoveLast()
    {
        var image = _last;
        _last = image->Previous;
        keyspace.Arena.Free((byte*)image, image->Size);
    }

    private void Reclaim(MemberSet* set)
    {
        var (reclaimer, count) = (PartitionOf(Record.Key(set->Key)).Reclaimer, set->Count);
        reclaimer.Drop(set);
        if (count <= Partition.MembersPerStep)
            reclaimer.FreeDropped(count);
    }

    private void Restore(BeforeImage* image)
    {
        var key = BeforeImage.Key(image);
        var (partition, hash, slot) = (PartitionOf(key), keyspace.HashOf(key), Slot.Of(key));
        var record = partition.Find(key, hash);
        if (image->Version == VersionStamp.None)
        {
            if (record != null)
                partition.Remove(record);
            return;
        }
        // An expiry entry is removed by a write, and so is a member of a set that was not kept.
        var entry = BeforeImage.Entry(image);
        record = record == null
            ? partition.Insert(key, hash, slot, entry)
            : partition.Replace(record, hash, slot, entry);
        if (record->Form == RecordForm.Member && Record.Sequence(record) != image->Sequence)
            partition.SetSequence(record, image->Sequence);
    }

    // What a key derives from its members and its expiry entry still reflects the writes that were undone.
    private void Derive(byte[] name, long nowMs)
    {
        var partition = PartitionOf(name);
        var key = partition.FindAny(name, keyspace.HashOf(name));
        if (key != null)
            partition.Review(key, nowMs);
    }
}
