using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Administration;

/// <summary>The commands for those who look after the data. Not in Redis.</summary>
internal static class AdministrationTable
{
    private static readonly CommandGroup Group = CommandGroup.Server;
    private const CommandFlags OnData = Admin | NoScript | Extension;
    private const CommandFlags ForOperators = OnData | Always;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "conflicts", -1, ForOperators, NoKey, ConflictCommands.Conflicts)
        {
            Traits = CommandTraits.OnAnyNode,
            Syntax = "[count]",
            Summary = "Return recent writes that were overwritten by concurrent writes, newest first",
            Since = "0.1.0",
            Complexity = "O(N) where N is the number of conflicts that are kept",
        },
        new(Group, "kvdata", -2, Extension, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for data administration commands",
            Since = "0.1.0",
            Subcommands = [.. KvDataSubcommands(), .. TransferSubcommands(), .. PublishingSubcommands(), KvDataHelp()],
        },
        new(Group, "kvhistory", -2, Extension, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for commands on a node's history",
            Since = "0.5.0",
            Subcommands = KvHistorySubcommands(),
        },
    ];

    private static CommandSpec[] KvHistorySubcommands() =>
    [
        new(Group, "kvhistory|files", 2, OnData | NoMulti, NoKey, KvHistoryCommands.Files)
        {
            Traits = CommandTraits.NeedsAllDatabases | CommandTraits.OnAnyNode | CommandTraits.WaitsOnNode,
            Summary = "Sync the log, and list this node's kept and current segments and snapshots",
            Since = "0.5.0",
            Complexity = "O(N) where N is the number of files",
        },
        new(Group, "kvhistory|read", 5, OnData | NoMulti, NoKey, KvHistoryCommands.Read)
        {
            Traits = CommandTraits.NeedsAllDatabases | CommandTraits.OnAnyNode | CommandTraits.WaitsOnNode,
            Syntax = "file offset count",
            Summary = "Return up to 1 MiB of a segment or snapshot",
            Since = "0.5.0",
            Complexity = "O(N) where N is the number of bytes",
        },
        new(Group, "kvhistory|purge", 2, OnData | NoMulti, NoKey, KvHistoryCommands.Purge)
        {
            Traits = CommandTraits.NeedsAllDatabases | CommandTraits.OnAnyNode | CommandTraits.WaitsOnNode
                | CommandTraits.Audited,
            Summary = "Replace this node's history and log by a new snapshot",
            Since = "0.5.0",
            Complexity = "O(N) where N is the size of the data set",
        },
        new(Group, "kvhistory|help", 2, ForOperators, NoKey, ContainerCommands.Help)
        {
            Summary = "Prints this help",
            Since = "0.5.0",
        },
    ];

    private static CommandSpec[] KvDataSubcommands() =>
    [
        new(Group, "kvdata|digest", -2, ForOperators, NoKey, KvDigestCommands.Digest)
        {
            TraitsOfCall = static call =>
                call.Count > 2 ? CommandTraits.NeedsAllDatabases : CommandTraits.ReportsLoading,
            Syntax = "[PARTITIONS | SLOTS partition | KEYS slot [cursor]]",
            Summary = "Return a digest of the data set, or of its partitions, slots or keys",
            Since = "0.1.0",
            Complexity = "O(1), and O(N) for the keys of a partition",
        },
        new(Group, "kvdata|version", 3, ReadOnly | OwnReplica | NoScript | NoMulti | Extension, new(2, 2, 1),
            KvVersionCommand.Version)
        {
            Traits = CommandTraits.OnAnyNode,
            Syntax = "key",
            Summary = "Return the version and a digest of a key in this node's own replica",
            Since = "0.1.0",
            Complexity = "O(N) where N is the size of the value, up to a limit",
        },
        new(Group, "kvdata|nodes", 2, ForOperators, NoKey, KvDataCommands.Nodes)
        {
            Traits = CommandTraits.ReportsLoading,
            Summary = "Return every member and its addresses",
            Since = "0.1.0",
        },
        new(Group, "kvdata|repair", -2, ForOperators, NoKey, KvDataCommands.Repair)
        {
            Traits = CommandTraits.OnAnyNode,
            TraitsOfCall = static call => call.Has(2, "STATUS"u8) ? default : CommandTraits.Audited,
            Syntax = "[STATUS]",
            Summary = "Start an anti-entropy repair with every peer, or report its progress",
            Since = "0.1.0",
        },
        new(Group, "kvdata|replicas", 2, ForOperators, NoKey, KvDataCommands.Replicas)
        {
            Traits = CommandTraits.OnAnyNode,
            Summary = "Return the registered replicas",
            Since = "0.1.0",
        },
        new(Group, "kvdata|forget", 3, ForOperators, NoKey, KvDataCommands.Forget)
        {
            Traits = CommandTraits.OnAnyNode | CommandTraits.Audited,
            Syntax = "name",
            Summary = "Permanently remove a dead replica, so that tombstones can be collected",
            Since = "0.1.0",
        },
        new(Group, "kvdata|keep", 2, ForOperators, NoKey, KvDataCommands.Keep)
        {
            Traits = CommandTraits.EndsLoading | CommandTraits.OnAnyNode,
            Summary = "If a cluster has two databases, keep this node's and set the other aside",
            Since = "0.1.0",
        },
        new(Group, "kvdata|voters", -2, ForOperators, NoKey, KvDataCommands.Voters)
        {
            TraitsOfCall = static call => call.Count == 2 || call.Has(2, "PENDING"u8) ? default : CommandTraits.Audited,
            Syntax = "[PENDING] [ADD name] [REMOVE name]",
            Summary = "List the voters or the pending voter changes, or add or remove a voter",
            Since = "0.1.0",
        },
    ];

    private static CommandSpec[] TransferSubcommands() =>
    [
        new(Group, "kvdata|export", -3, OnData | ReadOnly, NoKey, KvExportCommand.Export)
        {
            Traits = CommandTraits.OnAnyNode,
            Syntax = "cursor [FORMAT number [RANGE range [DIVISION division]] | EXACT number | END | SOURCE]",
            Summary = "Return a page of live entries with value and expiry, of all slots or a range of 256",
            Since = "0.1.0",
            Complexity = "O(1) for every call. O(N) for a complete iteration.",
        },
        new(Group, "kvdata|import", -3, OnData | Write, NoKey, KvImportCommand.Import)
        {
            Traits = CommandTraits.ImportsEntry,
            Reach = Reach.Import,
            Syntax = "<name <value unix-milliseconds | DELETED> [NEWER clock incarnation] | "
                + "name MEMBERS unix-milliseconds [member value [member value ...]] | CHECK>",
            Summary = "Import an entry returned by EXPORT as a new write, or return the import limits",
            Since = "0.1.0",
        },
        new(Group, "kvdata|settings", 2, OnData, NoKey, KvDataCommands.Settings)
        {
            Summary = "Return the settings that CONFIG SET has changed for the whole cluster",
            Since = "0.3.0",
        },
    ];

    private static CommandSpec KvDataHelp() => ContainerCommands.HelpOf(Group, "kvdata", "0.1.0", ForOperators);

    // Not only for operators, since each staged command needs its own permission.
    private static CommandSpec[] PublishingSubcommands() =>
    [
        new(Group, "kvdata|mark", 2, ReadOnly | Ordered | NoScript | NoMulti | Extension, NoKey, KvStageCommands.Mark)
        {
            Traits = CommandTraits.SpansDatabases | CommandTraits.SkipsSelectedDatabase,
            Reach = Reach.Database,
            Response = ResponsePolicy.Concatenation,
            Summary = "Return each group's latest write, and its limits for STAGE",
            Since = "0.6.0",
        },
        new(Group, "kvdata|stage", 7, Write | DenyOom | NoScript | NoMulti | Extension, NoKey, KvStageCommands.Stage)
        {
            Traits = CommandTraits.SkipsSelectedDatabase,
            Reach = Reach.Import,
            Databases = DatabaseUse.StorageKey,
            Syntax = "name id length offset bytes",
            Summary = "Send a piece of the commands for one key ahead of PUBLISH",
            Since = "0.6.0",
            Complexity = "O(N) where N is the number of bytes",
            IsConditional = static _ => true,
        },
        new(Group, "kvdata|publish", -5, Write | NoScript | NoMulti | Extension, NoKey, KvPublishCommand.Publish)
        {
            Traits = CommandTraits.SkipsSelectedDatabase | CommandTraits.MakesRoom,
            Reach = Reach.Import,
            Databases = DatabaseUse.StorageKey,
            Syntax = "name <COMMANDS bytes | STAGE id> [PXAT ms] "
                + "[AFTER ms | [ABSENT] [<UNCHANGED | UNCOLLECTED> mark [mark ...]]]",
            Summary = "Run the commands for one key atomically, if a condition holds",
            Since = "0.6.0",
            Complexity = "Depends on the commands",
            IsConditional = static _ => true,
        },
    ];
}
