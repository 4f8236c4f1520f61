using KvStore.Commands.Execution;
using static KvStore.Commands.Execution.CommandFlags;
using static KvStore.Commands.Execution.KeyPositions;

namespace KvStore.Serving.Families.Shards;

/// <summary>The commands about groups and rebalancing. Not in Redis.</summary>
internal static class ShardTable
{
    private static readonly CommandGroup Group = CommandGroup.Cluster;
    private const string Since = "0.1.0";
    private const CommandFlags Asks = NoScript | Stale | Extension;
    private const CommandFlags Changes = Asks | Admin | NoMulti;

    public static CommandSpec[] Commands { get; } =
    [
        new(Group, "kvshards", -2, Extension, NoKey, ContainerCommands.Container)
        {
            Summary = "A container for commands about groups and rebalancing",
            Since = Since,
            Subcommands = Subcommands(),
        },
    ];

    private static CommandSpec[] Subcommands() =>
    [
        new(Group, "kvshards|status", 2, Asks | Always, NoKey, KvShardsCommands.Status)
        {
            Traits = CommandTraits.ReportsLoading,
            Summary = "Return the groups with their slots, keys and nodes, and the state of the rebalance",
            Since = Since,
        },
        new(Group, "kvshards|plan", -2, Asks, NoKey, KvShardsCommands.Plan)
        {
            Syntax = "[UNDRAIN group [UNDRAIN group ...]] [DRAIN group [group ...]]",
            Summary = "Return the moves that would spread the slots evenly, without starting them",
            Since = Since,
        },
        new(Group, "kvshards|start", -2, Changes, NoKey, KvShardsCommands.Start)
        {
            Traits = CommandTraits.Audited,
            Syntax = "[PLAN id] [THROTTLE entries-per-second] [DISCARDSTRAYS] [UNDRAIN group [UNDRAIN group ...]] "
                + "[DRAIN group [group ...]]",
            Summary = "Start a rebalance; with an id, only if the plan is still the same",
            Since = Since,
        },
        new(Group, "kvshards|throttle", 3, Changes, NoKey, KvShardsCommands.Throttle)
        {
            Traits = CommandTraits.Audited,
            Syntax = "entries-per-second",
            Summary = "Change the throttle of the running rebalance; 0 removes it",
            Since = Since,
        },
        new(Group, "kvshards|cancel", 2, Changes, NoKey, KvShardsCommands.Cancel)
        {
            Traits = CommandTraits.Audited,
            Summary = "Stop the rebalance, or dismiss its error; slots that have moved stay with their new group",
            Since = Since,
        },
        .. OnPins(),
        ContainerCommands.HelpOf(Group, "kvshards", Since, Asks | Always),
    ];

    private static CommandSpec[] OnPins() =>
    [
        new(Group, "kvshards|pin", -4, Changes, NoKey, PinCommands.Pin)
        {
            Databases = DatabaseUse.SecondArgument,
            Syntax = "database prefix [group]",
            Summary = "Keep the keys with a prefix in one group, or move them to another; an empty prefix is all keys",
            Since = Since,
        },
        new(Group, "kvshards|unpin", 4, Changes, NoKey, PinCommands.Unpin)
        {
            Databases = DatabaseUse.SecondArgument,
            Syntax = "database prefix",
            Summary = "Remove a pin, and move its keys to the groups of their slots",
            Since = Since,
        },
        new(Group, "kvshards|crossings", 2, Asks | Admin, NoKey, PinCommands.Crossings)
        {
            Traits = CommandTraits.NeedsAllDatabases,
            Summary = "Return the pins that recent commands would need once the keys are on several groups",
            Since = Since,
        },
    ];
}
