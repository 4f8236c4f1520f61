using KvStore.Commands.Execution;
using KvStore.Commands.Views.Settings;
using KvStore.Commands.Views.Shards;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Protocol.Resp;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Shards;

namespace KvStore.Serving.Families.Shards;

/// <summary>
/// The replies of KVSHARDS. Ranges are text such as <c>0-255,8192-16383</c>, and a text that does not apply is empty.
/// <code>
/// STATUS    = map: node, id, group, epoch, first-group, groups (array of group), spares (array of node),
///             rebalance, stranger, pins (array of pin), divided (array of division)
/// pin       = map: database, prefix, group, state, keys, bytes
/// division  = map: range, division, groups (array); for each range that pins divide among groups
/// group     = map: name, state, slots, ranges, target-slots, target-ranges, keys, memory, memory-limit, leader,
///             nodes (array of node)
/// node      = map: name, id, state, zone, address, gateway
/// rebalance = map: running (boolean), number, throttle, slots-left, move (or null), waiting-for, error
/// move      = map: from, to, slots, ranges, pins, phase, keys, total-keys
/// PLAN      = map: id, changes (boolean), moves (array of map: from, to, slots, ranges, pins, keys, bytes),
///             groups (array of map: name, slots, target-slots, draining (boolean))
/// </code>
/// A move's pins are the number of pins whose keys it carries, and its slots those in which it carries any keys.
/// In the text format each group, node and move is a line instead.
/// </summary>
internal static class ShardReplies
{
    public static void WriteStatus(ShardStatus status, string node, ReplicaId id, ReplyWriter reply)
    {
        if (reply.Format == ReplyFormat.Text)
        {
            WriteLines([.. StatusLines(status)], reply);
            return;
        }
        reply.Map(11);
        reply.Field("node", node);
        reply.Field("id", ClusterTopology.IdOf(id));
        reply.Field("group", status.Group);
        reply.Field("epoch", status.Map.Epoch);
        reply.Field("first-group", status.Map.FirstGroup);
        reply.Bulk("groups");
        reply.Array(status.Groups.Count);
        foreach (var group in status.Groups)
            WriteGroup(status, group, reply);
        reply.Bulk("spares");
        WriteNodes(status.Spares, reply);
        reply.Bulk("rebalance");
        WriteRebalance(status, reply);
        reply.Field("stranger", status.Stranger ?? "");
        WritePins(status, reply);
        WriteDivisions(status.Map, reply);
    }

    public static void WritePlan(ShardPlan plan, ReplyWriter reply)
    {
        if (reply.Format == ReplyFormat.Text)
        {
            var moves = plan.Moves.Select(static m => $"{m.From} -> {m.To} | slots {m.Region} | about {m.Keys} keys");
            WriteLines([$"plan {plan.Id}{(plan.ChangesMap ? "" : ": nothing to do")}", .. moves], reply);
            return;
        }
        reply.Map(4);
        reply.Field("id", plan.Id);
        reply.Field("changes", plan.ChangesMap);
        reply.Bulk("moves");
        reply.Array(plan.Moves.Count);
        foreach (var move in plan.Moves)
        {
            reply.Map(7);
            reply.Field("from", move.From);
            reply.Field("to", move.To);
            WriteMoved(move.Region, reply);
            reply.Field("keys", move.Keys);
            reply.Field("bytes", move.Bytes);
        }
        reply.Bulk("groups");
        reply.Array(plan.Map.Groups.Count);
        foreach (var group in plan.Map.Groups)
        {
            reply.Map(4);
            reply.Field("name", group.Name);
            reply.Field("slots", group.Owned.Unpinned.Count * RangeSet.SlotsPerRange);
            reply.Field("target-slots", group.Target.Unpinned.Count * RangeSet.SlotsPerRange);
            reply.Field("draining", group.IsDraining);
        }
    }

    private static void WriteGroup(ShardStatus status, GroupStatus group, ReplyWriter reply)
    {
        reply.Map(11);
        reply.Field("name", group.Name);
        reply.Field("state", status.StateOf(group));
        WriteRanges("", group.Slots.Owned.Unpinned, reply);
        WriteRanges("target-", group.Slots.Target.Unpinned, reply);
        reply.Field("keys", group.Keys);
        reply.Field("memory", group.MemoryBytes);
        reply.Field("memory-limit", group.MemoryLimitBytes);
        reply.Field("leader", group.Leader?.Name ?? "");
        reply.Bulk("nodes");
        WriteNodes(group.Nodes, reply);
    }

    private static void WriteNodes(IReadOnlyList<ShardNode> nodes, ReplyWriter reply)
    {
        reply.Array(nodes.Count);
        foreach (var node in nodes)
        {
            reply.Map(6);
            reply.Field("name", node.Heartbeat.Name);
            reply.Field("id", ClusterTopology.IdOf(node.Heartbeat.ReplicaId));
            reply.Field("state", node.State);
            reply.Field("zone", node.Heartbeat.Zone);
            reply.Field("address", node.Address);
            reply.Field("gateway", node.Heartbeat.Gateway);
        }
    }

