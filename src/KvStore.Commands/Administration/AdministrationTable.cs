using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Commands.Administration;

/// <summary>The commands for those who look after the data. Not in Redis.</summary>
internal static class AdministrationTable
{
    private const string Group = "server";
    private const CommandFlags OnData = Admin | NoScript | Extension;
    private const CommandFlags ForOperators = OnData | Always;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "conflicts", -1, ForOperators, NoKey, ConflictCommands.Conflicts)
        {
            Syntax = "[count]",
            Summary = "Return the last writes that were lost to concurrent ones, newest first",
            Since = "0.1.0",
            Complexity = "O(N) where N is the number of conflicts that are kept",
        },
        new(Group, "kvdata", -2, Extension, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for commands on the data as a whole",
            Since = "0.1.0",
            Subcommands = KvDataSubcommands(),
        },
    ];

    private static CommandSpec[] KvDataSubcommands() =>
    [
        new(Group, "kvdata|digest", -2, ForOperators, NoKey, KvDigestCommands.Digest)
        {
            Syntax = "[PARTITIONS | SLOTS partition | KEYS slot [cursor]]",
            Summary = "Return what the data comes to, as a whole or part by part",
            Since = "0.1.0",
            Complexity = "O(1), and O(N) for the keys of a partition",
        },
        new(Group, "kvdata|nodes", 2, ForOperators, NoKey, KvDataCommands.Nodes)
        {
            Summary = "Return every member with the addresses of its node",
            Since = "0.1.0",
        },
        new(Group, "kvdata|repair", -2, ForOperators, NoKey, KvDataCommands.Repair)
        {
            Syntax = "[STATUS]",
            Summary = "Compare the data with every peer's and exchange what differs, or tell how far that is",
            Since = "0.1.0",
        },
        new(Group, "kvdata|replicas", 2, ForOperators, NoKey, KvDataCommands.Replicas)
        {
            Summary = "Return the replicas that deletions are kept for",
            Since = "0.1.0",
        },
        new(Group, "kvdata|forget", 3, ForOperators, NoKey, KvDataCommands.Forget)
        {
            Syntax = "name",
            Summary = "Keep deletions no longer for a replica that does not come back",
            Since = "0.1.0",
        },
        new(Group, "kvdata|keep", 2, ForOperators, NoKey, KvDataCommands.Keep)
        {
            Summary = "Of two databases in one cluster, keep this node's and have the other set aside",
            Since = "0.1.0",
        },
        new(Group, "kvdata|voters", -2, ForOperators, NoKey, KvDataCommands.Voters)
        {
            Syntax = "[PENDING] [ADD name] [REMOVE name]",
            Summary = "Return the nodes that are asked at the levels above one or what they wait for, or change them",
            Since = "0.1.0",
        },
        new(Group, "kvdata|export", 3, OnData | ReadOnly, NoKey, KvExportCommand.Export)
        {
            Syntax = "cursor",
            Summary = "Return a page of live entries with value and expiry",
            Since = "0.1.0",
            Complexity = "O(1) for every call. O(N) for a complete iteration.",
        },
        new(Group, "kvdata|import", -3, OnData | Write, NoKey, KvImportCommand.Import)
        {
            Syntax = "<name value unix-milliseconds [NEWER clock incarnation] | CHECK>",
            Summary = "Write an entry that EXPORT returned, as a new one, or return the limits for that",
            Since = "0.1.0",
        },
        ContainerCommands.HelpOf(Group, "kvdata", "0.1.0", ForOperators),
    ];
}
