using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Families.Sentinel;

/// <summary>
/// SENTINEL: every node is a sentinel of its group, and the leader is the master. Any node can serve a client, so
/// during an election another live node is named.
/// </summary>
internal static class SentinelCommands
{
    private const string Name = ClusterTopology.MasterName;

    public static void MasterAddress(ref CommandContext context)
    {
        if (context.Text(2) != Name || ClusterTopology.OwnShard(context.Replica.Groups)?.Nodes is not [var master, ..])
        {
            context.Reply.NullArray();
            return;
        }
        context.Reply.Array(2);
        context.Reply.Bulk(master.Host);
        context.Reply.Bulk($"{master.Port}");
    }

    public static void Masters(ref CommandContext context)
    {
        var nodes = ClusterTopology.OwnShard(context.Replica.Groups)?.Nodes;
        context.Reply.Array(nodes is null ? 0 : 1);
        if (nodes is not null)
            WriteMaster(context.Reply, nodes);
    }

    public static void Master(ref CommandContext context)
    {
        if (NodesOf(ref context) is { } nodes)
            WriteMaster(context.Reply, nodes);
    }

    public static void Replicas(ref CommandContext context)
    {
        if (NodesOf(ref context) is not [var master, ..] nodes)
            return;
        context.Reply.Array(nodes.Count - 1);
        foreach (var node in nodes.Skip(1))
        {
            Write(context.Reply, $"{node.Host}:{node.Port}", node, "slave",
            [
                ("master-link-status", node.IsOnline ? "ok" : "err"), ("master-host", master.Host),
                ("master-port", $"{master.Port}"), ("slave-priority", "100"),
            ]);
        }
    }

    public static void Sentinels(ref CommandContext context)
    {
        var (self, offset) = (context.Replica.Incarnation, context.Session.SentinelOffset);
        if (NodesOf(ref context)?.Where(node => node.Heartbeat.Replica != self).ToList() is not { } others)
            return;
        context.Reply.Array(others.Count);
        foreach (var node in others)
            Write(context.Reply, node.Id, node with { Port = node.Port + offset }, "sentinel", []);
    }

    // Null after replying with an error.
    private static IReadOnlyList<TopologyNode>? NodesOf(ref CommandContext context)
    {
        var nodes = context.Text(2) == Name ? ClusterTopology.OwnShard(context.Replica.Groups)?.Nodes : null;
        if (nodes is null)
            context.Reply.Error("ERR No such master with that name"u8);
        return nodes;
    }

    private static void WriteMaster(ReplyWriter reply, IReadOnlyList<TopologyNode> nodes) => Write(
        reply, Name, nodes[0], "master",
        [("num-slaves", $"{nodes.Count - 1}"), ("num-other-sentinels", $"{nodes.Count - 1}"), ("quorum", "1")]);

    private static void Write(
        ReplyWriter reply, string name, TopologyNode node, string role, (string Name, string Value)[] more)
    {
        (string Name, string Value)[] fields =
        [
            ("name", name), ("ip", node.Host), ("port", $"{node.Port}"), ("runid", node.Id),
            ("flags", node.IsOnline ? role : $"s_down,{role},disconnected"), .. more,
        ];
        reply.Map(fields.Length);
        foreach (var (field, value) in fields)
            reply.Field(field, value);
    }
}
