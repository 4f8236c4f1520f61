using System.Diagnostics.CodeAnalysis;
using KvStore.Core.Slots;
using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Sharding;

/// <summary>
/// Chooses the next slot map from the current one and the nodes' heartbeats. It runs on the leader of the first group.
/// All progress is in the map, so any node can resume it, and two at once only compete for the next epoch.
/// </summary>
internal sealed class Rebalancer(ReplicaContext context, Registrations registrations, MapProposer proposer)
{
    /// <summary>A fence is lifted after this long, whatever the move waits for.</summary>
    private const long MaxFenceMs = 10_000;

    /// <summary>The pause after an aborted attempt, so that a lasting fault does not cause a busy loop.</summary>
    private const long RetryMs = 1_000;

    /// <summary>
    /// A group counts as gone once none of its nodes has been heard for this long, which a restart is not.
    /// </summary>
    private const long GoneMs = 60_000;

    // For each group of the map without a live node: since when, as far as this node has been the rebalancer.
    private Dictionary<string, long> _silentSinceMs = [with(StringComparer.Ordinal)];
    private long _lastStepMs;
    private (long Attempt, long SinceMs) _fence;
    private long _retryAtMs;
    private PlanRequest? _request;

    public void OnRequest(PlanRequest request) => _request = request;

    /// <summary>The map that should follow; null if nothing should change now.</summary>
    /// <param name="map">The current map.</param>
    /// <param name="nodes">The heartbeats of the live nodes, this one included.</param>
    public SlotMap? Next(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        if (map.Move is { Phase: MovePhase.Aborted })
            _retryAtMs = context.ElapsedMs + RetryMs;
        NoteSilentGroups(map, nodes);
        var next = Found(map) ?? ApplyRequest(map, nodes) ?? FollowPlan(map, nodes);
        if (next is null)
            return null;
        CheckOwners(map, next);
        return next with
        {
            Epoch = map.Epoch + 1,
            Lineage = map.Lineage == 0 ? registrations.Registry.Generation : map.Lineage,
            Acceptors = next.FirstGroup == context.Settings.Group.Name ? proposer.Voters : next.Acceptors,
        };
    }

    private static NodeHeartbeat? LeaderOf(string group, IReadOnlyList<NodeHeartbeat> nodes) =>
        nodes.FirstOrDefault(n => n.Group == group && n.Is(NodeTraits.Leader | NodeTraits.Eligible));

    // 0 unless the group's serving nodes agree on one.
    private static ulong GenerationOf(GroupSlots group, IReadOnlyList<NodeHeartbeat> nodes) =>
        nodes.Where(n => n.Group == group.Name && n.Is(NodeTraits.Serving)).Select(static n => n.Generation)
            .Distinct().ToList() is [var only] ? only : 0;

    private static MoveReport ReportOf(NodeHeartbeat? node, SlotMove move) =>
        node?.Move.Attempt == move.Attempt ? node.Move : MoveReport.None;

    // A node that is stopping, refuses writes or has a wrong clock would keep the ranges fenced in vain.
    private static bool CanGoOn([NotNullWhen(true)] NodeHeartbeat? node, MoveReport report) =>
        node is not null && node.Is(NodeTraits.Eligible) && report.Stage != MoveStage.Failed;

    private static SlotMap Enter(SlotMap map, MovePhase phase) => map with { Move = map.Move! with { Phase = phase } };

    // Every group keeps what it owns, and an unfinished move is aborted.
    private static SlotMap Stop(SlotMap map, RebalanceState plan)
    {
        var stopped = (map with { Plan = plan, Pins = PinPlanner.StayWhereWhole(map) }).With(
            map.Groups.Select(static g => g with { Target = g.Owned, IsDraining = g.IsDraining && g.Owned.IsEmpty }));
        return map.Move is { DroppedBy: null } ? Enter(stopped, MovePhase.Aborted) : stopped;
    }

    private void CheckOwners(SlotMap map, SlotMap next)
    {
        CorruptStateException.ThrowUnless(
            SlotMapFormat.CoversOnce(next.Groups.Select(static g => g.Owned), next.Pins),
            "The next slot map does not give each slot exactly one owner.");
        var isFirst = map.FirstGroup != context.Settings.Group.Name;
        var isCommit = map.Move?.Phase == MovePhase.Fenced && next.Move?.Phase == MovePhase.Committed;
        CorruptStateException.ThrowUnless(
            isFirst || isCommit || next.Groups.All(g => g.Owned == next.Pins.Translate(map[g.Name].Owned, map.Pins)),
            "The next slot map changes the owner of slots that were not fenced.");
        CorruptStateException.ThrowUnless(
            next.Move is null || next.Pins.HasSameKeys(map.Pins), "The next slot map changes the pins during a move.");
    }

