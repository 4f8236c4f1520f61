using System.Text;
using KvStore.Commands.Execution;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Families.Server;

/// <summary>TIME, ROLE, LOLWUT and REPLICAOF.</summary>
internal static class ServerCommands
{
    public static void Time(ref CommandContext context)
    {
        var (seconds, micros) = Math.DivRem(context.Server.NowMicroseconds, 1_000_000);
        context.Reply.Array(2);
        context.Reply.Bulk($"{seconds}");
        context.Reply.Bulk($"{micros}");
    }

    // Every node takes writes, but cluster and Sentinel clients check the roles that they were told.
    public static void Role(ref CommandContext context)
    {
        if (context.Session.SentinelOffset > 0)
        {
            context.Reply.Array(2);
            context.Reply.Bulk("sentinel"u8);
            context.Reply.Array(1);
            context.Reply.Bulk(context.Sentinel.MasterName);
            return;
        }
        if ((context.MasterForClient ?? OtherSentinelMaster(in context)) is { } master)
        {
            context.Reply.Array(5);
            context.Reply.Bulk("slave"u8);
            context.Reply.Bulk(master.Host);
            context.Reply.Integer(master.Port);
            context.Reply.Bulk(master.IsOnline ? "connected" : "connect");
            context.Reply.Integer(context.Replica.Status.LastNumber);
            return;
        }
        context.Reply.Array(3);
        context.Reply.Bulk("master"u8);
        context.Reply.Integer(context.Replica.Status.LastNumber);
        var replicas = context.Replicas.Observe();
        context.Reply.Array(replicas.Count);
        foreach (var peer in replicas)
        {
            context.Reply.Array(3);
            context.Reply.Bulk(peer.Host);
            context.Reply.Bulk($"{peer.Port + context.Session.PortShift}");
            context.Reply.Bulk($"{peer.Offset}");
        }
    }

    /// <summary>
    /// <c>LOLWUT [VERSION version]</c>: Redis draws; here it is a line, as of the versions of Redis that have no
    /// drawing.
    /// </summary>
    public static void Lolwut(ref CommandContext context)
    {
        if (context.Count > 2 && context.Is(1, "VERSION"u8) && !context.TryInteger(2, out _))
            return;
        context.Reply.Verbatim(Encoding.ASCII.GetBytes(
            $"KvStore {context.Server.Version}, with the commands of Redis ver. {context.RedisVersion}\n"));
    }

    /// <summary><c>REPLICAOF NO ONE</c>, which every node is, always.</summary>
    public static void ReplicaOf(ref CommandContext context)
    {
        if (context.Is(1, "NO"u8) && context.Is(2, "ONE"u8))
            context.Reply.Ok();
        else
            context.Reply.Error("ERR all nodes are peers and accept writes; use KVCLUSTER JOIN to join a cluster"u8);
    }

    private static TopologyNode? OtherSentinelMaster(ref readonly CommandContext context) =>
        context.Sentinel.IsEnabled && !context.IsClusterClient
        && context.Sentinel.Observe().Master is { } master && master.Heartbeat.Replica != context.Replica.Incarnation
            ? master with { Port = master.Port + context.Session.PortShift }
            : null;
}
