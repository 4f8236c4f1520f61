using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Commands.Families.Cluster;

/// <summary>
/// The commands about the cluster. KVCLUSTER is not in Redis: it is about the membership of the actor system's cluster,
/// and its names stay clear of CLUSTER's.
/// </summary>
internal static class ClusterTable
{
    private const string Group = "cluster";
    private const CommandFlags Changes = Admin | Stale | NoAsyncLoading;
    private const CommandFlags ForOperators = Admin | NoScript | Always | Extension;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "cluster", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for cluster commands",
            Since = "3.0.0",
            Complexity = "Depends on subcommand.",
            Difference = "Behaves like Redis with cluster mode disabled, except for CLUSTER INFO.",
            Subcommands = ClusterSubcommands(),
        },
        Mode("readonly", Always | Fast),
        Mode("readwrite", Always | Fast),
        Mode("asking", Fast),
        new(Group, "kvcluster", -2, Extension, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for cluster membership commands",
            Since = "0.1.0",
            Subcommands = KvClusterSubcommands(),
        },
    ];

    private static CommandSpec Mode(string name, CommandFlags flags) =>
        new(Group, name, 1, flags, NoKey, ClusterCommands.NotHere)
        {
            Summary = "Return an error, as Redis does with cluster mode disabled",
            Since = "3.0.0",
        };

    private static CommandSpec[] ClusterSubcommands() =>
    [
        new(Group, "cluster|info", 2, Always, NoKey, ClusterCommands.Info)
        {
            Summary = "Return the members as this node sees them",
            Since = "3.0.0",
            Difference = "Lists the members; Redis returns an error. In RESP2 and for redis-py, address is host-port.",
        },
        // Known to Redis, which answers with the same error when it stands alone.
        NotHere("addslots", -3, Changes, "3.0.0"),
        NotHere("addslotsrange", -4, Changes, "7.0.0"),
        NotHere("bumpepoch", 2, Changes, "3.0.0"),
        NotHere("count-failure-reports", 3, Admin | Stale, "3.0.0"),
        NotHere("countkeysinslot", 3, Stale, "3.0.0"),
        NotHere("delslots", -3, Changes, "3.0.0"),
        NotHere("delslotsrange", -4, Changes, "7.0.0"),
        NotHere("failover", -2, Changes, "3.0.0"),
        NotHere("flushslots", 2, Changes, "3.0.0"),
        NotHere("forget", 3, Changes, "3.0.0"),
        NotHere("getkeysinslot", 4, Stale, "3.0.0"),
        NotHere("help", 2, Always, "5.0.0"),
        NotHere("keyslot", 3, Stale, "3.0.0"),
        NotHere("links", 2, Stale, "7.0.0"),
        NotHere("meet", -4, Changes, "3.0.0"),
        NotHere("myid", 2, Stale, "3.0.0"),
        NotHere("nodes", 2, Stale, "3.0.0"),
        NotHere("replicas", 3, Admin | Stale, "5.0.0"),
        NotHere("replicate", 3, Changes, "3.0.0"),
        NotHere("reset", -2, Admin | NoScript | Stale, "3.0.0"),
        NotHere("saveconfig", 2, Changes, "3.0.0"),
        NotHere("set-config-epoch", 3, Changes, "3.0.0"),
        NotHere("setslot", -4, Changes, "3.0.0"),
        NotHere("shards", 2, Stale, "7.0.0"),
        NotHere("slaves", 3, Admin | Stale, "3.0.0"),
        NotHere("slots", 2, Stale, "3.0.0"),
    ];

    private static CommandSpec NotHere(string name, int arity, CommandFlags flags, string since) =>
        new(Group, "cluster|" + name, arity, flags, NoKey, ClusterCommands.NotHere) { Since = since };

    private static CommandSpec[] KvClusterSubcommands() =>
    [
        new(Group, "kvcluster|show", 2, ForOperators, NoKey, KvClusterCommands.Show)
        {
            Summary = "Return every member with its name, address, roles, status and reachability",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|status", 2, ForOperators, NoKey, KvClusterCommands.Status)
        {
            Summary = "Return the membership of this node",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|members", 2, ForOperators, NoKey, KvClusterCommands.Members)
        {
            Summary = "Return the addresses of the members",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|leader", -2, ForOperators, NoKey, KvClusterCommands.Leader)
        {
            Syntax = "[name]",
            Summary = "Return the name of the command leader, or ask it to hand over to the named node",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|leave", 3, ForOperators, NoKey, KvClusterCommands.Leave)
        {
            Syntax = "node",
            Summary = "Ask a member, by its name or address, to leave gracefully",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|down", 3, ForOperators, NoKey, KvClusterCommands.Down)
        {
            Syntax = "node",
            Summary = "Remove a dead member by name or address",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|join", 3, ForOperators, NoKey, KvClusterCommands.Join)
        {
            Syntax = "address",
            Summary = "Join another node's cluster, if this node is not yet in one",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|heal", 2, ForOperators, NoKey, KvClusterCommands.Heal)
        {
            Summary = "Merge a split cluster by moving the nodes of the smaller side",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|events", -2, ForOperators, NoKey, KvClusterCommands.Events)
        {
            Syntax = "[since]",
            Summary = "Return recent membership events, or those after a given event number",
            Since = "0.1.0",
        },
        ContainerCommands.HelpOf(Group, "kvcluster", "0.1.0", ForOperators),
    ];
}
