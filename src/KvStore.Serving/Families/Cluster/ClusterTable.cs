using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Cluster;

/// <summary>
/// The commands about the cluster. KVCLUSTER is not in Redis: it is about the membership of the actor system's cluster,
/// and its names stay clear of CLUSTER's.
/// </summary>
internal static class ClusterTable
{
    private static readonly CommandGroup Group = CommandGroup.Cluster;
    private const CommandFlags Changes = Admin | Stale | NoAsyncLoading;
    private const CommandFlags ForOperators = Admin | NoScript | Always | Extension;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "cluster", -2, None, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for cluster commands",
            Since = "3.0.0",
            Complexity = "Depends on subcommand.",
            Difference = "Subcommands that are not listed here return an error. Use kv to change the cluster.",
            Subcommands = [.. ClusterSubcommands(), .. TopologySubcommands()],
        },
        Mode("readonly", Always | Fast, ClusterCommands.ReadOnly, "In cluster mode, read without asking the leader")
            .With(categories: ["connection"]),
        Mode("readwrite", Always | Fast, ClusterCommands.ReadWrite, "Undo READONLY")
            .With(categories: ["connection"]),
        Mode("asking", Fast, ClusterCommands.Asking, "Follow an ASK redirection, which is never sent")
            .With(categories: ["connection"]),
        new(Group, "kvcluster", -2, Extension, NoKey, ContainerCommands.Container)
        {
            Traits = CommandTraits.PassesClosedNode,
            Summary = "A container for cluster membership commands",
            Since = "0.1.0",
            Subcommands = [.. ClientSubcommands(), .. KvClusterSubcommands(), .. OperationSubcommands()],
        },
    ];

    private static CommandSpec Mode(string name, CommandFlags flags, CommandMethod method, string summary) =>
        new(Group, name, 1, flags, NoKey, ClusterCommands.InClusterMode(method))
        {
            Summary = summary,
            Since = "3.0.0",
        };

    private static CommandSpec[] TopologySubcommands() =>
    [
        Topology("countkeysinslot", 3, TopologyCommands.CountKeysInSlot, "Count the keys of a slot on this node"),
        Topology("getkeysinslot", 4, TopologyCommands.GetKeysInSlot, "Return keys of a slot on this node"),
        Topology("keyslot", 3, TopologyCommands.KeySlot, "Return the slot of a key"),
        Topology("myid", 2, TopologyCommands.MyId, "Return the id of this node"),
        Topology("myshardid", 2, TopologyCommands.MyShardId, "Return the id of this node's group", "7.2.0"),
        Topology("nodes", 2, TopologyCommands.Nodes, "Return the nodes with their roles and slots"),
        Topology("shards", 2, TopologyCommands.Shards, "Return the groups with their slots and nodes", "7.0.0"),
        Topology("slots", 2, TopologyCommands.Slots, "Return the nodes for each run of slots"),
    ];

    private static CommandSpec Topology(
        string name, int arity, CommandMethod method, string summary, string since = "3.0.0") =>
        new(Group, "cluster|" + name, arity, Stale, NoKey, ClusterCommands.InClusterMode(method))
        {
            Summary = summary,
            Since = since,
            Difference = "Needs kv.gateway.cluster-mode.",
        };

    // KvStore.Client sends these for any user.
    private static CommandSpec[] ClientSubcommands() =>
    [
        new(Group, "kvcluster|slots", 2, NoScript | Stale | Extension, NoKey, TopologyCommands.Slots)
        {
            Summary = "Return the reply of CLUSTER SLOTS, also without cluster mode",
            Since = "0.1.0",
            IsProbe = true,
        },
        new(Group, "kvcluster|myid", 2, NoScript | Stale | Extension, NoKey, TopologyCommands.MyId)
        {
            Summary = "Return the reply of CLUSTER MYID, also without cluster mode",
            Since = "0.1.0",
            IsProbe = true,
        },
        new(Group, "kvcluster|forward", 2, NoScript | NoMulti | NoAuth | Always | Extension, NoKey,
            ClusterCommands.Forward)
        {
            Summary = "In cluster mode, forward this connection's commands to all groups instead of answering MOVED",
            Since = "0.1.0",
        },
    ];

    private static CommandSpec[] ClusterSubcommands() =>
    [
        new(Group, "cluster|info", 2, Always, NoKey, ClusterCommands.Info)
        {
            Summary = "Return the members as this node sees them",
            Since = "3.0.0",
            Difference = "Lists the members; Redis returns an error. In RESP2 and for redis-py, address is host-port.",
        },
        // Known to Redis, which answers with the same error when its cluster mode is off.
        NotHere("addslots", -3, Changes, "3.0.0"),
        NotHere("addslotsrange", -4, Changes, "7.0.0"),
        NotHere("bumpepoch", 2, Changes, "3.0.0"),
        NotHere("count-failure-reports", 3, Admin | Stale, "3.0.0"),
        NotHere("delslots", -3, Changes, "3.0.0"),
        NotHere("delslotsrange", -4, Changes, "7.0.0"),
        NotHere("failover", -2, Changes, "3.0.0"),
        NotHere("flushslots", 2, Changes, "3.0.0"),
        NotHere("forget", 3, Changes, "3.0.0"),
        NotHere("help", 2, Always, "5.0.0"),
        NotHere("links", 2, Stale, "7.0.0"),
        NotHere("meet", -4, Changes, "3.0.0"),
        NotHere("replicas", 3, Admin | Stale, "5.0.0"),
        NotHere("replicate", 3, Changes, "3.0.0"),
        NotHere("reset", -2, Admin | NoScript | Stale, "3.0.0"),
        NotHere("saveconfig", 2, Changes, "3.0.0"),
        NotHere("set-config-epoch", 3, Changes, "3.0.0"),
        NotHere("setslot", -4, Changes, "3.0.0"),
        NotHere("slaves", 3, Admin | Stale, "3.0.0"),
    ];

    private static CommandSpec NotHere(string name, int arity, CommandFlags flags, string since) =>
        new(Group, "cluster|" + name, arity, flags, NoKey, ClusterCommands.NotHere) { Since = since };

    private static CommandSpec RemoveSubcommand() =>
        new(Group, "kvcluster|remove", -3, ForOperators | NoMulti, NoKey, KvClusterCommands.Remove)
        {
            Traits = CommandTraits.OnAnyNode,
            TraitsOfCall = static call => call.Count <= 3 ? CommandTraits.Audited : default,
            Syntax = "name [STATUS]",
            Summary = "Retire a running node of this group without losing a write, or return the progress of that",
            Since = "0.5.0",
        };

    private static CommandSpec[] KvClusterSubcommands() =>
    [
        new(Group, "kvcluster|show", 2, ForOperators, NoKey, KvClusterCommands.Show)
        {
            Traits = CommandTraits.ReportsLoading | CommandTraits.Status,
            Summary = "Return every member with its name, address, roles, status and reachability",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|status", 2, ForOperators, NoKey, KvClusterCommands.Status)
        {
            Traits = CommandTraits.ReportsLoading,
            Summary = "Return the membership of this node",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|members", 2, ForOperators, NoKey, KvClusterCommands.Members)
        {
            Traits = CommandTraits.ReportsLoading,
            Summary = "Return the addresses of the members",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|leader", -2, ForOperators, NoKey, KvClusterCommands.Leader)
        {
            Traits = CommandTraits.OnAnyNode,
            TraitsOfCall = static call => call.Count != 2 ? CommandTraits.Audited : default,
            Syntax = "[name]",
            Summary = "Return the name of the command leader, or ask it to hand over to the named node",
            Since = "0.1.0",
        },
    ];

    private static CommandSpec[] OperationSubcommands() =>
    [
        new(Group, "kvcluster|leave", 3, ForOperators, NoKey, KvClusterCommands.Leave)
        {
            Traits = CommandTraits.Audited,
            Syntax = "node",
            Summary = "Ask a member, by its name or address, to leave gracefully",
            Since = "0.1.0",
        },
        RemoveSubcommand(),
        new(Group, "kvcluster|down", 3, ForOperators, NoKey, KvClusterCommands.Down)
        {
            Traits = CommandTraits.Audited,
            Syntax = "node",
            Summary = "Remove a dead member by name or address",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|down-unreachable", -2, ForOperators | NoMulti, NoKey, KvClusterCommands.DownUnreachable)
        {
            Traits = CommandTraits.Audited,
            Syntax = "[FORCE]",
            Summary = "Remove all unreachable members that are out of contact; a majority only with FORCE",
            Since = "0.4.0",
        },
        new(Group, "kvcluster|join", 3, ForOperators, NoKey, KvClusterCommands.Join)
        {
            Traits = CommandTraits.Joins | CommandTraits.Audited,
            Syntax = "address",
            Summary = "Join another node's cluster, if this node is not yet in one",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|heal", 2, ForOperators, NoKey, KvClusterCommands.Heal)
        {
            Traits = CommandTraits.Audited,
            Summary = "Merge a split cluster by moving the nodes of the smaller side",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|events", -2, ForOperators, NoKey, KvClusterCommands.Events)
        {
            Syntax = "[since]",
            Summary = "Return recent membership events, or those after a given event number",
            Since = "0.1.0",
        },
        new(Group, "kvcluster|on", -4, ForOperators | NoMulti | Routed, NoKey, OnNodeCommand.On)
        {
            TraitsOfCall = static call => call.Has(3, "INFO"u8) ? CommandTraits.Status : default,
            Reach = Reach.Node,
            Syntax = "node command [arg [arg ...]]",
            Summary = "Run a command that is about one node on the named node, and return its reply",
            Since = "0.1.0",
            Complexity = "Depends on the command.",
        },
        ContainerCommands.HelpOf(Group, "kvcluster", "0.1.0", ForOperators),
    ];
}
