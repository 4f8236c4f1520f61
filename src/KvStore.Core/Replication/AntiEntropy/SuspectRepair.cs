using KvStore.Core.Memory;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.AntiEntropy;

// A background scrub recomputes all digests within minutes. A digest does not show which record has changed, so a slot
// that does not match becomes suspect as a whole, and a sync session begins. If the donor's slot is sound, the
// receiver:
//
// * takes the donor's bytes where the versions are equal;
// * removes or reverts an entry that the donor lacks although its vector covered it, whose version is newer than any
//   seen here, or whose key is corrupt;
// * keeps the entries that were written after the slot became suspect.
//
// A serving replica with a sound slot skips a donor's suspect slot, and does not advance its vector by that session. A
// slot that is suspect on both sides stays so until its keys are rewritten, or the node restarts from its log.
//
// The protection has limits. Corruption that the scrub has not reached can be read, copied and saved in a snapshot. A
// snapshot omits only the corrupt keys of suspect slots, and a restart forgets which slots were suspect. Equal versions
// with different bytes then resolve to the greater content hash, and are counted as diverged.

/// <summary>
/// Memory that has changed by itself. The scrub finds the slot, and not what was there: a peer has that. The entries of
/// a suspect slot are given to no replica that serves; the peer's bytes take their place where the versions are equal,
/// and where the version here is one that the peer would have to know and does not: its clock is at or below the mark
/// of its origin in the vector that the peer held before it read the slot. What the peer can't know yet, and was not
/// written after the slot had become suspect, leaves it suspect.
/// <para>
/// Where the slot is suspect on both sides each has the other's newer entries, keeps its own bytes of what both have,
/// and it stays so on both. One that does not serve yet needs what it lacks: it takes that, and the suspicion with it.
/// </para>
/// </summary>
internal sealed class SuspectRepair(ReplicaContext context, Contents contents, MutationStream stream)
{
    /// <summary>
    /// After a session that left a slot suspect the next peer is asked so much later: what was in doubt was under way,
    /// most likely, and where every peer's is suspect, more haste helps none of them.
    /// </summary>
    public const long RetryMs = 10_000;

    private Keyspace Keyspace => contents.Keyspace;

    // The slots of a snapshot's lost blocks lack entries, but those that they have are sound.
    private bool AreEntriesSound => context.Stage.Salvage?.LostPosition is not null;

    /// <summary>
    /// Takes out of <paramref name="differing"/> what the donor can't be asked for, and says what is to be repaired.
    /// </summary>
    public void Weigh(SyncSession session, SyncRange range, DigestReply reply, SlotSet differing)
    {
        bool IsCompared(int slot) => slot / Keyspace.SlotsPerPartition == reply.Partition && reply.Slots.Contains(slot);
        foreach (var slot in reply.Suspects.Where(IsCompared))
        {
            if (Keyspace.IsSuspect(slot))
            {
                context.Counters.SuspectSlotsShared++;
            }
            else if (context.Stage.IsServing && differing.Contains(slot))
            {
                differing.Remove(slot);
                context.Counters.SlotsSkipped++;
                session.Skip();
            }
        }
        // A donor that is behind a damaged snapshot cannot show what its lost blocks had.
        if (context.Stage.Salvage?.LostPosition is { } lost && !reply.Vector.CoversCollected(lost))
            return;
        foreach (var slot in Keyspace.SuspectSlots.Where(s => IsCompared(s) && !reply.Suspects.Contains(s)))
        {
            if (differing.Contains(slot))
                (range.Repair ??= new SlotRepair(reply.Vector)).Slots.Add(slot);
            else
                Trust(slot);
        }
    }

    private void Trust(int slot)
    {
        Keyspace.Trust(slot);
        context.Counters.SuspectSlotsRepaired++;
    }

    /// <summary>Takes in an entry of a session, where slots of either side are suspect.</summary>
    public bool Merge(SyncSession session, SyncRange range, TransferChunk chunk, in EntryRecord record)
    {
        var slot = Slot.Of(record.Key);
        if (chunk.Suspects.Contains(slot))
        {
            range.Repair?.InDoubt.Add(slot);
            // The donor suspects this slot, so for an equal version the local bytes are kept.
            if (context.Stage.IsComplete && Keyspace.TryGet(record.Key, out var mine) && mine.Version == record.Version)
                return false;
            if (Keyspace.IsSuspect(slot))
                return stream.Merge(record);
            if (context.Stage.IsServing)
            {
                // It has become suspect since the digests were read.
                session.Skip();
                return false;
            }
            Keyspace.Suspect(slot);
            return stream.Merge(record);
        }
        if (range.Repair is not { } repair || !repair.Slots.Contains(slot))
        {
            var rotten = context.Counters.RottenEntries;
            return stream.Merge(record) || context.Counters.RottenEntries > rotten;
        }
        repair.Shown.Add(KeyHash(record.Key));
        return Restore(repair, slot, chunk.Vector, record);
    }

