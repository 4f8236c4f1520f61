using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Chooses the next slot map from the current one and the nodes' cards. It runs on the leader of the first group. All
/// progress is in the map, so any node can resume it, and two at once only compete for the next epoch.
/// </summary>
internal sealed class Rebalancer(ReplicaContext context, MapProposer proposer)
{
    /// <summary>A fence is lifted after this long, whatever the move waits for.</summary>
    private const long MaxFenceMs = 10_000;

    /// <summary>The pause after an aborted attempt, so that a lasting fault does not cause a busy loop.</summary>
    private const long RetryMs = 1_000;

    private (long Attempt, long SinceMs) _fence;
    private long _retryAtMs;
    private PlanRequest? _request;

    public void OnRequest(PlanRequest request) => _request = request;

    /// <summary>The map that should follow; null if nothing should change now.</summary>
    /// <param name="map">The current map.</param>
    /// <param name="nodes">The cards of the live nodes, this one included.</param>
    public SlotMap? Next(SlotMap map, IReadOnlyList<NodeCard> nodes)
    {
        if (map.Move is { Phase: MovePhase.Aborted })
            _retryAtMs = context.ElapsedMs + RetryMs;
        var next = Found(map)
            ?? ApplyRequest(map, nodes)
            ?? (map.Move is { } move ? Advance(map, move, nodes) : StartMove(map, nodes) ?? Tidy(map, nodes));
        if (next is null)
            return null;
        return next with
        {
            Epoch = map.Epoch + 1,
            Lineage = map.Lineage == 0 ? context.Identity.Incarnation.Value : map.Lineage,
            Keepers = next.FirstGroup == context.Settings.Group.Name ? proposer.Voters : next.Keepers,
        };
    }

    private static NodeCard? LeaderOf(string group, IReadOnlyList<NodeCard> nodes) =>
        nodes.FirstOrDefault(n => n.Group == group && n.Is(NodeTraits.Leader | NodeTraits.Eligible));

    private static MoveReport ReportOf(NodeCard? node, SlotMove move) =>
        node?.Move.Attempt == move.Attempt ? node.Move : MoveReport.None;

    private static SlotMap Enter(SlotMap map, MovePhase phase) => map with { Move = map.Move! with { Phase = phase } };

    // Every group keeps what it owns, and an unfinished move is aborted.
    private static SlotMap Stop(SlotMap map, RebalanceState plan)
    {
        var stopped = (map with { Plan = plan }).With(
            map.Groups.Select(static g => g with { Target = g.Owned, IsDraining = g.IsDraining && g.Owned.IsEmpty }));
        return map.Move is { DroppedBy: null } ? Enter(stopped, MovePhase.Aborted) : stopped;
    }

    private SlotMap? Found(SlotMap map) => context.Settings.Group.Name is var group && map.FirstGroup != group
        ? map with { Founder = group, FirstGroup = group, Groups = [new(group, RangeSet.All, RangeSet.All)] }
        : null;

    private SlotMap? ApplyRequest(SlotMap map, IReadOnlyList<NodeCard> nodes)
    {
        if (_request is not { } request || request.Number != map.Plan.Number + 1)
            return null;
        var plan = new RebalanceState(request.Number, request.Author, request.EntriesPerSecond, Error: "");
        if (request.Groups is null)
        {
            // Nothing else ends a move whose cleanup waits for a group that is gone for good.
            var isOrphaned = map.Move?.DroppedBy is { } group && !nodes.Any(n => n.Group == group);
            return Stop(isOrphaned ? map with { Move = null } : map, plan);
        }
        var planned = map.With(map.Groups.Select(static g => g with { Target = RangeSet.None }))
            .With(request.Groups.Select(g => g with { Owned = map[g.Name].Owned }));
        return planned.Groups.Count <= SlotMap.MaxGroups ? planned with { Plan = plan } : null;
    }

