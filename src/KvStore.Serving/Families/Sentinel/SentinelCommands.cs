using System.Text;
using KvStore.Commands.Execution;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Sentinel;

/// <summary>SENTINEL: every node is a sentinel of its group, and a leader with a majority is the master.</summary>
/// <remarks>
/// Without a majority, a node keeps naming the last master. It answers IDONTKNOW if it knows none, or if that master is
/// in the same minority.
/// </remarks>
internal static class SentinelCommands
{
    public static void MasterAddress(ref CommandContext context)
    {
        if (context.Text(2) != context.Sentinel.MasterName)
        {
            context.Reply.NullArray();
        }
        else if (FindMaster(in context) is { Master: { } master })
        {
            context.Reply.Array(2);
            context.Reply.Bulk(master.Host);
            context.Reply.Bulk(PortOf(master, in context));
        }
    }

    public static void Masters(ref CommandContext context)
    {
        var group = context.Sentinel.Observe();
        context.Reply.Array(group.Master is null ? 0 : 1);
        if (group.Master is not null)
            WriteMaster(in context, group);
    }

    public static void Master(ref CommandContext context)
    {
        if (FindMaster(in context) is { Master: not null } group)
            WriteMaster(in context, group);
    }

    public static void Replicas(ref CommandContext context)
    {
        if (FindMaster(in context) is not { Master: { } master } group)
            return;
        context.Reply.Array(group.Replicas.Count);
        foreach (var node in group.Replicas)
        {
            Write(in context, $"{node.Host}:{PortOf(node, in context)}", node, "slave",
            [
                ("master-link-status", node.IsOnline ? "ok" : "err"), ("master-host", master.Host),
                ("master-port", PortOf(master, in context)), ("slave-priority", "100"),
            ]);
        }
    }

    public static void Sentinels(ref CommandContext context)
    {
        var (self, offset) = (context.Replica.Incarnation, context.Session.SentinelOffset);
        if (FindGroup(in context)?.Nodes.Where(node => node.Heartbeat.Replica != self).ToList() is not { } others)
            return;
        context.Reply.Array(others.Count);
        foreach (var node in others)
            Write(in context, node.Id, node with { Port = node.Port + offset }, "sentinel", []);
    }

    public static void CheckQuorum(ref CommandContext context)
    {
        if (FindGroup(in context)?.Votes is not { } votes)
            return;
        var usable = $"{votes.Heard} usable Sentinels.";
        if (votes.Heard >= votes.Majority)
            context.Reply.Simple(
                Encoding.ASCII.GetBytes($"OK {usable} Quorum and failover authorization can be reached"));
        else
            context.Reply.Error($"NOQUORUM {usable} A failover needs {votes.Majority} of {votes.Voters} voters");
    }

    /// <summary>Has the leader hand over to another node, as <c>KVCLUSTER LEADER</c> does.</summary>
    public static void FailOver(ref CommandContext context)
    {
        if (FindMaster(in context) is not { Master: { } master } group)
            return;
        var leadership = context.Replica.Leadership;
        if (!master.IsOnline || leadership.LeaderName != master.Heartbeat.Name)
            context.Reply.Error("INPROG Failover already in progress"u8);
        else if (group.Replicas.FirstOrDefault(CanLead) is { } successor)
            context.Reply.Answer(leadership.MoveTo(successor.Heartbeat.Name));
        else
            context.Reply.Error("NOGOODSLAVE No suitable replica to promote"u8);
    }

    public static void MyId(ref CommandContext context) =>
        context.Reply.Bulk(ClusterTopology.IdOf(context.Replica.Groups.Self.ReplicaId));

    private static bool CanLead(TopologyNode node) => node.IsOnline && node.Heartbeat.Is(NodeTraits.Eligible);

    // Null after replying with an error.
    private static SentinelGroup? FindGroup(ref readonly CommandContext context)
    {
        if (context.Text(2) == context.Sentinel.MasterName)
            return context.Sentinel.Observe();
        context.Reply.Error("ERR No such master with that name"u8);
        return null;
    }

    // Also replies with an error if there is no master. Predis asks the next sentinel only after this code.
    private static SentinelGroup? FindMaster(ref readonly CommandContext context)
    {
        var group = FindGroup(in context);
        if (group is { Master: null })
            context.Reply.Error("IDONTKNOW this node knows no leader with a majority; ask another sentinel"u8);
        return group;
    }

    private static string PortOf(TopologyNode node, ref readonly CommandContext context) =>
        $"{node.Port + context.Session.PortShift}";

    private static void WriteMaster(ref readonly CommandContext context, SentinelGroup group) => Write(
        in context, context.Sentinel.MasterName, group.Master!, "master",
        [
            ("num-slaves", $"{group.Replicas.Count}"), ("num-other-sentinels", $"{group.Nodes.Count - 1}"),
            ("quorum", $"{group.Votes.Majority}"),
        ]);

    private static void Write(
        ref readonly CommandContext context, string name, TopologyNode node, string role, (string, string)[] more)
    {
        (string Name, string Value)[] fields =
        [
            ("name", name), ("ip", node.Host), ("port", PortOf(node, in context)), ("runid", node.Id),
            ("flags", node.IsOnline ? role : $"s_down,{role},disconnected"), .. more,
        ];
        context.Reply.Map(fields.Length);
        foreach (var (field, value) in fields)
            context.Reply.Field(field, value);
    }
}