    private void NoteSilentGroups(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        if (context.ElapsedMs - _lastStepMs > context.Times.TimeoutMs)
            _silentSinceMs.Clear();
        _lastStepMs = context.ElapsedMs;
        _silentSinceMs = map.Groups.Select(static g => g.Name).Where(group => !nodes.Any(n => n.Group == group))
            .ToDictionary(static g => g, g => _silentSinceMs.GetValueOrDefault(g, _lastStepMs), StringComparer.Ordinal);
    }

    private bool IsGone(string group) =>
        _silentSinceMs.TryGetValue(group, out var sinceMs) && context.ElapsedMs - sinceMs > GoneMs;

    private SlotMap? Found(SlotMap map)
    {
        var group = context.Settings.Group.Name;
        if (map.FirstGroup == group)
            return null;
        return map with
        {
            Founder = group,
            FirstGroup = group,
            Groups = [new(group, RangeSet.All, RangeSet.All)],
            Move = null,
            Pins = PinTable.None,
        };
    }

    private SlotMap? ApplyRequest(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        if (_request is not { } request || request.Number != map.Plan.Number + 1)
            return null;
        var plan = new RebalanceState(request.Number, request.Author, request.EntriesPerSecond, Error: "")
        {
            DiscardsStrays = request.DiscardsStrays,
        };
        if (request.Groups is null)
        {
            // Nothing else ends a move whose cleanup waits for a group that is gone for good.
            var isOrphaned = map.Move?.DroppedBy is { } group && IsGone(group);
            return Stop(isOrphaned ? map with { Move = null } : map, plan);
        }
        // A pin leaves only by dissolving, and a move reads its region by the pins that it began with.
        var keepsPins = map.Pins.All.All(pin => request.Pins.Find(pin.Database, pin.Prefix)?.Number == pin.Number);
        var disturbsMove = map.Move is not null && !request.Pins.HasSameKeys(map.Pins);
        if (!keepsPins || disturbsMove)
            return null;
        map = map.WithPins(request.Pins);
        var planned = map.With(map.Groups.Select(static g => g with { Target = RangeSet.None }))
            .With(request.Groups.Select(g => g with
            {
                Owned = map[g.Name].Owned,
                // Changing the throttle of a running plan does not confirm a group that has lost its data.
                Generation = map.IsRebalancing && map[g.Name].Generation is > 0 and var known
                    ? known
                    : GenerationOf(g, nodes),
            }));
        return planned.Groups.Count <= SlotMap.MaxGroups ? planned with { Plan = plan } : null;
    }

    private SlotMap? FollowPlan(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        if (map.Move is { } move)
            return Advance(map, move, nodes);
        return StartMove(map, nodes) ?? Tidy(map, nodes);
    }

