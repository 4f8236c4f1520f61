namespace KvStore.Core.Replication.Messages;

// Comments elsewhere describe the newest protocol, but a build speaks every version from the oldest on. Code that must
// act differently under an older one asks for a capability by its name, and only this file knows the version.

/// <summary>Something that a cluster can do from one <see cref="ProtocolVersion"/> on.</summary>
/// <param name="Since">That version.</param>
public readonly record struct Capability(byte Since)
{
    /// <summary>The voters forget an absent replica. Before, only an operator does.</summary>
    public static Capability AutomaticForgetting => new(ProtocolVersion.AutomaticForgetting);

    /// <summary>An import may delete keys.</summary>
    public static Capability ImportedDeletions => new(ProtocolVersion.AutomaticForgetting);

    /// <summary>
    /// A commit forgets a replica, which keeps its vote. Before, any voter acts on the votes, and one that falls silent
    /// after voting is not voted against until the outcome is known (UnsettledVotes).
    /// </summary>
    public static Capability ForgettingByConsensus => new(ProtocolVersion.LastingFaults);

    /// <summary>Replicas report their health and rank. Before, a node that reaches no leader leads itself.</summary>
    public static Capability ReachReports => new(ProtocolVersion.LastingFaults);

    /// <summary>
    /// Members run the store's downing rule. Older ones run Akka's resolver, so a broken link downs its higher end, or
    /// they would down everyone. A link that flaps can still cause that.
    /// </summary>
    public static Capability DowningRule => new(ProtocolVersion.LastingFaults);

    /// <summary>A message may have any size. Before, MutationParts cuts large mutations between records.</summary>
    public static Capability LargeMessages => new(ProtocolVersion.LastingFaults);

    /// <summary>A value may exceed the size of one frame.</summary>
    public static Capability LongValues => new(ProtocolVersion.LastingFaults);

    /// <summary>A replica can ask whether a peer has received all its earlier messages.</summary>
    public static Capability Markers => new(ProtocolVersion.LastingFaults);

    /// <summary>A backfill does not wait long for a donor that answers slowly.</summary>
    public static Capability HedgedBackfills => new(ProtocolVersion.LastingFaults);

    /// <summary>Many members of a collection are written as one record.</summary>
    public static Capability Runs => new(ProtocolVersion.LastingFaults);

    /// <summary>
    /// A change of a JSON document is sent as a patch, and a peer without its base fetches the document.
    /// </summary>
    public static Capability Patches => new(ProtocolVersion.LastingFaults);

    /// <summary>A replica asks its peers for a cold value that it cannot read.</summary>
    public static Capability ValueRequests => new(ProtocolVersion.LastingFaults);

    /// <summary>A renewal under consensus does not write its value again.</summary>
    public static Capability RenewalsWithoutValues => new(ProtocolVersion.LastingFaults);

    /// <summary>A change of users or functions waits until a majority has synced it.</summary>
    public static Capability SyncedDefinitions => new(ProtocolVersion.LastingFaults);

    /// <summary>Definitions may include search indexes.</summary>
    public static Capability Indexes => new(ProtocolVersion.LastingFaults);

    /// <summary>Nodes share the scripts that they keep.</summary>
    public static Capability SharedScripts => new(ProtocolVersion.LastingFaults);

    /// <summary>The log stores a step of the clock that is held back.</summary>
    public static Capability LoggedClockSteps => new(ProtocolVersion.LastingFaults);

    /// <summary>
    /// The log stores the writes of a forgotten replica until they are merged. Before, they are set aside.
    /// </summary>
    public static Capability LoggedReturns => new(ProtocolVersion.LastingFaults);

    /// <summary>Replicas with diverged histories separate. Before, that is only reported.</summary>
    public static Capability ForkNotices => new(ProtocolVersion.LastingFaults);

    /// <summary>Several transactions may be forwarded in one request.</summary>
    public static Capability SharedRequests => new(ProtocolVersion.LastingFaults);

    /// <summary>A forwarded script returns its calls for the caller's MONITOR.</summary>
    public static Capability MonitoredCalls => new(ProtocolVersion.LastingFaults);

    /// <summary>A callee asks its caller for an answer. Before, it gets one only with the next tick.</summary>
    public static Capability LinkProbes => new(ProtocolVersion.LastingFaults);

    /// <summary>
    /// Reach reports judge a peer, also while it catches up. Before, only outages, losses and disks make it lag.
    /// </summary>
    public static Capability HealthVerdicts => new(ProtocolVersion.PeerHealth);

    /// <summary>Replicas compare the terms of their commits.</summary>
    public static Capability TermHistories => new(ProtocolVersion.PeerHealth);

    /// <summary>A replica with a diverged history keeps its data for an operator. Older builds discard it.</summary>
    public static Capability Disputes => new(ProtocolVersion.PeerHealth);

    /// <summary>The registry stores the least number of voters.</summary>
    public static Capability VoterFloor => new(ProtocolVersion.PeerHealth);

    /// <summary>A running node can be removed.</summary>
    public static Capability NodeRemoval => new(ProtocolVersion.PeerHealth);

    /// <summary>A follower serves linearizable reads.</summary>
    public static Capability FollowerReads => new(ProtocolVersion.PeerHealth);

    /// <summary>Commits count towards the window of unacknowledged mutations.</summary>
    public static Capability CommitWindow => new(ProtocolVersion.PeerHealth);

    /// <summary>A large entry of consensus is fetched in one message.</summary>
    public static Capability WholeEntries => new(ProtocolVersion.PeerHealth);

    /// <summary>
    /// An entry of consensus carries definitions. Before, only the leader that drafted a change applies it.
    /// </summary>
    public static Capability DefinitionsInConsensus => new(ProtocolVersion.PeerHealth);

    /// <summary>Search indexes are stored and sent apart from the other definitions.</summary>
    public static Capability SplitDefinitions => new(ProtocolVersion.PeerHealth);

    /// <summary>
    /// Search hits are fetched in parts. Before, each group sends all at once, and every cursor keeps its rows.
    /// </summary>
    public static Capability SearchFetches => new(ProtocolVersion.PeerHealth);

    /// <summary>An index's figures include the vectors that are not in its graph yet.</summary>
    public static Capability UnlinkedVectors => new(ProtocolVersion.PeerHealth);

    /// <summary>The log marks the time of its items, for the history.</summary>
    public static Capability TimeMarkers => new(ProtocolVersion.PeerHealth);

    /// <summary>Snapshots store the notes of renewed deadlines.</summary>
    public static Capability LoggedRenewals => new(ProtocolVersion.PeerHealth);

    /// <summary>A slot move slows the writers that outrun it.</summary>
    public static Capability MoveHolds => new(ProtocolVersion.PeerHealth);

    /// <summary>A slot move sends a large collection's deadline after its members.</summary>
    public static Capability DeferredDeadlines => new(ProtocolVersion.PeerHealth);

    /// <summary>A consumer of a stream stores when it was last active.</summary>
    public static Capability ConsumerActiveTimes => new(ProtocolVersion.PeerHealth);

    /// <summary>Links use frames of their own instead of Akka.Remote's envelopes.</summary>
    public static Capability DirectFrames => new(ProtocolVersion.OneRedis);

    /// <summary>Followers report the load of their clients, so that the leader can move to it.</summary>
    public static Capability ClientLoads => new(ProtocolVersion.OneRedis);

    /// <summary>
    /// A forwarded write returns its versions. Before, a writer with NOLOOP gets needless invalidations.
    /// </summary>
    public static Capability WrittenVersions => new(ProtocolVersion.OneRedis);

    /// <summary>An import writes the members of a key in runs.</summary>
    public static Capability MemberImports => new(ProtocolVersion.OneRedis);

    /// <summary>There may be more than 16 databases.</summary>
    public static Capability ManyDatabases => new(ProtocolVersion.OneRedis);

    /// <summary>ACL rules may name databases and first arguments.</summary>
    public static Capability DatabaseRules => new(ProtocolVersion.OneRedis);

    /// <summary>A Bloom filter may have Redis's layout.</summary>
    public static Capability RedisBloomLayout => new(ProtocolVersion.OneRedis);

    /// <summary>Large mutations use direct frames instead of Akka.Remote's envelopes.</summary>
    public static Capability DirectPublications => new(ProtocolVersion.SafeTogether);

    /// <summary>Replies may wait for a copy on a peer.</summary>
    public static Capability CopyWait => new(ProtocolVersion.SafeTogether);

    /// <summary>Replicas report the ceilings of their disks.</summary>
    public static Capability DiskCeilings => new(ProtocolVersion.SafeTogether);

    /// <summary>A replica asks for a reach report that is overdue.</summary>
    public static Capability ReportRequests => new(ProtocolVersion.SafeTogether);

    /// <summary>
    /// The idle times and frequencies of restored keys are sent. Before, peers count those keys as new.
    /// </summary>
    public static Capability RestoredUses => new(ProtocolVersion.SafeTogether);

    /// <summary>KVDATA PUBLISH has all its conditions.</summary>
    public static Capability PublishConditions => new(ProtocolVersion.SafeTogether);

    /// <summary>An ACL rule may name the level default.</summary>
    public static Capability DefaultLevelRule => new(ProtocolVersion.SafeTogether);

    /// <summary>A JSON document may have exact numbers.</summary>
    public static Capability ExactNumbers => new(ProtocolVersion.SafeTogether);

    /// <summary>The log stores the rooms of the peers. Before, a restart forgets those of absent ones.</summary>
    public static Capability LoggedRooms => new(ProtocolVersion.OneCapacity);

    /// <summary>A replica that has stopped loading asks its peers for their size. Before, it guesses.</summary>
    public static Capability DataSizes => new(ProtocolVersion.OneCapacity);

    /// <summary>
    /// A successor records where a lost leader's writes end, and answers forwarded writes from their receipts. Before,
    /// those get TIMEOUT, and the leader's last writes merge when it returns.
    /// </summary>
    public static Capability Boundaries => new(ProtocolVersion.OneCapacity);

    /// <summary>The confirming peer gets the mutations directly, and their publications are combined.</summary>
    public static Capability EarlyMutations => new(ProtocolVersion.OneCapacity);

    /// <summary>WAITAOF asks the peers to sync. Before, it waits for their periodic syncs.</summary>
    public static Capability RequestedSyncs => new(ProtocolVersion.OneCapacity);

    /// <summary>
    /// Notes record which ACL files and configured passwords the database has seen. Before, only ACL LOAD applies a
    /// changed file, and no command changes a configured default user.
    /// </summary>
    public static Capability UserSources => new(ProtocolVersion.OneCapacity);

    /// <summary>Statuses report a gap in the commits, so damaged voters can vote again without intact ones.</summary>
    public static Capability PooledRepairs => new(ProtocolVersion.OneCapacity);

    /// <summary>FLUSHDB is one mutation. Before, it writes a tombstone for each key.</summary>
    public static Capability DatabaseFlushes => new(ProtocolVersion.OneCapacity);

    /// <summary>Whether a version has it.</summary>
    public bool IsIn(long protocol) => protocol >= Since;
}
