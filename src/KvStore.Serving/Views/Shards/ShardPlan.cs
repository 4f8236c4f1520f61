using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;

namespace KvStore.Serving.Views.Shards;

/// <summary>A distribution of the slots and pins over the groups, checked against the nodes' state.</summary>
internal sealed class ShardPlan
{
    public static readonly string TooManyGroups = $"a cluster has at most {SlotMap.MaxGroups} groups";

    private const string IsRunning = "a rebalance is running; wait for it, or cancel it";
    private const int IdBytes = 6;

    private ShardPlan(ShardStatus status, SlotMap map)
    {
        var groups = map.Groups;
        Map = map;
        Moves =
        [
            .. from move in RebalancePlanner.Moves(groups)
               let size = RebalancePlanner.Estimate(move.From, move.Region, status[move.From.Name].Live)
               select new PlannedMove(move.From.Name, move.To.Name, move.Region, size.Keys, size.Bytes),
        ];
        ChangesMap = groups.Any(g => g != status.Map[g.Name]) || !map.Pins.Equals(status.Map.Pins);
        var text = string.Join('\n', groups.Select(static g => $"{g.Name} {g.Owned} {g.Target} {g.IsDraining}"));
        Id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, IdBytes);
    }

    /// <summary>Equal for plans that do the same, on whichever node they were made.</summary>
    public string Id { get; }

    /// <summary>The map with the targets and pins.</summary>
    public SlotMap Map { get; }

    public IReadOnlyList<PlannedMove> Moves { get; }

    /// <summary>False if there is nothing to do. Draining an empty group changes the map without a move.</summary>
    public bool ChangesMap { get; }

    /// <summary>Makes a plan, or says why there can be none.</summary>
    /// <param name="status">The cluster.</param>
    /// <param name="drained">The groups to empty. Groups that were drained earlier stay empty.</param>
    /// <param name="undrained">The groups that get slots again, although they were drained earlier.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="refusal">The reason, as a sentence.</param>
    public static bool TryCreate(
        ShardStatus status,
        IReadOnlySet<string> drained,
        IReadOnlySet<string> undrained,
        [NotNullWhen(true)] out ShardPlan? plan,
        [NotNullWhen(false)] out string? refusal)
    {
        var groups = Candidates(status, drained, undrained);
        refusal = RefusalOfRequest(status, drained, undrained, groups);
        plan = refusal is null ? new(status, RebalancePlanner.Balance(status.Map.With(groups), LiveIn(status))) : null;
        refusal ??= plan!.RefusalByNodes(status);
        return refusal is null;
    }

    /// <summary>As above, for a change of one pin.</summary>
    public static bool TryCreate(
        ShardStatus status,
        PinChange change,
        [NotNullWhen(true)] out ShardPlan? plan,
        [NotNullWhen(false)] out string? refusal)
    {
        refusal = status.IsRebalancing ? IsRunning : change.RefusalIn(status);
        plan = refusal is null ? new(status, change.ApplyTo(status.Map)) : null;
        refusal ??= plan!.RefusalByNodes(status);
        return refusal is null;
    }

    private static NodeHeartbeat[] LiveIn(ShardStatus status) => [.. status.Groups.SelectMany(static g => g.Live)];

    // A group without slots whose nodes are gone counts as drained, so that the map forgets it. Naming a group that is
    // still forming only leaves it out of this plan.
    private static List<GroupSlots> Candidates(
        ShardStatus status, IReadOnlySet<string> drained, IReadOnlySet<string> undrained) =>
    [
        .. from candidate in status.Groups
           let isNamed = drained.Contains(candidate.Name)
           let isGone = candidate.Slots.Owned.IsEmpty && !candidate.Live.Any()
           let isNew = !status.Map.Groups.Contains(candidate.Slots)
           where !isNew || !(isGone || (isNamed && candidate.Shortfall is not null))
           let staysEmpty = (candidate.Slots.IsDraining || isGone) && !undrained.Contains(candidate.Name)
           select candidate.Slots with { IsDraining = isNamed || staysEmpty },
    ];

    private static string? RefusalOfRequest(
        ShardStatus status, IReadOnlySet<string> drained, IReadOnlySet<string> undrained, List<GroupSlots> groups)
    {
        if (drained.Concat(undrained).FirstOrDefault(name => !status.Groups.Any(g => g.Name == name)) is { } unknown)
            return $"there is no group '{unknown}'; KVSHARDS STATUS lists them";
        if (drained.FirstOrDefault(undrained.Contains) is { } both)
            return $"group {both} cannot be both drained and undrained";
        if (status.IsRebalancing)
            return IsRunning;
        if (groups.TrueForAll(static g => g.IsDraining))
            return "no group would be left to own the slots; add a group first";
        return groups.Count > SlotMap.MaxGroups ? TooManyGroups : null;
    }

    private string? RefusalByNodes(ShardStatus status)
    {
        foreach (var move in Moves)
        {
            if (status[move.To] is { Shortfall: { } shortfall, IsServedByMajority: false })
                return $"group {move.To} is not complete and cannot take slots: {shortfall}";
            if (status[move.From].IsDown)
                return $"group {move.From} cannot give up slots: it has no node that serves";
        }
        return RebalancePlanner.RefusalByMemory(Map.Groups, LiveIn(status)) is { } full
            ? $"the plan does not fit: {full}"
            : null;
    }
}

/// <summary>Keys that change owner. Keys and bytes assume an even spread within the donor.</summary>
internal sealed record PlannedMove(string From, string To, KeyRegion Region, long Keys, long Bytes);
