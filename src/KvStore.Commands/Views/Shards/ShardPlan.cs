using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;

namespace KvStore.Commands.Views.Shards;

/// <summary>An even distribution of the slots over the groups, checked against the nodes' state.</summary>
internal sealed class ShardPlan
{
    private const int IdBytes = 6;

    private ShardPlan(ShardStatus status, IReadOnlyList<GroupSlots> groups)
    {
        Groups = groups;
        Moves =
        [
            .. from move in RebalancePlanner.Moves(groups)
               let donor = status[move.From.Name]
               let share = move.Ranges.Count / (double)move.From.Owned.Count
               let bytes = (long)(donor.MemoryBytes * share)
               select new PlannedMove(donor.Name, move.To.Name, move.Ranges, (long)(donor.Keys * share), bytes),
        ];
        ChangesMap = groups.Any(g => g != status.Map[g.Name]);
        var text = string.Join('\n', groups.Select(static g => $"{g.Name} {g.Owned} {g.Target} {g.IsDraining}"));
        Id = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, IdBytes);
    }

    /// <summary>Equal for plans that do the same, on whichever node they were made.</summary>
    public string Id { get; }

    /// <summary>The groups with their targets.</summary>
    public IReadOnlyList<GroupSlots> Groups { get; }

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
        plan = refusal is null ? new(status, RebalancePlanner.Balance(groups)) : null;
        refusal ??= plan!.RefusalByNodes(status);
        return refusal is null;
    }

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
            return "a rebalance is running; wait for it, or cancel it";
        if (groups.TrueForAll(static g => g.IsDraining))
            return "no group would be left to own the slots; add a group first";
        return groups.Count > SlotMap.MaxGroups ? $"a cluster has at most {SlotMap.MaxGroups} groups" : null;
    }

    private string? RefusalByNodes(ShardStatus status)
    {
        foreach (var move in Moves)
        {
            if (status[move.To].Shortfall is { } shortfall)
                return $"group {move.To} is not complete and cannot take slots: {shortfall}";
            if (status[move.From].IsDown)
                return $"group {move.From} cannot give up slots: it has no node that serves";
        }
        return RebalancePlanner.RefusalByMemory(Groups, [.. status.Groups.SelectMany(static g => g.Live)]) is { } full
            ? $"the plan does not fit: {full}"
            : null;
    }
}

/// <summary>Slots that change owner. Keys and bytes assume an even spread within the donor.</summary>
internal sealed record PlannedMove(string From, string To, RangeSet Ranges, long Keys, long Bytes);
