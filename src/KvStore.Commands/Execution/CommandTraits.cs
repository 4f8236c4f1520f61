namespace KvStore.Commands.Execution;

/// <summary>
/// The ways in which a few commands differ from the rest, by the stage of the request path that reads them. Unlike
/// <see cref="CommandFlags"/>, most commands have none.
/// </summary>
[Flags]
internal enum CommandTraits : long
{
    None = 0,

    // What it does. Several stages read these.

    /// <summary>SELECT.</summary>
    Selects = 1L << 0,

    /// <summary>FLUSHDB and FLUSHALL.</summary>
    Flushes = 1L << 1,

    /// <summary>Its <see cref="Reach.Database"/> is every database, and not only the selected one.</summary>
    SpansDatabases = 1L << 2,

    /// <summary>Sends a message to the subscribers of a channel.</summary>
    Publishes = 1L << 3,

    /// <summary>Also reads keys that its arguments give only as patterns, as SORT does.</summary>
    ReadsByPattern = 1L << 4,

    /// <summary>Writes the one entry that a storage key names, so a stage can hold it.</summary>
    ImportsEntry = 1L << 5,

    /// <summary>KVRESUME. It runs at level leader, whatever the connection's levels are.</summary>
    Resumes = 1L << 6,

    /// <summary>KVACK.</summary>
    Acknowledges = 1L << 7,

    // May it run?

    /// <summary>Every user who has logged in may run it.</summary>
    NeedsNoPermission = 1L << 10,

    /// <summary>It needs the permission for all databases.</summary>
    NeedsAllDatabases = 1L << 8,

    /// <summary>It needs no permission for the selected database, although it uses data.</summary>
    SkipsSelectedDatabase = 1L << 9,

    /// <summary>It joins a cluster, which a node that waits for it allows before it knows the users.</summary>
    Joins = 1L << 16,

    /// <summary>It changes the node itself, so an operator must wait for the stored users throughout a load.</summary>
    NeedsStoredUsers = 1L << 11,

    /// <summary>Tools need it to see that the node is loading. It shows no keys, and waits for no users.</summary>
    ReportsLoading = 1L << 12,

    /// <summary>It may end a load that never ends by itself, so it waits only until the users are confirmed.</summary>
    EndsLoading = 1L << 13,

    /// <summary>Its arguments are patterns of channels, which a user's rules must name literally.</summary>
    SubscribesToPatterns = 1L << 14,

    /// <summary>All its arguments are channels that it subscribes to, or patterns of them.</summary>
    Subscribes = 1L << 15,

    // Where does it run?

    /// <summary>No follower answers it linearizably: it needs the leader's clock, or keys that it finds.</summary>
    ReadsOnLeader = 1L << 20,

    /// <summary>KVCLUSTER ON may run it: it is about one node, and leaves no state in its connection.</summary>
    OnAnyNode = 1L << 21,

    /// <summary>It may suspend even under KVCLUSTER ON.</summary>
    WaitsOnNode = 1L << 22,

    /// <summary>A node that does not serve still takes it from its peers.</summary>
    PassesClosedNode = 1L << 23,

    /// <summary>It never gets MOVED, because MIGRATE, which sends it, would not follow that.</summary>
    Asking = 1L << 24,

    /// <summary>In a transaction, it runs on the node with the data, although it neither reads nor writes.</summary>
    RunsWithData = 1L << 25,

    /// <summary>It may let other clients go on, so it follows its pipeline's earlier writes to other groups.</summary>
    HandsOver = 1L << 26,

    /// <summary>It may change the version of RESP.</summary>
    ChangesProtocol = 1L << 27,

    /// <summary>It changes which reads the connection tracks.</summary>
    ChangesTracking = 1L << 28,

    /// <summary>It neither uses nor changes any state, so the rest of its pipeline may be forwarded ahead.</summary>
    Inert = 1L << 29,

    // What does it wait for?

    /// <summary>CLIENT PAUSE never holds it.</summary>
    EndsPause = 1L << 32,

    /// <summary>CLIENT PAUSE WRITE holds it, because in Redis this read may write.</summary>
    MayReplicate = 1L << 33,

    /// <summary>It takes an element although it may add data, so clients blocked on its key go first.</summary>
    TakesElement = 1L << 34,

    /// <summary>Clients that are blocked on its key do not go first.</summary>
    PassesWaiters = 1L << 35,

    /// <summary>It counts or lists the fields of a hash, so the expired ones must be gone.</summary>
    ListsFields = 1L << 36,

    /// <summary>It asks for memory by itself, and may have to wait for an eviction.</summary>
    MakesRoom = 1L << 37,

    /// <summary>It shows and changes no stored data, so its reply need not wait for the log.</summary>
    Status = 1L << 38,

    // How is it executed?

    /// <summary>Its writes are one item of the log, although it names one key and needs no leader.</summary>
    Atomic = 1L << 44,

    /// <summary>It does not count as a use of its keys for eviction.</summary>
    NoTouch = 1L << 45,

    /// <summary>Its key counts as a hit or a miss, although it follows a subcommand.</summary>
    CountsLookup = 1L << 46,

    /// <summary>This write also reads its key, so a missing one is an event.</summary>
    NotifiesMiss = 1L << 47,

    /// <summary>The node logs who ran it, because it changes users, settings, members or all data at once.</summary>
    Audited = 1L << 48,

    /// <summary>CLIENT CACHING still applies to the command after it.</summary>
    KeepsCaching = 1L << 49,
}
