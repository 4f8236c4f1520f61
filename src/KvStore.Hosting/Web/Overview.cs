using KvStore.Commands.Views.Health;
using KvStore.Commands.Views.Shards;
using KvStore.Core.Slots;
using KvStore.Node.Observation;

namespace KvStore.Hosting.Web;

/// <summary>The body of <c>/api/v1/overview</c>: the cluster as this node sees it.</summary>
/// <param name="Status">The contents of <c>/status.json</c>.</param>
/// <param name="Warnings">The warnings, with their actions.</param>
/// <param name="Advice">The findings that are not problems.</param>
/// <param name="Groups">All groups, also if there is only one.</param>
/// <param name="Slots">The slot map, as runs of slots.</param>
/// <param name="Rebalance">The running rebalance; null if there is none.</param>
internal sealed record Overview(
    PageModel Status,
    IReadOnlyList<Concern> Warnings,
    IReadOnlyList<Concern> Advice,
    IReadOnlyList<GroupLine> Groups,
    IReadOnlyList<SlotRun> Slots,
    RebalanceLine? Rebalance)
{
    public static Overview Of(NodeStatus status, TimeSpan silence, long nowMs) => new(
        PageModel.Of(status, silence, nowMs),
        [.. Concerns.All(status).Where(static c => !c.IsAdvice)],
        [.. Concerns.All(WithoutClientNames(status)).Where(static c => c.IsAdvice)],
        status.Shards is null ? [] : GroupLine.All(status.Shards),
        status.Shards is null ? [] : SlotRuns(status.Shards),
        status.Shards is { IsRebalancing: true } shards ? RebalanceLine.Of(shards) : null);

    // Every user may read the overview. The list of clients, to which the advice links, needs a permission.
    private static NodeStatus WithoutClientNames(NodeStatus status) =>
        status with { Slowed = [.. status.Slowed.Select(static slowed => slowed with { Clients = [] })] };

    private static List<SlotRun> SlotRuns(ShardStatus shards)
    {
        var runs = new List<SlotRun>();
        for (var range = 0; range < RangeSet.Ranges; range++)
        {
            var owner = shards.Groups.FirstOrDefault(g => g.Slots.Owned.Unpinned.Contains(range))?.Name;
            var target = shards.Groups.FirstOrDefault(g => g.Slots.Target.Unpinned.Contains(range))?.Name;
            var first = range * RangeSet.SlotsPerRange;
            var isMoving = shards.Map.Move is { DroppedBy: null } move && move.Region.Unpinned.Contains(range);
            var run = new SlotRun(first, first + RangeSet.SlotsPerRange - 1, owner, target ?? owner, isMoving);
            if (runs is [.., var last] && last with { First = run.First, Last = run.Last } == run)
                runs[^1] = last with { Last = run.Last };
            else
                runs.Add(run);
        }
        return runs;
    }
}

/// <summary>Adjacent slots with the same owner, and the same owner after the rebalance.</summary>
internal sealed record SlotRun(int First, int Last, string? Owner, string? Target, bool IsMoving);

/// <summary>A running rebalance.</summary>
/// <param name="SlotsLeft">The slots that have yet to change owner.</param>
/// <param name="WaitingFor">Why it cannot advance; null if it can.</param>
/// <param name="Move">The current move; null between two moves.</param>
internal sealed record RebalanceLine(int SlotsLeft, string? WaitingFor, MoveLine? Move)
{
    public static RebalanceLine Of(ShardStatus shards) => new(
        shards.SlotsLeft,
        shards.Obstacle,
        shards.Map.Move is not { } move ? null : new MoveLine(
            move.From,
            move.To,
            move.Region.Ranges.Count * RangeSet.SlotsPerRange,
            move.Phase.ToString().ToLowerInvariant(),
            shards.MoveProgress.Keys,
            shards.MoveProgress.TotalKeys));
}

/// <summary>One move, and how many of its keys have been copied or deleted.</summary>
internal sealed record MoveLine(string From, string To, int Slots, string Phase, long Keys, long TotalKeys);
