using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// Compares the keys of a round at level linearizable with this replica's keyspace: which are decided, which were
/// written, and which have to be written again. In a round the members of a command stand behind the key of their
/// collection, whose promise keeps its deletion from coming between what the command reads and what it
/// writes.
/// </summary>
internal sealed class BallotKeys(ReplicaContext context, QuorumEntries entries, ClientWrites writes)
{
    /// <inheritdoc cref="ClientWrites.IsUnderBallot"/>
    public bool IsExecuting
    {
        get => writes.IsUnderBallot;
        set => writes.IsUnderBallot = value;
    }

    /// <summary>Whether every later write builds on what this replica holds of the key at a place.</summary>
    public bool IsDecided(QuorumRound round, int at)
    {
        var key = round.Keys[at];
        return round.IsDecided(at, entries.VersionOf(isFlush: key is null, key))
            && (key is null || !entries.HasExpired(key, context.NowMs));
    }

    /// <summary>Whether this replica has written a key since the ballot began: its versions grow.</summary>
    public bool IsWritten(QuorumRound round, byte[] key) =>
        round.AsksForPromise
        && entries.VersionOf(isFlush: false, key) is var version
        && version.Incarnation == context.Identity.Incarnation
        && version.Clock > round.Ballot.Clock;

    /// <summary>
    /// Whether the voters may hold members of a key that is no collection here. A voter sends one member at most beside
    /// those that it is asked for, and that may be one which this replica knows to be deleted.
    /// </summary>
    public bool MayLackMembers(QuorumRound round, byte[] key) =>
        round.Collections.Contains(key) && !entries.IsCollection(key) && !IsWritten(round, key);

    /// <summary>Notes the collections of which a voter has sent a member.</summary>
    public static void NoteCollections(QuorumRound round, QuorumReport report)
    {
        var rest = report.Records.Span;
        for (var i = 0; i < report.Count; i++)
        {
            var record = EntryRecord.Read(ref rest, IncarnationId.None);
            if (record.Kind == RecordKind.Value && StorageKey.Parse(record.Key) is { IsMember: true, IsExpiry: false })
                round.Collections.Add(QuorumEntries.OwnerOf(record.Key));
        }
    }

    /// <summary>
    /// Writes again what commands have only read under a ballot, unless it is certain that no other write is under way:
    /// that one would come before what was read, and after its answer.
    /// </summary>
    public void Confirm(QuorumRound round, int first, int count)
    {
        var keyAt = first;
        for (var i = first; i < first + count; i++)
        {
            var key = round.Keys[i]!;
            if (!StorageKey.NamesMember(key))
                keyAt = i;
            // Among the keys may be those of commands that were refused before they were admitted.
            if (IsWritten(round, key) || !round.IsPromised(keyAt) || !round.IsPromised(i))
                continue;
            // A write under way may flush the key, or delete the collection of the member.
            var isDecided = IsDecided(round, 0) && IsDecided(round, keyAt) && IsDecided(round, i);
            if (isDecided || (i == keyAt && MayHaveMembers(round, i)))
                continue;
            writes.Confirm(key);
            context.Counters.Confirmed++;
        }
    }

    /// <summary>
    /// Writes a tombstone for each absent key of a command that deletes them. The voters were not asked about the
    /// members of a collection that was there: the deletion of the last one may be on a minority alone.
    /// </summary>
    public void ConfirmAbsence(QuorumRound round, int first, int count)
    {
        for (var i = first; i < first + count; i++)
        {
            if (round.Keys[i] is { } key && !entries.IsString(key) && !entries.IsCollection(key))
                writes.Confirm(key);
        }
    }

    /// <summary>The keys that other coordinators may have at once when a ballot ends.</summary>
    public static IEnumerable<byte[]> Unwritten(QuorumRound round)
    {
        // A collection stays promised until a voter holds its members: the next deletion is then stamped above them.
        var members = round.Executed.Where(static key => StorageKey.NamesMember(key)).ToList();
        round.Executed.UnionWith(members.Select(static member => QuorumEntries.OwnerOf(member)));
        return round.Keys.OfType<byte[]>().Where(key => !round.Executed.Contains(key));
    }

    // A new version of the key would take them along. A command on members has said nothing of the others.
    private bool MayHaveMembers(QuorumRound round, int at)
    {
        var key = round.Keys[at]!;
        var isForMembers = at + 1 < round.Count && StorageKey.NamesMember(round.Keys[at + 1]);
        return round.Collections.Contains(key) || entries.IsCollection(key) || (isForMembers && !entries.IsString(key));
    }
}
