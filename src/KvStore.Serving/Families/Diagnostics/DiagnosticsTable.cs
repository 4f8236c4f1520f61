using KvStore.Commands.Execution;
using KvStore.Serving.Families.Keys;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Diagnostics;

/// <summary>The commands by which an operator finds out what takes time and memory.</summary>
internal static class DiagnosticsTable
{
    private static readonly CommandGroup Group = CommandGroup.Server;
    private const string LogType = "<SLOW | LARGE-REQUEST | LARGE-REPLY>";
    private const CommandFlags ForOperators = Admin | NoScript | Always;
    private const CommandFlags OfNode = ForOperators | NoMulti | Extension;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "debug", -2, ForOperators, NoKey, DebugCommand.Debug)
        {
            Syntax = "<DIGEST | RELOAD | SLEEP seconds | SET-ACTIVE-EXPIRE yes-or-no | HELP>",
            Summary = "A container for debugging commands",
            Difference = "DIGEST, RELOAD (writes a snapshot and reads nothing back), SET-ACTIVE-EXPIRE, SLEEP (only "
                + "its own connection waits, 60 s at most) and HELP; allowed without a setting.",
        },
        new(Group, "monitor", 1, ForOperators, NoKey, MonitorCommand.Monitor)
        {
            Traits = CommandTraits.Audited,
            Summary = "Listen for all requests received by the server in real time",
            Difference = "Shows this node's clients and their scripts' commands (up to 16 MiB for a forwarded "
                + "request), and on the leader all forwarded commands; a slow monitor is disconnected.",
        },
        new(Group, "kvnode", -2, Extension, NoKey, ContainerCommands.Container)
        {
            Traits = CommandTraits.Status,
            Summary = "A container for commands that show a node's actors, peers and log",
            Since = "0.4.0",
            Subcommands = NodeSubcommands(),
        },
        new(Group, "slowlog", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for slow log commands",
            Since = "2.2.12",
            Complexity = "Depends on subcommand.",
            Subcommands = SlowLogSubcommands(),
        },
        new(Group, "commandlog", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for the logs of slow and large commands",
            Since = "8.1.0",
            Complexity = "Depends on subcommand.",
            Subcommands = CommandLogSubcommands(),
        },
        new(Group, "latency", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for latency diagnostics commands",
            Since = "2.8.13",
            Complexity = "Depends on subcommand.",
            Difference = "It has its own [events](../operations/monitoring.md#latency-spikes), graph and advice.",
            Subcommands = LatencySubcommands(),
        },
        new(Group, "memory", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for memory diagnostics commands",
            Since = "4.0.0",
            Complexity = "Depends on subcommand.",
            Subcommands = MemorySubcommands(),
        },
    ];

    private static CommandSpec[] NodeSubcommands() =>
    [
        new(Group, "kvnode|actors", -2, OfNode, NoKey, KvNodeCommands.Actors)
        {
            Syntax = "[DEPTH levels] [START path]",
            Summary = "List this node's actors",
            Since = "0.4.0",
        },
        new(Group, "kvnode|peers", 2, OfNode, NoKey, KvNodeCommands.Peers)
        {
            Summary = "Return this node's traffic with each peer",
            Since = "0.4.0",
        },
        new(Group, "kvnode|log", -2, OfNode, NoKey, KvNodeCommands.Log)
        {
            Syntax = "[since]",
            Summary = "Return this node's recent log lines, or those after a given line number",
            Since = "0.4.0",
        },
        new(Group, "kvnode|help", 2, OfNode, NoKey, ContainerCommands.Help)
        {
            Summary = "Prints this help",
            Since = "0.4.0",
        },
    ];

    private static CommandSpec[] SlowLogSubcommands() =>
    [
        new(Group, "slowlog|get", -2, Admin | Always, NoKey, SlowLogCommands.Get)
        {
            Traits = CommandTraits.OnAnyNode,
            Syntax = "[count]",
            Summary = "Return recent slow commands, newest first",
            Since = "2.2.12",
            Complexity = "O(N) where N is the number of entries returned",
            Difference = "A threshold of 1 ms or more logs only commands whose run time depends on their input.",
        },
        new(Group, "slowlog|len", 2, Admin | Always, NoKey, SlowLogCommands.Length)
        {
            Traits = CommandTraits.OnAnyNode,
            Summary = "Return the number of entries in the slow log",
            Since = "2.2.12",
        },
        new(Group, "slowlog|reset", 2, Admin | Always, NoKey, SlowLogCommands.Reset)
        {
            Traits = CommandTraits.OnAnyNode,
            Summary = "Clear all entries from the slow log",
            Since = "2.2.12",
            Complexity = "O(N) where N is the number of entries in the slowlog",
        },
        ContainerCommands.HelpOf(Group, "slowlog", "6.2.0")
            .With(CommandTraits.OnAnyNode),
    ];

    private static CommandSpec[] CommandLogSubcommands() =>
    [
        new(Group, "commandlog|get", 4, Admin | Always, NoKey, SlowLogCommands.Get)
        {
            Traits = CommandTraits.OnAnyNode,
            Syntax = $"count {LogType}",
            Summary = "Return recent slow or large commands, newest first",
            Since = "8.1.0",
        },
        new(Group, "commandlog|len", 3, Admin | Always, NoKey, SlowLogCommands.Length)
        {
            Traits = CommandTraits.OnAnyNode,
            Syntax = LogType,
            Summary = "Count the entries of a command log",
            Since = "8.1.0",
        },
        new(Group, "commandlog|reset", 3, Admin | Always, NoKey, SlowLogCommands.Reset)
        {
            Traits = CommandTraits.OnAnyNode,
            Syntax = LogType,
            Summary = "Clear a command log",
            Since = "8.1.0",
        },
        ContainerCommands.HelpOf(Group, "commandlog", "8.1.0")
            .With(CommandTraits.OnAnyNode),
    ];

    private static CommandSpec[] LatencySubcommands() =>
    [
        new(Group, "latency|latest", 2, ForOperators, NoKey, SpikeCommands.Latest)
        {
            Summary = "Return the latest latency samples for all events",
            Since = "2.8.13",
        },
        new(Group, "latency|history", 3, ForOperators, NoKey, SpikeCommands.History)
        {
            Syntax = "event",
            Summary = "Return timestamp-latency samples for an event",
            Since = "2.8.13",
        },
        new(Group, "latency|reset", -2, ForOperators, NoKey, SpikeCommands.Reset)
        {
            Syntax = "[event [event ...]]",
            Summary = "Reset latency data for one or more events",
            Since = "2.8.13",
        },
        new(Group, "latency|graph", 3, ForOperators, NoKey, SpikeCommands.Graph)
        {
            Syntax = "event",
            Summary = "Return a latency graph for the event",
            Since = "2.8.13",
        },
        new(Group, "latency|histogram", -2, ForOperators, NoKey, LatencyCommands.Histogram)
        {
            Syntax = "[command [command ...]]",
            Summary = "Return the cumulative distribution of latencies of a subset of commands or all",
            Since = "7.0.0",
        },
        new(Group, "latency|doctor", 2, ForOperators, NoKey, SpikeCommands.Doctor)
        {
            Summary = "Return a human readable latency analysis report",
            Since = "2.8.13",
        },
        ContainerCommands.HelpOf(Group, "latency", "2.8.13"),
    ];

    private static CommandSpec[] MemorySubcommands() =>
    [
        new(Group, "memory|usage", -3, ReadOnly, new KeyPositions(2, 2, 1), ObjectCommands.MemoryUsage)
        {
            KeyUses = [KeyUse.Inspects],
            Syntax = "key [SAMPLES count]",
            Summary = "Estimate the memory usage of a key",
            Since = "4.0.0",
            Complexity = "O(N) where N is the number of samples.",
        },
        new(Group, "memory|stats", 2, None, NoKey, MemoryCommands.Stats)
        {
            Summary = "Show memory usage details",
            Since = "4.0.0",
            Difference = "Returns eight fields; those specific to Redis's allocator are omitted.",
        },
        new(Group, "memory|doctor", 2, None, NoKey, MemoryCommands.Doctor)
        {
            Summary = "Outputs memory problems report",
            Since = "4.0.0",
            Difference = "Reports memory usage relative to the limit.",
        },
        new(Group, "memory|malloc-stats", 2, None, NoKey, MemoryCommands.MallocStats)
        {
            Summary = "Show allocator internal stats",
            Since = "4.0.0",
            Difference = "Replies as Redis does with an allocator other than jemalloc.",
        },
        new(Group, "memory|purge", 2, None, NoKey, ContainerCommands.Ok)
        {
            Summary = "Ask the allocator to release memory",
            Since = "4.0.0",
            Difference = "Does nothing, as in Redis with an allocator other than jemalloc.",
        },
        ContainerCommands.HelpOf(Group, "memory", "4.0.0"),
    ];
}