    /// <summary>Restores an entry of a suspect slot from an intact copy. True if the keyspace changed.</summary>
    private bool Restore(SlotRepair repair, int slot, VersionVector theirs, in EntryRecord record)
    {
        if (!Keyspace.TryGet(record.Key, out var mine))
            return RestoreAbsent(repair, slot, theirs, record);
        if (mine.Version > record.Version)
        {
            if (AreEntriesSound)
                return false;
            if (!IsRefuted(repair, mine))
            {
                if (!Keyspace.IsNewerThanSuspicion(slot, mine.Version))
                    repair.InDoubt.Add(slot);
                return false;
            }
            Keyspace.Restore(record.Key, record.Entry);
            context.Counters.RottenEntries++;
            // What had rotted may have covered the key's members when they came: the next session brings them.
            if (!StorageKey.NamesMember(record.Key))
                repair.InDoubt.Add(slot);
            return true;
        }
        var rotten = context.Counters.RottenEntries;
        return stream.Merge(record) || context.Counters.RottenEntries > rotten;
    }

    /// <summary>
    /// The key may be absent because its record has rotted beyond recognition, so that it is no sign of a deletion
    /// which was collected. A donor that held all that was collected shows the newest of what is at or below the
    /// watermark: no deleted value is among it.
    /// </summary>
    private bool RestoreAbsent(SlotRepair repair, int slot, VersionVector theirs, in EntryRecord record)
    {
        // An expired entry may stand for a renewed value that the donor has yet to fetch.
        var mayBeLost = record.Kind == RecordKind.Value || (record.Kind == RecordKind.Expired && AreEntriesSound);
        if (!contents.IsCollected(record) || !mayBeLost)
            return stream.Merge(record);
        if (theirs.CoversCollected(context.Watermark.Collected))
            return contents.Apply(record, out _);
        context.Counters.Refused++;
        repair.InDoubt.Add(slot);
        return false;
    }

    /// <summary>
    /// Whether a version can't be: nothing so new was ever here, or the donor would have to know it, and shows
    /// something older.
    /// </summary>
    private bool IsRefuted(SlotRepair repair, in EntryView entry) =>
        Keyspace.IsImpossible(entry.Version) || entry.WrittenClock <= repair.Held[entry.Version.Incarnation].Clock;

    /// <summary>
    /// The donor has shown all that it has in the slots: what it has not shown may have to go, and what is in no doubt
    /// is sound.
    /// </summary>
    public void Complete(SyncRange range, ulong collectedClock)
    {
        if (range.Repair is not { } repair)
            return;
        var judge = new Judge(this, repair, collectedClock);
        context.Counters.RottenEntries += Keyspace.Sift(range.Last, repair.Slots, ref judge);
        for (var slot = range.Last * Keyspace.SlotsPerPartition; slot < (range.Last + 1) * Keyspace.SlotsPerPartition; slot++)
        {
            if (repair.Slots.Contains(slot) && !repair.InDoubt.Contains(slot))
                Trust(slot);
        }
    }

    /// <summary>Lets stay what the donor has shown, or could not.</summary>
    private readonly struct Judge(SuspectRepair owner, SlotRepair repair, ulong collectedClock) : IEntryJudge
    {
        public bool MayStay(ReadOnlySpan<byte> key, in EntryView entry)
        {
            if (owner.AreEntriesSound || repair.Shown.Contains(owner.KeyHash(key)))
                return true;
            // The donor has collected the deletion. It is not for this replica to forget it before it may, and it does
            // no harm.
            if (entry.Kind != EntryKind.Value && entry.WrittenClock <= collectedClock)
                return true;
            if (owner.IsRefuted(repair, entry))
                return false;
            var slot = Slot.Of(key);
            if (!owner.Keyspace.IsNewerThanSuspicion(slot, entry.Version))
                repair.InDoubt.Add(slot);
            return true;
        }
    }

    private ulong KeyHash(ReadOnlySpan<byte> key) => ByteHash.Of(key, context.HashSeed);
}
