using KvStore.Core.Memory;

namespace KvStore.Core.Storage;

/// <summary>
/// Frees the members of one partition's collections in slices: those of deleted collections, and the tombstones that
/// busy collections such as queues leave behind faster than a walk over the buckets would find them.
/// </summary>
internal sealed unsafe class Reclaimer(Partition partition, Arena arena)
{
    // A set with fewer tombstones is left to the walk.
    private const int CrowdedTombstones = 64;

    private readonly Queue<nint> _dropped = new();

    // Handles, because a set may be freed while it is queued.
    private readonly Queue<int> _crowded = new();

    private long _pendingBytes;

    /// <summary>Takes over a set whose key was deleted.</summary>
    public void Drop(MemberSet* set)
    {
        // One index is enough to find the members.
        if (set->Sorted.Count > 0)
            set->Arrivals.Clear(arena);
        set->IsCrowded = false;
        AddPending(set->TotalBytes);
        _dropped.Enqueue((nint)set);
    }

    /// <summary>Notes that a member of a set was written.</summary>
    public void OnWritten(MemberSet* set)
    {
        if (set->IsCrowded || set->Tombstones.Count < CrowdedTombstones)
            return;
        set->IsCrowded = true;
        _crowded.Enqueue(set->Handle);
    }

    /// <summary>Frees up to so many members of dropped sets, and returns how many.</summary>
    public int FreeDropped(int budget)
    {
        var freed = 0;
        while (freed < budget && _dropped.TryPeek(out var next))
        {
            var set = (MemberSet*)next;
            AddPending(-set->TotalBytes);
            freed += Drain(set, ref set->Tombstones, budget - freed);
            freed += Drain(set, ref set->Sorted, budget - freed);
            freed += Drain(set, ref set->Arrivals, budget - freed);
            if (set->Count > 0)
                AddPending(set->TotalBytes);
            else
                partition.Free((MemberSet*)_dropped.Dequeue());
        }
        return freed;
    }

    /// <summary>Removes the oldest deletions of crowded sets, up to a clock, and returns how many.</summary>
    /// <param name="upToClock">Tombstones stay whose version's clock is above this.</param>
    /// <param name="budget">Decreases by one for each set and each tombstone.</param>
    public int CollectOldest(ulong upToClock, ref int budget)
    {
        var collected = 0;
        for (var sets = _crowded.Count; sets > 0 && budget > 0; sets--, budget--)
        {
            var handle = _crowded.Dequeue();
            var set = partition.SetAt(handle);
            if (set == null || !set->IsCrowded)
                continue;
            var left = set->Tombstones.Count;
            for (; left > 0 && budget > 0; left--, budget--, collected++)
            {
                var oldest = (Record*)set->Tombstones[0];
                if (oldest->Kind != EntryKind.Deleted || oldest->Clock > upToClock)
                    break;
                partition.Remove(oldest);
            }
            if (left >= CrowdedTombstones)
                _crowded.Enqueue(handle);
            else if (partition.SetAt(handle) != null)
                set->IsCrowded = false;
        }
        return collected;
    }

    /// <summary>Forgets all sets, without freeing them.</summary>
    public void Clear()
    {
        _dropped.Clear();
        _crowded.Clear();
        AddPending(-_pendingBytes);
    }

    private void AddPending(long bytes)
    {
        _pendingBytes += bytes;
        arena.PendingBytes += bytes;
    }

    private int Drain(MemberSet* set, ref CountedTree index, int budget)
    {
        var count = Math.Min(index.Count, budget);
        for (var left = count; left > 0; left--)
        {
            var member = (Record*)index[index.Count - 1];
            index.RemoveAt(index.Count - 1, arena);
            set->Tally(member, -1);
            partition.FreeDropped(member);
        }
        return count;
    }
}