    private SlotMap? Advance(SlotMap map, SlotMove move, IReadOnlyList<NodeHeartbeat> nodes)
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
                donor with { Owned = donor.Owned.Without(move.Region) },
                receiver with { Owned = receiver.Owned.With(move.Region) });
            return Enter(moved with { Clock = Math.Max(map.Clock, imported.Clock) }, MovePhase.Committed);
        }
        if (imported.Stage == MoveStage.Refused)
            return Stop(map, map.Plan with { Error = imported.Error });
        if (!CanGoOn(sender, sent) || !CanGoOn(importer, imported))
            return Enter(map, MovePhase.Aborted);
        var isWhole = sender.Missing.Length == 0 && importer.Missing.Length == 0;
        var isCopied = sent.Stage == MoveStage.Copied && imported.Stage != MoveStage.Waiting;
        if (move.Phase == MovePhase.Copying)
            return isCopied && isWhole ? Enter(map, MovePhase.Fenced) : null;
        if (_fence.Attempt != move.Attempt)
            _fence = (move.Attempt, context.ElapsedMs);
        return !isWhole || context.ElapsedMs - _fence.SinceMs > MaxFenceMs ? Enter(map, MovePhase.Aborted) : null;
    }

    private SlotMap? StartMove(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        if (context.ElapsedMs < _retryAtMs)
            return null;
        foreach (var (from, to, region) in RebalancePlanner.Moves(map.Groups))
        {
            if (ClockSkew(from.Name, to.Name, nodes) is { } skew)
                return Stop(map, map.Plan with { Error = skew });
            if (LeaderOf(from.Name, nodes) is not { Missing: "" } sender
                || LeaderOf(to.Name, nodes) is not { Missing: "" } importer
                || importer.Epoch != map.Epoch)
                continue;
            var move = new SlotMove(
                map.Epoch + 1, from.Name, to.Name, NextPart(from, region, nodes), sender.Replica, importer.Replica,
                MovePhase.Copying);
            var hasStrays = !importer.Strays.Within(move.Region).IsEmpty;
            var error = Refounded(from, nodes) ?? Refounded(to, nodes);
            if (hasStrays && !map.Plan.DiscardsStrays)
                error ??= $"group {to.Name} stores {importer.StrayKeys} keys in slots that it does not own";
            if (error is not null)
                return Stop(map, map.Plan with { Error = error });
            // The cleanup of an aborted move deletes the orphaned keys.
            return map with { Move = hasStrays ? move with { Phase = MovePhase.Aborted } : move };
        }
        return null;
    }

    private KeyRegion NextPart(GroupSlots donor, KeyRegion moving, IReadOnlyList<NodeHeartbeat> nodes)
    {
        if (PinPlanner.WholePinsIn(moving) is { IsEmpty: false } pins)
            return pins;
        var rangeBytes = RebalancePlanner.Estimate(donor, moving.InRanges(moving.Ranges.Highest(1)), nodes).Bytes;
        var count = Math.Clamp(context.Settings.Group.MoveBytes / Math.Max(rangeBytes, 1), 1, RangeSet.Ranges);
        return moving.InRanges(moving.Ranges.Highest((int)count));
    }

    // The nodes with the group's earlier data may return, and would then have keys in slots that have moved away.
    private static string? Refounded(GroupSlots group, IReadOnlyList<NodeHeartbeat> nodes)
    {
        var generation = GenerationOf(group, nodes);
        if (generation != 0 && generation == group.Generation)
            return null;
        return $"group {group.Name} was down when the rebalance was planned, or has started again without its data";
    }

    // A receiver whose clock is ahead would expire keys early. A heartbeat may be as old as the timeout.
    private string? ClockSkew(string from, string to, IReadOnlyList<NodeHeartbeat> nodes)
    {
        var limitMs = context.Settings.MaxDriftMs + context.Times.TimeoutMs;
        if (Best(from) is not { } sender || Best(to) is not { } importer)
            return null;
        return Math.Abs(sender.WallMs - importer.WallMs) > limitMs
            ? $"the clocks of {sender.Name} and {importer.Name} differ by more than kv.clock.max-drift"
            : null;

        // A node whose clock is wrong is not eligible, and counts only if its group has no better one.
        NodeHeartbeat? Best(string group) => nodes.Where(n => n.Group == group && n.Is(NodeTraits.Serving))
            .MaxBy(static n => (n.Is(NodeTraits.Eligible), n.Is(NodeTraits.Leader)));
    }

    private SlotMap? Tidy(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        // This also makes the first map, which needs every voter, before an operator waits for it.
        if (!map.Acceptors.SequenceEqual(proposer.Voters))
            return map;
        if (map.Dissolved is { } dissolved)
            return map.WithPins(new(map.Pins.All.Where(pin => pin != dissolved)));
        if (map.IsRebalancing)
            return null;
        if (map[map.FirstGroup] is { IsDraining: true })
            return HandOver(map, nodes);
        // A drained group is forgotten once its nodes have stopped.
        if (map.Groups.FirstOrDefault(g => g.IsDraining && g.Owned.IsEmpty && IsGone(g.Name)) is { } gone)
            return map with { Groups = [.. map.Groups.Where(g => g != gone)] };
        return context.Settings.Group.RebalancesAutomatically ? AddCompleteGroups(map, nodes) : null;
    }

    private static SlotMap? HandOver(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
    {
        var heir = map.Groups.FirstOrDefault(
            g => !g.IsDraining && !g.Owned.IsEmpty && LeaderOf(g.Name, nodes) is { Missing: "" });
        ReplicaId[] acceptors =
        [
            .. nodes.Where(n => n.Group == heir?.Name && n.Is(NodeTraits.Voter | NodeTraits.Serving))
                .Select(static n => n.ReplicaId).Order(),
        ];
        return acceptors.Length == 0 ? null : map with { FirstGroup = heir!.Name, Acceptors = acceptors };
    }

    // Only for groups that are not in the map yet, so that a cancelled rebalance stays cancelled.
    private SlotMap? AddCompleteGroups(SlotMap map, IReadOnlyList<NodeHeartbeat> nodes)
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
        if (added.Length == 0 || map.Groups.Any(g => !g.Owned.IsEmpty && LeaderOf(g.Name, nodes) is null))
            return null;
        // The split would break commands that work now.
        if (nodes.Any(static n => n.Crossings.Count > 0))
            return null;
        var balanced = RebalancePlanner.Balance(
            map.With(map.Groups.Concat(added).Select(
                g => g.Generation == 0 || g.Owned.IsEmpty ? g with { Generation = GenerationOf(g, nodes) } : g)),
            nodes);
        var plan = new RebalanceState(
            map.Plan.Number + 1, context.Identity.Incarnation, settings.Group.EntriesPerSecond,
            RebalancePlanner.RefusalByMemory(balanced.Groups, nodes) ?? "");
        return (plan.Error.Length == 0 ? balanced : map.With(added)) with { Plan = plan };
    }
}
