using KvStore.Core.Storage.Pages;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage.Sets;

/// <summary>Removes the members that a write to their key, or a flush, covers.</summary>
internal static unsafe class MemberDrops
{
    /// <summary>
    /// Removes a key's members and its expiry entry up to a version, and returns the newest member's; None if there
    /// were none. The place has no key afterwards if nothing is left.
    /// </summary>
    public static VersionStamp DropUpTo(
        this Partition partition, ref EntryPlace key, VersionStamp upTo, IUndoLog? undoLog)
    {
        if (key.Expiry is { Exists: true } expiry && expiry.Version(partition.Codec) <= upTo)
        {
            undoLog?.OnWriting(partition, partition.NameOf(expiry), expiry, EntryKind.Deleted);
            partition.Remove(ref expiry);
            key = expiry.Own;
        }
        if (key.Key != null && Record.HasPackedDeadlines(key.Key))
            return DropWithDeadlines(partition, ref key, upTo, undoLog);
        var newest = VersionStamp.None;
        for (var set = partition.MembersOf(key.Key).First; set.Exists;)
        {
            var next = set.Next;
            var dropped = set.Sums.Newest;
            if (dropped <= upTo)
                partition.DropWhole(ref key, set.Large, undoLog);
            else
                dropped = DropEach(partition, ref key, key.FirstIn(set), upTo);
            newest = dropped > newest ? dropped : newest;
            set = next;
        }
        return newest;
    }

    /// <summary>Removes a large set of a key, or its packed members for null. A large one is freed later.</summary>
    public static void DropWhole(this Partition partition, ref EntryPlace key, LargeSet* set, IUndoLog? undoLog)
    {
        if ((set == null ? Record.Packed(key.Key)->Type : set->Type) == KeyType.Json)
            partition.Documents.OnLosing(partition, key.FirstOf(set == null ? null : set->Names.First));
        partition.TallyKey(key.Key, -1);
        if (set == null)
        {
            undoLog?.OnUnpacking(key.Key, Record.Members(key.Key));
            for (var packed = partition.MembersOf(key.Key).First; packed.Exists; packed = packed.Next)
            {
                partition.Counts.AddMembers(packed.Sums.Tally, arePaged: false, -1);
                partition.Digests.Add(key.Slot, key.Hash, -partition.DigestOf(key.FirstIn(packed)));
            }
            key.Key = partition.Keys.Reshape(key.Key, key.Hash, key.Key->Form & ~RecordForm.Packed);
        }
        else
        {
            TallyWhole(partition, key, MemberStore.Unlink(set), -1);
            set->Key = null;
            if (undoLog is null || !undoLog.TryKeep(key.Key, set))
                partition.Large.Drop(set);
        }
        partition.TallyKey(key.Key, +1);
        partition.Shrink(ref key);
    }

    /// <summary>Gives a set that an undo log has kept back to its key.</summary>
    public static void Reattach(this Partition partition, EntryPlace key, ReadOnlySpan<byte> name, LargeSet* set)
    {
        if (key.Key != null && key.Key->IsPacked)
            partition.Members.Unpack(ref key, undoLog: null);
        partition.AddHead(ref key, name);
        partition.TallyKey(key.Key, -1);
        MemberStore.Link(key.Key, set);
        partition.TallyKey(key.Key, +1);
        Record.Head(key.Key)->LapsedAreFinal = false;
        TallyWhole(partition, key, set, +1);
    }

    /// <summary>The sum of the terms of a page's members, from a place on.</summary>
    public static UInt128 DigestOf(this Partition partition, EntryPlace member)
    {
        var (sum, mark) = (UInt128.Zero, partition.Codec.Scratch.Mark);
        for (; member.IsInPage; member.Skip(), partition.Codec.Scratch.Release(mark))
            sum += ContentHash.DigestTerm(partition.NameOf(member), member.Read(partition.Codec));
        return sum;
    }

    /// <summary>Adds a large set to the counts and digests, or takes it out.</summary>
    public static void TallyWhole(this Partition partition, EntryPlace key, LargeSet* set, int by)
    {
        partition.Counts.AddMembers(set->Sums.Tally, arePaged: true, by);
        partition.Digests.Add(key.Slot, key.Hash, (UInt128)by * set->Digest);
    }

    // Both pages of the record go at once, so that an undo log gets them together.
    private static VersionStamp DropWithDeadlines(
        Partition partition, ref EntryPlace key, VersionStamp upTo, IUndoLog? undoLog)
    {
        var newest = partition.MembersOf(key.Key).NewestVersion();
        if (newest <= upTo)
        {
            partition.DropWhole(ref key, null, undoLog);
            return newest;
        }
        var deadline = DropEach(partition, ref key, key.FirstDeadline, upTo);
        var field = DropEach(partition, ref key, key.FirstOf(null), upTo);
        return deadline > field ? deadline : field;
    }

    private static VersionStamp DropEach(Partition partition, ref EntryPlace key, EntryPlace first, VersionStamp upTo)
    {
        var newest = VersionStamp.None;
        if (first.Set != null && first.Set->FirstClock > upTo.Clock)
            return newest;
        var page = first.Page;
        do
        {
            var member = page == null ? first : key.FirstOf(page);
            page = page == null ? null : PageTree.Neighbour(page);
            while (member.IsInPage)
            {
                var version = member.Version(partition.Codec);
                if (version > upTo)
                {
                    member.Skip();
                    continue;
                }
                newest = version > newest ? version : newest;
                partition.Members.Take(ref member);
            }
            partition.Members.Tidy(ref member, mayMerge: false);
            key = member.Own;
        }
        while (page != null);
        return newest;
    }
}