    private SlotMap? Advance(SlotMap map, SlotMove move, IReadOnlyList<NodeCard> nodes)
    {
        if (move.DroppedBy is { } group)
        {
            var isDropped = nodes.Any(n => n.Group == group && ReportOf(n, move).Stage == MoveStage.Dropped);
            return isDropped ? map with { Move = null } : null;
        }
        var sender = nodes.FirstOrDefault(n => n.Replica == move.Sender);
        var importer = nodes.FirstOrDefault(n => n.Replica == move.Importer);
        var (sent, imported) = (ReportOf(sender, move), ReportOf(importer, move));
        if (move.Phase == MovePhase.Fenced && imported.Stage == MoveStage.Delivered)
        {
            var (donor, receiver) = (map[move.From], map[move.To]);
            var moved = map.With(
                donor with { Owned = donor.Owned.Without(move.Ranges) },
                receiver with { Owned = receiver.Owned.With(move.Ranges) });
            return Enter(moved with { Clock = Math.Max(map.Clock, imported.Clock) }, MovePhase.Committed);
        }
        if (imported.Stage == MoveStage.Refused)
            return Stop(map, map.Plan with { Error = imported.Error });
        if (sender is null || importer is null || sent.Stage == MoveStage.Failed)
            return Enter(map, MovePhase.Aborted);
        var isWhole = sender.Missing.Length == 0 && importer.Missing.Length == 0;
        if (move.Phase == MovePhase.Copying)
            return sent.Stage == MoveStage.Copied && isWhole ? Enter(map, MovePhase.Fenced) : null;
        if (_fence.Attempt != move.Attempt)
            _fence = (move.Attempt, context.ElapsedMs);
        return !isWhole || context.ElapsedMs - _fence.SinceMs > MaxFenceMs ? Enter(map, MovePhase.Aborted) : null;
    }

    private SlotMap? StartMove(SlotMap map, IReadOnlyList<NodeCard> nodes)
    {
        if (context.ElapsedMs < _retryAtMs)
            return null;
        foreach (var (from, to, ranges) in RebalancePlanner.Moves(map.Groups))
        {
            if (LeaderOf(from.Name, nodes) is not { Missing: "" } sender
                || LeaderOf(to.Name, nodes) is not { Missing: "" } importer
                || importer.Epoch != map.Epoch)
                continue;
            // An aborted move would delete them.
            if (importer.StrayKeys > 0)
            {
                var error = $"group {to.Name} stores {importer.StrayKeys} keys in slots that it does not own";
                return Stop(map, map.Plan with { Error = error });
            }
            var rangeBytes = Math.Max(RebalancePlanner.EstimateBytes(from, ranges.Highest(1), nodes), 1);
            var count = (int)Math.Clamp(context.Settings.Group.MoveBytes / rangeBytes, 1, RangeSet.Ranges);
            return map with
            {
                Move = new(
                    map.Epoch + 1, from.Name, to.Name, ranges.Highest(count), sender.Replica, importer.Replica,
                    MovePhase.Copying),
            };
        }
        return null;
    }

    private SlotMap? Tidy(SlotMap map, IReadOnlyList<NodeCard> nodes)
    {
        // This also makes the first map, which needs every voter, before an operator waits for it.
        if (!map.Keepers.SequenceEqual(proposer.Voters))
            return map;
        if (map.IsRebalancing)
            return null;
        if (map[map.FirstGroup] is { IsDraining: true })
            return HandOver(map, nodes);
        // A drained group is forgotten once its nodes have stopped.
        if (map.Groups.FirstOrDefault(g => g.IsDraining && !nodes.Any(n => n.Group == g.Name)) is { } gone)
            return map with { Groups = [.. map.Groups.Where(g => g != gone)] };
        return context.Settings.Group.RebalancesAutomatically ? AddCompleteGroups(map, nodes) : null;
    }

    private static SlotMap? HandOver(SlotMap map, IReadOnlyList<NodeCard> nodes)
    {
        var heir = map.Groups.FirstOrDefault(g => !g.Owned.IsEmpty && LeaderOf(g.Name, nodes) is { Missing: "" });
        ReplicaId[] keepers =
        [
            .. nodes.Where(n => n.Group == heir?.Name && n.Is(NodeTraits.Voter | NodeTraits.Serving))
                .Select(static n => n.ReplicaId).Order(),
        ];
        return keepers.Length == 0 ? null : map with { FirstGroup = heir!.Name, Keepers = keepers };
    }

    // Only for groups that are not in the map yet, so that a cancelled rebalance stays cancelled.
    private SlotMap? AddCompleteGroups(SlotMap map, IReadOnlyList<NodeCard> nodes)
    {
        var settings = context.Settings;
        var needed = Math.Max(settings.Group.ReplicationFactor, settings.LeastVoters);
        GroupSlots[] added =
        [
            .. nodes.Where(n => n.Is(NodeTraits.Eligible) && !map.Groups.Any(g => g.Name == n.Group))
                .CountBy(static n => n.Group, StringComparer.Ordinal)
                .Where(group => group.Value >= needed)
                .Select(group => map[group.Key])
                .Take(SlotMap.MaxGroups - map.Groups.Count),
        ];
        if (added.Length == 0)
            return null;
        var groups = RebalancePlanner.Balance(map.Groups.Concat(added));
        var plan = new RebalanceState(
            map.Plan.Number + 1, context.Identity.Incarnation, settings.Group.EntriesPerSecond,
            RebalancePlanner.RefusalByMemory(groups, nodes) ?? "");
        return map.With(plan.Error.Length == 0 ? groups : added) with { Plan = plan };
    }
}
