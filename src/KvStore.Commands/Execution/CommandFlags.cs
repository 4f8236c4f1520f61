namespace KvStore.Commands.Execution;

/// <summary>What a command is like, as <c>COMMAND INFO</c> reports it and the executor's gates use it.</summary>
[Flags]
public enum CommandFlags
{
    /// <summary>Nothing particular.</summary>
    None = 0,

    /// <summary>May change the data.</summary>
    Write = 1,

    /// <summary>Reads the data and changes nothing.</summary>
    ReadOnly = 2,

    /// <summary>May make the data grow.</summary>
    DenyOom = 4,

    /// <summary>For operators.</summary>
    Admin = 8,

    /// <summary>Not for scripts.</summary>
    NoScript = 16,

    /// <summary>Answered while the data set is being loaded.</summary>
    Loading = 32,

    /// <summary>Answered while the replica is stale.</summary>
    Stale = 64,

    /// <summary>Constant or logarithmic time.</summary>
    Fast = 128,

    /// <summary>Answered before authentication.</summary>
    NoAuth = 256,

    /// <summary>Answered while a script runs.</summary>
    AllowBusy = 512,

    /// <summary>Not for a busy production server.</summary>
    Dangerous = 1024,

    /// <summary>Of the store's own, unknown to Redis.</summary>
    Extension = 2048,

    /// <summary>
    /// Not while a data set is loaded beside the one that serves (which never happens here; clients ask).
    /// </summary>
    NoAsyncLoading = 4096,

    /// <summary>Answered in whatever state the data is.</summary>
    Always = Loading | Stale,

    /// <summary>Not in a transaction.</summary>
    NoMulti = 8192,

    /// <summary>About channels and their messages.</summary>
    PubSub = 16384,

    /// <summary>
    /// Answered to a RESP2 connection that has subscribed. It is refused all else, since it could not tell replies from
    /// messages.
    /// </summary>
    Subscribed = 32768,

    /// <summary>Counts the keys that it finds by itself, where others that read have them looked for before.</summary>
    CountsKeys = 65536,

    /// <summary>A write that does not depend on what it finds, and so takes the write level.</summary>
    Blind = 131072,

    /// <summary>Takes constant time with any arguments, so only a sample of its calls is timed.</summary>
    ConstantTime = 1 << 18,

    /// <summary>WATCH. It runs on the node that will run the transaction.</summary>
    Watches = 1 << 22,

    /// <summary>Refused below level linearizable, where it could not keep its guarantee.</summary>
    OnlyLinearizable = 524288,

    /// <summary>May wait for another client to write one of its keys.</summary>
    Blocking = 1 << 23,

    /// <summary>
    /// The leader orders it by default, although it is a blind write (SADD) or a read (BF.EXISTS). Such a write may
    /// store many members, so it is logged as one item, and follows its pipeline's writes to other groups. A write that
    /// is not <see cref="Blind"/> runs on the leader without this flag.
    /// </summary>
    Ordered = 1 << 24,

    /// <summary>Uses this node's own replica, at any consistency level and whichever group owns the key.</summary>
    OwnReplica = 1 << 25,

    /// <summary>May need other nodes at any level, even in a cluster without groups.</summary>
    Routed = 1 << 26,

    /// <summary>Changes users, which the voters confirm above level one.</summary>
    Defines = 1 << 27,

    /// <summary>Reads an index in all groups. It may wait, so it runs after its round and not in the draft.</summary>
    Query = 1 << 28,
}
