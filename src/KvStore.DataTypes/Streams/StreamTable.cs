using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.DataTypes.Streams;

/// <summary>The commands on streams.</summary>
internal static class StreamTable
{
    private static readonly CommandGroup Group = CommandGroup.Streams;
    private const string Since5 = "5.0.0";
    private const string Since62 = "6.2.0";
    private const string Search = "O(log N)";
    private const string PerId = "O(log N) for each id";
    private const string PerEntry = "O(log N + M) for M entries returned";
    private const string Trimming = $"<MAXLEN | MINID> [= | ~] threshold [LIMIT count] {References}";
    private const string References = "[KEEPREF | DELREF | ACKED]";
    private const string SharedIds = "Entries that share an id after a partition come together, even beyond COUNT.";
    private const CommandFlags Writes = Write | Ordered;

    private static readonly KeyPositions SecondArgument = new(2, 2, 1);

    public static CommandSpec[] Commands { get; } = [.. OnEntries(), .. Readers(), .. OnPending(), .. Containers()];

    private static CommandSpec[] OnEntries() =>
    [
        new(Group, "xadd", -5, Writes | DenyOom | Fast, OneKey, AddCommand.Add)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = $"key [NOMKSTREAM] [{Trimming}] <* | id> field value [field value ...]",
            Summary = "Append an entry to a stream",
            Since = Since5,
            Complexity = "O(log N), and as much for each entry trimmed",
            Difference = "A whole entry must fit kv.limits.value. Both sides of a partition may choose one id; "
                + "both entries are kept.",
        },
        new(Group, "xlen", 2, ReadOnly | Fast | ConstantTime, OneKey, EntryCommands.Length)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key",
            Summary = "Count the entries of a stream",
            Since = Since5,
        },
        new(Group, "xdelex", -5, Writes | Fast, OneKey, DeleteCommands.Delete)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = $"key {References} IDS numids id [id ...]",
            Summary = "Delete entries, with a rule for those that groups still need",
            Since = "8.2.0",
            Complexity = PerId,
        },
        new(Group, "xackdel", -6, Writes | Fast, OneKey, DeleteCommands.AcknowledgeAndDelete)
        {
            KeyUses = [KeyUse.Changes | KeyUse.Delete],
            Syntax = $"key group {References} IDS numids id [id ...]",
            Summary = "Acknowledge and delete entries",
            Since = "8.2.0",
            Complexity = PerId,
        },
        new(Group, "xdel", -3, Writes | Fast, OneKey, EntryCommands.Delete)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key id [id ...]",
            Summary = "Delete entries of a stream by id",
            Since = Since5,
            Complexity = PerId,
            Difference = "Deletes and counts all entries that share an id after a partition.",
        },
        new(Group, "xtrim", -4, Writes, OneKey, EntryCommands.Trim)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = $"key {Trimming}",
            Summary = "Delete the oldest entries of a stream",
            Since = Since5,
            Complexity = "O(log N) for each entry trimmed",
            Difference = "With ~, it may stop at another entry than Redis does.",
        },
        new(Group, "xsetid", -3, Writes | DenyOom | Fast | ConstantTime, OneKey, EntryCommands.SetId)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key last-id [ENTRIESADDED entries-added] [MAXDELETEDID max-deleted-id]",
            Summary = "Set the last id and the counters of a stream",
            Difference = "With `MAXDELETEDID 0-0`, it accepts an id below a deleted one, for imports from Redis 7.0.",
            Since = Since5,
        },
    ];

    private static CommandSpec[] Readers() =>
    [
        new(Group, "xrange", -4, ReadOnly, OneKey, EntryCommands.Range)
        {
            Syntax = "key start end [COUNT count]",
            Summary = "Get the entries in a range of ids",
            Since = Since5,
            Complexity = PerEntry,
            Difference = SharedIds,
        },
        new(Group, "xrevrange", -4, ReadOnly, OneKey, EntryCommands.ReverseRange)
        {
            Syntax = "key end start [COUNT count]",
            Summary = "Get the entries in a range of ids, newest first",
            Since = Since5,
            Complexity = PerEntry,
            Difference = SharedIds,
        },
        new(Group, "xread", -4, ReadOnly | CountsKeys | CommandFlags.Blocking, NoKey, ReadCommands.Read)
        {
            KeySearches = [KeySearch.Streams(from: 1)],
            MovableKeys = ReadRequest.FindKeys,
            Syntax = "[COUNT count] [BLOCK milliseconds] STREAMS key [key ...] id [id ...]",
            Summary = "Get the entries after an id from streams, or wait for some",
            Since = Since5,
            Complexity = PerEntry,
            Difference = SharedIds,
        },
        new(Group, "xreadgroup", -7, Writes | CommandFlags.Blocking, NoKey, ReadCommands.ReadGroup)
        {
            KeyUses = [KeyUse.Reads],
            KeySearches = [KeySearch.Streams(from: 4)],
            MovableKeys = ReadRequest.FindKeys,
            Syntax = "GROUP group consumer [COUNT count] [BLOCK milliseconds] [NOACK] STREAMS key [key ...] "
                + "id [id ...]",
            Summary = "Deliver new or pending entries to a consumer of a group, or wait for some",
            Since = Since5,
            Complexity = "O(log N) for each entry returned",
            Difference = "An entry that arrives from the other side of a partition at or below the group's last "
                + "delivered id is delivered late, before new entries. " + SharedIds,
        },
    ];

    private static CommandSpec[] OnPending() =>
    [
        new(Group, "xack", -4, Writes | Fast, OneKey, PendingCommands.Acknowledge)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key group id [id ...]",
            Summary = "Acknowledge entries that a group has delivered",
            Since = Since5,
            Complexity = PerId,
        },
        new(Group, "xnack", -7, Writes | Fast, OneKey, ReleaseCommand.Release)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key group <SILENT | FAIL | FATAL> IDS numids id [id ...] [RETRYCOUNT count] [FORCE]",
            Summary = "Release pending entries, so that any consumer can claim them at once",
            Since = "8.8.0",
            Complexity = PerId,
        },
        new(Group, "xpending", -3, ReadOnly, OneKey, PendingCommands.Pending)
        {
            Traits = CommandTraits.ReadsOnLeader,
            Syntax = "key group [[IDLE min-idle-time] start end count [consumer]]",
            Summary = "List or summarize the entries that were delivered and not acknowledged",
            Since = Since5,
            Complexity = "O(log N) for each pending entry examined, or for each consumer in a summary",
            Difference = "An entry that both sides of a partition delivered is listed for both consumers.",
        },
        new(Group, "xclaim", -6, Writes | Fast, OneKey, ClaimCommands.Claim)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key group consumer min-idle-time id [id ...] [IDLE ms] [TIME unix-time-milliseconds] "
                + "[RETRYCOUNT count] [FORCE] [JUSTID] [LASTID id]",
            Summary = "Give pending entries to another consumer",
            Since = Since5,
            Complexity = PerId,
        },
        new(Group, "xautoclaim", -6, Writes | Fast, OneKey, ClaimCommands.AutoClaim)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key group consumer min-idle-time start [COUNT count] [JUSTID]",
            Summary = "Find idle pending entries and give them to another consumer",
            Since = Since62,
            Complexity = "O(log N) for each pending entry examined",
        },
    ];

    private static CommandSpec[] Containers() =>
    [
        new(Group, "xgroup", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for commands that manage consumer groups",
            Since = Since5,
            Complexity = "Depends on subcommand.",
            Subcommands = GroupSubcommands(),
        },
        new(Group, "xinfo", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for commands that describe streams",
            Since = Since5,
            Complexity = "Depends on subcommand.",
            Subcommands = InfoSubcommands(),
        },
    ];

    private static CommandSpec[] GroupSubcommands() =>
    [
        new(Group, "xgroup|create", -5, Writes | DenyOom, SecondArgument, GroupCommands.Create)
        {
            KeyUses = [KeyUse.Adds],
            Syntax = "key group <id | $> [MKSTREAM] [ENTRIESREAD entries-read]",
            Summary = "Create a consumer group",
            Since = Since5,
            Complexity = Search,
            Difference = "If both sides of a partition create a group of one name, the later group is kept.",
        },
        new(Group, "xgroup|createconsumer", 5, Writes | DenyOom, SecondArgument, GroupCommands.CreateConsumer)
        {
            KeyUses = [KeyUse.Adds],
            Syntax = "key group consumer",
            Summary = "Add a consumer to a group",
            Since = Since62,
            Complexity = Search,
        },
        new(Group, "xgroup|delconsumer", 5, Writes, SecondArgument, GroupCommands.DeleteConsumer)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key group consumer",
            Summary = "Delete a consumer and its pending entries",
            Since = Since5,
            Complexity = "O(log N) for each pending entry",
        },
        new(Group, "xgroup|destroy", 4, Writes, SecondArgument, GroupCommands.Destroy)
        {
            KeyUses = [KeyUse.Shrinks],
            Syntax = "key group",
            Summary = "Delete a group with its consumers and pending entries",
            Since = Since5,
            Complexity = "O(log N) for each consumer and pending entry",
        },
        new(Group, "xgroup|setid", -5, Writes, SecondArgument, GroupCommands.SetId)
        {
            KeyUses = [KeyUse.Changes],
            Syntax = "key group <id | $> [ENTRIESREAD entries-read]",
            Summary = "Set the last delivered id of a group",
            Since = Since5,
            Complexity = Search,
        },
        ContainerCommands.HelpOf(Group, "xgroup", Since5),
    ];

    private static CommandSpec[] InfoSubcommands() =>
    [
        new(Group, "xinfo|consumers", 4, ReadOnly, SecondArgument, InfoCommands.Consumers)
        {
            Traits = CommandTraits.ReadsOnLeader | CommandTraits.CountsLookup,
            Syntax = "key group",
            Summary = "List the consumers of a group",
            Since = Since5,
            Complexity = "O(log N) for each consumer",
            Difference = "idle can be up to a second too high, because not every poll is recorded.",
        },
        new(Group, "xinfo|groups", 3, ReadOnly, SecondArgument, InfoCommands.Groups)
        {
            Traits = CommandTraits.ReadsOnLeader | CommandTraits.CountsLookup,
            Syntax = "key",
            Summary = "List the consumer groups of a stream",
            Since = Since5,
            Complexity = "O(log N) for each group and consumer",
            Difference = "A known lag is always the number of entries left to read. After a "
                + "partition, entries-read may count one side only.",
        },
        new(Group, "xinfo|stream", -3, ReadOnly, SecondArgument, InfoCommands.Stream)
        {
            Traits = CommandTraits.ReadsOnLeader | CommandTraits.CountsLookup,
            Syntax = "key [FULL [COUNT count]]",
            Summary = "Describe a stream",
            Since = Since5,
            Complexity = "O(log N), and with FULL as much for each item returned",
            Difference = "radix-tree-keys and radix-tree-nodes are estimates.",
        },
        ContainerCommands.HelpOf(Group, "xinfo", Since5),
    ];
}
