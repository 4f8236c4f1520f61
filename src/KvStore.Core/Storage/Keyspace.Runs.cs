using System.Collections;
using KvStore.Core.Storage.Runs;
using KvStore.Core.Storage.Sets;
using KvStore.Core.Versioning;

namespace KvStore.Core.Storage;

/// <content>Merges many members of one collection at once.</content>
public sealed unsafe partial class Keyspace
{
    /// <summary>
    /// A run scatters over pages in the order of hashes, and a savepoint copies the whole set. Both pay only if the
    /// set is at most this many times larger.
    /// </summary>
    private const int MaxSetToRunRatio = 32;

    /// <summary>For each member of a run, a savepoint copies no more than this.</summary>
    private const int MaxCopiedBytes = 2_048;

    /// <summary>Applies the members of a run that need no special care.</summary>
    /// <param name="run">The members.</param>
    /// <param name="known">An entry above this version is left alone, because replacing it is a conflict.</param>
    /// <param name="replaced">The newest version that the applied members have replaced.</param>
    /// <returns>The indexes of the other members, for which the caller must use <see cref="Apply"/>.</returns>
    internal BitArray ApplyByPage(in MemberRun run, VersionStamp known, out VersionStamp replaced)
    {
        var version = run.Shared.Version;
        var partition = Locate(run.Prefix, out var place);
        replaced = place.OwnVersion(_codec);
        if (IsFlushed(run.Prefix, version) || version <= replaced)
            return new(run.Count, defaultValue: false);
        if (replaced > known || !TryPrepare(partition, ref place, run))
            return new(run.Count, defaultValue: true);

        var skipped = new BitArray(run.Count);
        partition.TallyKey(place.Key, -1);
        var old = partition.MembersOf(place.Key).First.Large;
        if (old != null)
            partition.TallyWhole(place, old, -1);
        var set = Changes.Stage == WriteStage.Decided ? partition.Large.Drafted.Take(version, old) : null;
        if (set == null)
        {
            set = old != null ? old : partition.Large.Add(place.Type);
            var newest = Merge(partition, set, run, known, skipped);
            replaced = newest > replaced ? newest : replaced;
        }
        else if (old != null)
        {
            partition.Large.Drop(MemberStore.Unlink(old));
        }
        if (set != old)
            MemberStore.Link(place.Key, set);
        set->LastRunClock = version.Clock;
        partition.TallyWhole(place, set, +1);
        partition.TallyKey(place.Key, +1);

        partition.NoteWrite(place.Hash, run.Shared);
        Uses.Touch(place.Key, place.Hash);
        _newest = version > _newest ? version : _newest;
        for (var member = run.Read(); Changes.HasListeners && member.MoveNext();)
        {
            if (!skipped[member.Index])
                Changes.ReportWritten(member.Key, member.Entry, isVisible: true);
        }
        return skipped;
    }

    // Leaves the key with a head and at most one set. False if the members should be written one by one.
    private bool TryPrepare(Partition partition, ref EntryPlace place, in MemberRun run)
    {
        if (place.Key != null && place.Key->IsPacked && run.Shared.Kind == EntryKind.Value)
            partition.Members.Unpack(ref place, UndoLog);
        var set = partition.MembersOf(place.Key).First;
        if (set.Exists && (set.Large == null || set.IsRetired || set.Type != place.Type || set.Next.Exists))
            return false;
        // A copy of the set, which a draft may keep, would miss the next positions of its cold values.
        if (set.Exists && set.Sums.Tally.ColdBytes > 0)
            return false;
        var count = set.Exists ? set.Count : 0;
        if (count / MaxSetToRunRatio > run.Count && (UndoLog is not null || !MemberRun.SharesNames(place.Type)))
            return false;
        if (UndoLog is not null && set.Exists && set.Large->Bytes / run.Count > MaxCopiedBytes)
            return false;

        // A collection that is replaced or copied again and again must be freed faster than it is written.
        partition.Large.FreeDropped((int)Math.Min(4L * (run.Count + (UndoLog is null ? 0L : count)), int.MaxValue));
        UndoLog?.OnMerging(partition, StorageKey.Parse(run.Prefix).Owner.ToArray(), set.Large);
        partition.AddHead(ref place, run.Prefix);
        return true;
    }

    private VersionStamp Merge(
        Partition partition, LargeSet* set, in MemberRun run, VersionStamp known, BitArray skipped)
    {
        var before = set->Digest;
        var replaced = new RangeEraser(partition, set, run).TryErase(known)
            ?? new RunMerger(partition, set, run, known, skipped).Merge(_seed);
        if (Changes.Stage == WriteStage.Drafted && !skipped.HasAnySet())
            partition.Large.Drafted.Note(run.Shared.Version, before, set->Digest);
        return replaced;
    }
}
