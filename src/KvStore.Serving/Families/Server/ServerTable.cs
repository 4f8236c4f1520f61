using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Server;

/// <summary>The commands about the process: what it reports, its settings, its snapshots and its commands.</summary>
internal static class ServerTable
{
    private static readonly CommandGroup Group = CommandGroup.Server;
    private const string WritesRdb = "Only a node in a Redis's place also writes [an RDB file](rdb-file.md).";
    private const string Peers = "NO ONE returns OK; anything else is an error, because nodes are peers.";

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "info", -1, Always | Dangerous, NoKey, InfoCommand.Info)
        {
            Traits = CommandTraits.OnAnyNode | CommandTraits.Status,
            Syntax = "[section [section ...]]",
            Summary = "Get information about the server",
            Difference = "Omits the fields for the internals of Redis; see [INFO](differences.md#info).",
        },
        .. Snapshots(),
        .. Replication(),
        new(Group, "time", 1, Always | Fast | ConstantTime, NoKey, ServerCommands.Time)
        {
            Summary = "Return the current server time",
            Since = "2.6.0",
        },
        new(Group, "role", 1, NoScript | Always | Fast | ConstantTime, NoKey, ServerCommands.Role)
        {
            Traits = CommandTraits.Status,
            Categories = ["admin", "dangerous"],
            Summary = "Return the role of the instance in the context of replication",
            Since = "2.8.12",
            Difference = "Every node is the master of its peers, except for a follower with Sentinel or in cluster "
                + "mode. Offsets count its own mutations.",
        },
        new(Group, "lolwut", -1, ReadOnly | Fast | ConstantTime, NoKey, ServerCommands.Lolwut)
        {
            Syntax = "[VERSION version]",
            Summary = "Display the version",
            Since = "5.0.0",
            Difference = "Draws nothing.",
        },
        new(Group, "shutdown", -1, Admin | NoScript | Always | NoMulti | AllowBusy, NoKey, ShutdownCommand.Shutdown)
        {
            Traits = CommandTraits.NeedsStoredUsers | CommandTraits.Audited,
            Syntax = "[NOSAVE | SAVE] [NOW] [FORCE] [ABORT]",
            Summary = "Stop this node",
            Difference = "Stops this node as SIGTERM does, and cannot be aborted. It syncs the log, and writes no "
                + "snapshot but [the RDB file](rdb-file.md). SAVE without FORCE is refused if there is no working log, "
                + "or if that file cannot be saved.",
        },
        new(Group, "module", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for module commands",
            Since = "4.0.0",
            Complexity = "Depends on subcommand.",
            Difference = "Lists the built-in `search`, `ReJSON`, `bf` and `timeseries`. No module can be loaded.",
            Subcommands = ModuleSubcommands(),
        },
        new(Group, "config", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for server configuration commands",
            Since = "2.0.0",
            Subcommands = ConfigSubcommands(),
        },
    ];

    private static CommandSpec[] Snapshots() =>
    [
        new(Group, "save", 1, Admin | NoScript | NoAsyncLoading | NoMulti, NoKey, SnapshotCommands.Save)
        {
            Summary = "Write a snapshot and reply when it is on disk",
            Difference = WritesRdb,
            Complexity = "O(N) where N is the total number of keys",
        },
        new(Group, "bgsave", -1, Admin | NoScript | NoAsyncLoading, NoKey, SnapshotCommands.BackgroundSave)
        {
            Syntax = "[SCHEDULE]",
            Summary = "Write a snapshot in the background",
            Difference = WritesRdb,
        },
        new(Group, "bgrewriteaof", 1, Admin | NoScript | NoAsyncLoading, NoKey, SnapshotCommands.RewriteLog)
        {
            Summary = "Compact the log by writing a snapshot in the background",
            Difference = "Writes no AOF. Older log segments are deleted after a snapshot.",
        },
        new(Group, "lastsave", 1, Always | Fast | Dangerous | ConstantTime, NoKey, SnapshotCommands.LastSave)
        {
            Categories = ["admin"],
            Summary = "Get the UNIX time stamp of the last snapshot that was written",
        },
    ];

    private static CommandSpec[] Replication() =>
    [
        new(Group, "replicaof", 3, Admin | NoScript | Stale | NoAsyncLoading, NoKey, ServerCommands.ReplicaOf)
        {
            Syntax = "<NO ONE | host port>",
            Summary = "Make the server a replica of another instance, or promote it as master",
            Since = "5.0.0",
            Difference = Peers,
        },
        new(Group, "slaveof", 3, Admin | NoScript | Stale | NoAsyncLoading, NoKey, ServerCommands.ReplicaOf)
        {
            Syntax = "<NO ONE | host port>",
            Summary = "The old name of REPLICAOF",
            Difference = Peers,
        },
        new(Group, "replconf", -1, Admin | NoScript | Always | AllowBusy, NoKey, SyncCommands.Configure)
        {
            Syntax = "[option value]",
            Summary = "Prepare the connection for SYNC",
            Since = "3.0.0",
            Difference = "Accepts only `capa` and `rdb-only 1`, for `redis-cli --rdb`.",
        },
        new(Group, "sync", 1, Admin | NoScript | NoAsyncLoading | NoMulti, NoKey, SyncCommands.Sync)
        {
            Traits = CommandTraits.NeedsAllDatabases | CommandTraits.Audited,
            Summary = "Export all keys as an RDB file, and close the connection",
            Complexity = "O(N) where N is the total number of keys",
            Difference = "Only for `redis-cli --rdb`.",
        },
    ];

    private static CommandSpec[] ModuleSubcommands() =>
    [
        new(Group, "module|list", 2, Admin | NoScript, NoKey, ModuleList.Write)
        {
            Summary = "List all modules loaded by the server",
            Since = "4.0.0",
        },
        ContainerCommands.HelpOf(Group, "module", "5.0.0"),
    ];

    private static CommandSpec[] ConfigSubcommands() =>
    [
        new(Group, "config|get", -3, Admin | NoScript | Always, NoKey, ConfigCommands.Get)
        {
            Syntax = "pattern [pattern ...]",
            Summary = "Return settings and their values",
            Since = "2.0.0",
            Complexity = "O(N) where N is the number of settings",
            Difference = "Returns only the Redis settings that apply to KvStore.",
        },
        new(Group, "config|set", -4, Admin | NoScript | Always, NoKey, ConfigCommands.Set)
        {
            Traits = CommandTraits.NeedsStoredUsers | CommandTraits.Audited,
            IsSecret = Secrets.IsValueOfSetting,
            DefinesIf = RequiredPassword.IsSetBy,
            Syntax = "setting value [setting value ...]",
            Summary = "Change settings",
            Since = "2.0.0",
            Complexity = "O(N) where N is the number of settings",
            Difference = "Changes the database's settings on all nodes, and others on this node until it restarts "
                + "([operations](../operations/running.md#changing-settings)); "
                + "ignores those that only tune Redis.",
        },
        new(Group, "config|unset", -3, Admin | NoScript | Stale | Extension, NoKey, ConfigCommands.Unset)
        {
            Syntax = "setting [setting ...]",
            Summary = "Undo CONFIG SET of settings of the whole cluster, so that each node uses its own value",
            Since = "0.2.0",
        },
        new(Group, "config|resetstat", 2, Admin | NoScript | Always, NoKey, ConfigCommands.ResetStat)
        {
            Summary = "Reset statistics reported by INFO",
            Since = "2.0.0",
        },
        new(Group, "config|rewrite", 2, Admin | NoScript | Always | NoMulti, NoKey, ConfigRewrite.Rewrite)
        {
            Traits = CommandTraits.NeedsStoredUsers | CommandTraits.Audited,
            Summary = "Save CONFIG SET changes to the configuration file",
            Since = "2.8.0",
            Difference = "Appends the changed settings to the file and leaves the rest unchanged.",
        },
        ContainerCommands.HelpOf(Group, "config", "5.0.0"),
    ];
}