    private static void WriteRebalance(ShardStatus status, ReplyWriter reply)
    {
        var plan = status.Map.Plan;
        reply.Map(7);
        reply.Field("running", status.IsRebalancing);
        reply.Field("number", plan.Number);
        reply.Field("throttle", plan.EntriesPerSecond);
        reply.Field("slots-left", status.SlotsLeft);
        reply.Bulk("move");
        if (status.Map.Move is { } move)
        {
            reply.Map(8);
            reply.Field("from", move.From);
            reply.Field("to", move.To);
            WriteMoved(move.Region, reply);
            reply.Field("phase", PhaseOf(move));
            reply.Field("keys", status.MoveProgress.Keys);
            reply.Field("total-keys", status.MoveProgress.TotalKeys);
        }
        else
        {
            reply.Null();
        }
        reply.Field("waiting-for", status.Obstacle ?? "");
        reply.Field("error", plan.Error);
    }

    private static void WritePins(ShardStatus status, ReplyWriter reply)
    {
        reply.Bulk("pins");
        reply.Array(status.Map.Pins.All.Count);
        foreach (var (pin, state, keys, bytes) in status.Pins)
        {
            reply.Map(6);
            PinCommands.WriteRule(pin.Database, pin.Prefix, reply);
            reply.Field("group", pin.Group);
            reply.Field("state", state);
            reply.Field("keys", keys);
            reply.Field("bytes", bytes);
        }
    }

    private static void WriteDivisions(SlotMap map, ReplyWriter reply)
    {
        var divided = Enumerable.Range(0, RangeSet.Ranges).Where(range => map.DivisionOf(range) != 0).ToList();
        reply.Bulk("divided");
        reply.Array(divided.Count);
        foreach (var range in divided)
        {
            var groups = map.Groups.Where(group => group.Owned.PinsIn(range) != 0).ToList();
            reply.Map(3);
            reply.Field("range", range);
            reply.Field("division", map.DivisionOf(range));
            reply.Bulk("groups");
            reply.Array(groups.Count);
            groups.ForEach(group => reply.Bulk(group.Name));
        }
    }

    private static void WriteMoved(KeyRegion region, ReplyWriter reply)
    {
        WriteRanges("", region.Ranges, reply);
        reply.Field("pins", Enumerable.Range(1, region.LastPin).Count(pin => !region[pin].IsEmpty));
    }

    private static void WriteRanges(string prefix, RangeSet ranges, ReplyWriter reply)
    {
        reply.Field(prefix + "slots", ranges.Count * RangeSet.SlotsPerRange);
        reply.Field(prefix + "ranges", ranges.ToString());
    }

    private static IEnumerable<string> StatusLines(ShardStatus status)
    {
        yield return $"epoch: {status.Map.Epoch}";
        foreach (var group in status.Groups)
        {
            yield return $"{group.Name} | {status.StateOf(group)} | {group.SlotCount} slots"
                + $" [{group.Slots.Owned.Unpinned}]"
                + $" | {group.Keys} keys | {MemorySize.Human(group.MemoryBytes)} | leader {group.Leader?.Name ?? "-"}";
            foreach (var node in group.Nodes)
                yield return "  " + Line(node);
        }
        foreach (var node in status.Spares)
            yield return "spare: " + Line(node);
        foreach (var (pin, state, keys, _) in status.Pins)
            yield return $"pin {pin.Number}: db {pin.Database} '{pin.Prefix}' | {pin.Group} | {state} | {keys} keys";
        if (status.IsRebalancing)
            yield return $"rebalancing: {status.SlotsLeft} slots left";
        if (status.Map.Move is { } move)
        {
            yield return $"move: {move.From} -> {move.To} | slots {move.Region} | {PhaseOf(move)}"
                + $" | {status.MoveProgress.Keys} of {status.MoveProgress.TotalKeys} keys";
        }
        if (status.Obstacle is { } obstacle)
            yield return $"waiting: {obstacle}";
        if (status.Map.Plan.Error.Length > 0)
            yield return $"the last rebalance failed: {status.Map.Plan.Error}";
        if (status.Stranger is { } stranger)
            yield return $"{stranger} has the slot map of another cluster";
    }

    private static string Line(ShardNode node) =>
        $"{node.Heartbeat.Name} | {node.State} | {node.Heartbeat.Gateway}"
        + (node.Heartbeat.Zone.Length > 0 ? $" | zone {node.Heartbeat.Zone}" : "");

    private static string PhaseOf(SlotMove move) => move.Phase.ToString().ToLowerInvariant();

    private static void WriteLines(List<string> lines, ReplyWriter reply)
    {
        reply.Array(lines.Count);
        lines.ForEach(reply.Line);
    }
}
