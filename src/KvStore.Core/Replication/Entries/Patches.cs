using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Documents;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Entries;

// A JSON document is one entry, so it merges as a whole. An update of one above 4 KiB is delta-encoded: its mutation is
// a Patch, which names its base by version and replaces ranges of its bytes. Only the log and the mutation streams have
// patches. Snapshots, sync sessions, backups, slot moves, digests and the change feed see whole entries.
//
// DocumentWrites writes the whole document instead:
//
// * outside a round, if peers may evict the base, because the cluster has a memory limit and an eviction policy;
// * on a node that is not the leader, because several writers would keep overwriting each other's bases;
// * if the patch exceeds half of the document, or the slot is suspect (SuspectRepair);
// * if the same transaction or round has written the document whole, or has used up its budget for patches.
//
// Three invariants make a missing base harmless:
//
// 1. A message is applied only if each of its patches finds its base or loses to a newer entry. Otherwise it is treated
//    as lost, so it counts for no acknowledgement, vote or watermark. A backfill closes the gap if the base was only
//    late. If the base was overwritten, deleted, expired or is suspect, the replica asks the origin for the document
//    (DocumentFetches). Failing that, or for a committed entry, a sync session brings it.
// 2. A replica stores an undecided entry of consensus only with its bases (PatchBases), because no replica has the
//    result before the commit. It fetches an absent base from the entry's sender. It copies and logs one that the
//    keyspace is about to lose, and a commit that needs such a copy logs the whole result.
// 3. A replay finds the bases that the process found. A replica logs its own patches before it takes any other input,
//    and a snapshot has the kept copies. A snapshot also repeats a document that was patched after the snapshot wrote
//    it, because the key's own entry, which it reads later, may hide the version that it has written.
//
// An update avoids a pass over the document at each stage:
//
// * A path is found through JsonOutline, which summarizes each KiB and follows patches.
// * Children that a command does not name stay unparsed, and JsonSource prints only what is new.
// * The page is patched in place. If a length changes, the bytes after it move.
// * The before-image for a rollback is the inverse patch.
// * The digest and the checksum wait until they are read. Meanwhile a parity byte detects corruption.
//
// Outlines and deferred digests are kept for at most 128 MiB of documents (DocumentStore). PatchedDocuments explains
// how a patched document leaves memory.

/// <summary>Applies records of kind <see cref="RecordKind.Patch"/>.</summary>
internal sealed class Patches(Outbox log, Contents contents)
{
    /// <summary>Counts the patches that were neither applied nor superseded.</summary>
    public long Failures { get; private set; }

    /// <summary>The keys that were patched since the running snapshot began; null without one.</summary>
    public HashSet<byte[]>? SinceSnapshot { get; private set; }

    public void TrackSnapshot(bool isRunning) => SinceSnapshot = isRunning ? new(BytesComparer.Instance) : null;

    /// <summary>
    /// False, without any change, if a message lacks a base. Otherwise this applies and logs whole documents for the
    /// patches whose bases are only kept aside.
    /// </summary>
    public bool TryPrepare(Mutations message, PatchChain[] chains)
    {
        var bases = contents.Renewals.Bases;
        var lacking = Array.FindAll(chains, LacksBase);
        foreach (var chain in lacking)
        {
            if (!bases.TryGet(message, chain, out var kept) || !chain.AppliesTo(kept.Version, kept.Value.Length))
                return false;
        }
        foreach (var chain in lacking)
        {
            bases.TryGet(message, chain, out var kept);
            var whole = chain.ResultOf(kept);
            Note(chain.Name);
            if (contents.Apply(whole, out var previous))
                contents.Conflicts.NoteApplied(whole, previous);
            log.Persist(EntriesItem.Of(whole));
        }
        return true;
    }

    /// <inheritdoc cref="Contents.Apply"/>
    public bool Apply(in EntryRecord record, out VersionStamp previous)
    {
        previous = contents.Keyspace.Documents.VersionOf(record.Key);
        if (previous >= record.Version)
            return false;
        contents.Patched.OnPatching(record.Key);
        if (PatchChain.PatchOf(record) is { } patch && TryApply(record.Key, record.Version, record.ExpiresAtMs, patch))
            return true;
        Failures++;
        return false;
    }

    /// <inheritdoc cref="DocumentStore.TryPatch"/>
    public bool TryApply(ReadOnlySpan<byte> name, VersionStamp version, long expiresAtMs, Patch patch)
    {
        Note(name);
        return contents.Keyspace.Documents.TryPatch(name, version, expiresAtMs, patch);
    }

    // This reads a cold base, and reuses the buffers of the earlier ones.
    private bool LacksBase(PatchChain chain)
    {
        contents.Keyspace.Cold.BeginTurn();
        return !chain.AppliesTo(contents.Keyspace);
    }

    private void Note(ReadOnlySpan<byte> name) => SinceSnapshot?.Add(StorageKey.Parse(name).Owner.ToArray());
}
