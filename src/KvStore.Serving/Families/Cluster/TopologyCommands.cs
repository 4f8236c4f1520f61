using System.Security.Cryptography;
using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Sharding;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Cluster;

/// <summary>The commands with which clients of Redis Cluster find the node for a key.</summary>
internal static class TopologyCommands
{
    private const int KeysPerStep = 1024;

    public static void Slots(ref CommandContext context)
    {
        var runs = CoveringShards(context.Replica.Groups)
            .SelectMany(static shard => shard.Ranges.SlotRuns().Select(run => (run.First, run.Last, shard.Nodes)))
            .OrderBy(static run => run.First).ToList();
        var reply = context.Reply;
        reply.Array(runs.Count);
        foreach (var (first, last, all) in runs)
        {
            // As in Redis, a failed master is listed, and a failed replica is not.
            var nodes = all.Where(static (node, index) => index == 0 || node.IsOnline).ToList();
            reply.Array(2 + nodes.Count);
            reply.Integer(first);
            reply.Integer(last);
            foreach (var node in nodes)
            {
                reply.Array(4);
                reply.Bulk(node.Host);
                reply.Integer(node.Port);
                reply.Bulk(node.Id);
                reply.Map(0);
            }
        }
    }

    public static void Shards(ref CommandContext context)
    {
        var (shards, reply) = (ClusterTopology.Shards(context.Replica.Groups), context.Reply);
        reply.Array(shards.Count);
        foreach (var (ranges, nodes) in shards)
        {
            var runs = ranges.SlotRuns().ToList();
            reply.Map(2);
            reply.Bulk("slots"u8);
            reply.Array(2 * runs.Count);
            foreach (var (first, last) in runs)
            {
                reply.Integer(first);
                reply.Integer(last);
            }
            reply.Bulk("nodes"u8);
            reply.Array(nodes.Count);
            for (var i = 0; i < nodes.Count; i++)
                WriteNode(reply, nodes[i], isMaster: i == 0);
        }
    }

    /// <summary>
    /// One line for each node: <c>id host:port@bus flags master ping pong epoch link slots...</c>. There is no cluster
    /// bus, so its port is 0.
    /// </summary>
    public static void Nodes(ref CommandContext context)
    {
        var (replica, text) = (context.Replica, new StringBuilder());
        foreach (var (ranges, nodes) in ClusterTopology.Shards(replica.Groups))
        {
            foreach (var node in nodes)
            {
                var isMaster = ReferenceEquals(node, nodes[0]);
                var flags = (node.Heartbeat.Replica == replica.Incarnation ? "myself," : "")
                    + (isMaster ? "master" : "slave") + (node.IsOnline ? "" : ",fail");
                var slots = isMaster && !ranges.IsEmpty ? " " + ranges.ToString().Replace(',', ' ') : "";
                text.Append($"{node.Id} {node.Host}:{node.Port}@0 {flags} {(isMaster ? "-" : nodes[0].Id)} 0 0 ")
                    .Append($"{replica.Groups.Map.Epoch} {(node.IsAlive ? "connected" : "disconnected")}{slots}\n");
            }
        }
        context.Reply.Verbatim(Encoding.UTF8.GetBytes(text.ToString()));
    }

    public static void MyId(ref CommandContext context) =>
        context.Reply.Bulk(ClusterTopology.IdOf(context.Replica.Groups.Self.ReplicaId));

    public static void MyShardId(ref CommandContext context)
    {
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(context.Replica.Groups.Self.Group));
        context.Reply.Bulk(Convert.ToHexStringLower(hash, 0, 20));
    }

    public static void KeySlot(ref CommandContext context) => context.Reply.Integer(Slot.OfKey(context[2]));

    public static void CountKeysInSlot(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var slot))
            return;
        if (slot is < 0 or >= Slot.Count)
            context.Reply.Error("ERR Invalid slot"u8);
        else
            context.Reply.Integer(VisitSlot(in context, new SlotKeys((int)slot, long.MaxValue, reply: null)));
    }

    public static void GetKeysInSlot(ref CommandContext context)
    {
        if (!context.TryInteger(2, out var slot) || !context.TryInteger(3, out var limit))
            return;
        if (slot is < 0 or >= Slot.Count || limit < 0)
        {
            context.Reply.Error("ERR Invalid slot or number of keys"u8);
            return;
        }
        var mark = context.Reply.BeginDeferred();
        context.Reply.EndDeferredArray(mark, VisitSlot(in context, new SlotKeys((int)slot, limit, context.Reply)));
    }

    /// <summary>Adds the fields of CLUSTER INFO that only cluster mode has.</summary>
    public static void AppendInfo(ref readonly CommandContext context, InfoText info)
    {
        var groups = context.Replica.Groups;
        var online = ClusterTopology.Shards(groups).Where(static shard => shard.Nodes[0].IsOnline)
            .Sum(static shard => shard.Ranges.Count * RangeSet.SlotsPerRange);
        info.Field("cluster_slots_assigned", Slot.Count);
        info.Field("cluster_slots_ok", online);
        info.Field("cluster_slots_pfail", 0);
        info.Field("cluster_slots_fail", Slot.Count - online);
        info.Field("cluster_size", groups.Map.Groups.Count(static group => !group.Owned.Unpinned.IsEmpty));
        info.Field("cluster_current_epoch", groups.Map.Epoch);
        info.Field("cluster_my_epoch", groups.Map.Epoch);
    }

    // Clients reject a map with holes. A node that started after a group had died knows no node of it, so its own
    // group stands in, and answers CLUSTERDOWN or, once that group is back, MOVED.
    private static List<TopologyShard> CoveringShards(Groups groups)
    {
        var shards = ClusterTopology.Shards(groups);
        var unlisted = shards.Aggregate(RangeSet.All, static (rest, shard) => rest.Without(shard.Ranges));
        if (!unlisted.IsEmpty && ClusterTopology.OwnShard(groups) is { } own)
            shards.Add(own with { Ranges = unlisted });
        return shards;
    }

    private static void WriteNode(ReplyWriter reply, TopologyNode node, bool isMaster)
    {
        reply.Map(7);
        reply.Field("id", node.Id);
        reply.Field("port", node.Port);
        reply.Field("ip", node.Host);
        reply.Field("endpoint", node.Host);
        reply.Field("role", isMaster ? "master" : "replica");
        reply.Field("replication-offset", 0);
        reply.Field("health", !node.IsAlive ? "fail" : node.Heartbeat.Is(NodeTraits.Serving) ? "online" : "loading");
    }

    // There is no index by slot, so this walks the slot's range.
    private static int VisitSlot(ref readonly CommandContext context, SlotKeys keys)
    {
        var (range, stops) = (keys.Range, RangeSet.All.Without(RangeSet.Of(keys.Range)));
        if (!context.Replica.Groups.Served.Ranges.Contains(range))
            return 0;
        var cursor = (ulong)range;
        do
            cursor = context.Keyspace.Scan(cursor, KeysPerStep, ref keys, stops);
        while (cursor != 0 && cursor % RangeSet.Ranges == (ulong)range && !keys.IsFull);
        return keys.Count;
    }

    private struct SlotKeys(int slot, long limit, ReplyWriter? reply) : IKeyVisitor
    {
        public readonly int Range => slot / RangeSet.SlotsPerRange;

        public int Count { get; private set; }

        public readonly bool IsFull => Count >= limit;

        public void Visit(ReadOnlySpan<byte> key, KeyType type)
        {
            if (IsFull || Slot.OfKey(key) != slot)
                return;
            Count++;
            reply?.Bulk(key);
        }
    }
}
