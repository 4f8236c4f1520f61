namespace KvStore.Core.Replication.Context;

/// <summary>Counts since the start of the process.</summary>
public sealed class ReplicaCounters
{
    /// <summary>Messages in which mutations were published: one for all that was written in a round.</summary>
    public long MessagesPublished { get; set; }

    /// <summary>Acknowledgements sent to other origins.</summary>
    public long Acknowledgements { get; set; }

    /// <summary>Mutations accepted here and published.</summary>
    public long Published { get; internal set; }

    /// <summary>Mutations received from other origins, repeated ones included.</summary>
    public long Received { get; internal set; }

    /// <summary>Received mutations that changed the keyspace.</summary>
    public long Applied { get; internal set; }

    /// <summary>Received mutations that lost to a newer version, or had been received before.</summary>
    public long Superseded { get; internal set; }

    /// <summary>Mutations that replaced a version which their origin had not seen: concurrent writes.</summary>
    public long Conflicts { get; internal set; }

    /// <summary>Equal versions with unequal contents: a broken invariant.</summary>
    public long Diverged { get; internal set; }

    /// <summary>Times that no clock has, found in what was read from disk and left out.</summary>
    public long ImpossibleClocks { get; internal set; }

    /// <summary>
    /// Slots whose records were found to be other than they were written: memory has changed by itself.
    /// </summary>
    public long DigestMismatches { get; internal set; }

    /// <summary>Suspect slots that a session has shown to be as they should be, or made so.</summary>
    public long SuspectSlotsRepaired { get; internal set; }

    /// <summary>
    /// Suspect slots that nothing could be taken for in a session, since the donor's were suspect too.
    /// </summary>
    public long SuspectSlotsShared { get; internal set; }

    /// <summary>
    /// Entries of suspect slots that were set back to what a peer has, or removed since they could not have been
    /// written.
    /// </summary>
    public long RottenEntries { get; internal set; }

    /// <summary>Slots passed over in sessions because the donor's were suspect.</summary>
    public long SlotsSkipped { get; internal set; }

    /// <summary>Messages of mutations dropped because too many ranges were open beyond a gap.</summary>
    public long Dropped { get; internal set; }

    /// <summary>Backfills asked of others.</summary>
    public long BackfillsRequested { get; internal set; }

    /// <summary>Backfill messages sent to others.</summary>
    public long BackfillsSent { get; internal set; }

    /// <summary>Sessions begun as the receiver.</summary>
    public long SyncSessionsStarted { get; internal set; }

    /// <summary>Sessions completed as the receiver, those that found nothing included.</summary>
    public long SyncSessionsCompleted { get; internal set; }

    /// <summary>Sessions given up: the donor went, refused or did not answer.</summary>
    public long SyncSessionsFailed { get; internal set; }

    /// <summary>Whole keyspaces received.</summary>
    public long TransfersCompleted { get; internal set; }

    /// <summary>Slots found to differ from a donor's.</summary>
    public long SlotsDiffering { get; internal set; }

    /// <summary>Chunks received in sessions.</summary>
    public long ChunksReceived { get; internal set; }

    /// <summary>Chunks sent in sessions.</summary>
    public long ChunksSent { get; internal set; }

    /// <summary>Entries received in sessions.</summary>
    public long TransferredEntries { get; internal set; }

    /// <summary>Entries that donors have listed, so that only those that were wanted had to be sent.</summary>
    public long ListedEntries { get; internal set; }

    /// <summary>Keys deleted to make room for a write.</summary>
    public long Evicted { get; internal set; }

    /// <summary>Writes that were refused because the data had reached a bound.</summary>
    public long RefusedAsFull { get; internal set; }

    /// <summary>Entries among them that changed the keyspace.</summary>
    public long RepairedEntries { get; internal set; }

    /// <summary>Entries sent in sessions.</summary>
    public long EntriesSent { get; internal set; }

    /// <summary>Tombstones removed because every registered replica had synced the deletion.</summary>
    public long Collected { get; internal set; }

    /// <summary>
    /// Entries refused outside of the numbered stream because they are older than what was collected.
    /// </summary>
    public long Refused { get; internal set; }

    /// <summary>Mutations of an origin that is gone which no registered replica holds: too late to be taken.</summary>
    public long Late { get; internal set; }

    /// <summary>
    /// New mutations older than what was collected. Collection makes them impossible; not 0 is a defect.
    /// </summary>
    public long BelowCollected { get; internal set; }

    /// <summary>Replicas that the voters have forgotten.</summary>
    public long ForgottenByVote { get; internal set; }

    /// <summary>How often this replica gave up all it had to join anew.</summary>
    public long Rebuilds { get; internal set; }

    /// <summary>Mutations accepted here that no peer had acknowledged when they were discarded.</summary>
    public long Lost { get; internal set; }

    /// <summary>Its own mutations that were beyond a boundary, and so had to be dropped.</summary>
    public long Truncated { get; internal set; }

    /// <summary>Overwrites that came to light outside of the numbered stream, and may have been conflicts.</summary>
    public long PossibleConflicts { get; internal set; }

    /// <summary>Terms that this replica has asked the voters for.</summary>
    public long Terms { get; internal set; }

    /// <summary>Those that it lost because a voter had promised a higher one.</summary>
    public long Outbid { get; internal set; }

    /// <summary>Rounds that it has committed as the leader.</summary>
    public long Rounds { get; internal set; }

    /// <summary>Entries whose expiry was found to have passed.</summary>
    public long Expired { get; internal set; }
}
