using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>Finds the target of a command, and the connection's session there.</summary>
internal sealed class Targets(
    Replica replica,
    RouteFinder routes,
    NodeChooser nodes,
    OutgoingLinks links,
    Func<ClientSession, ClientRoutes> createRoutes)
{
    public ClientRoutes RoutesOf(ClientSession session) => (ClientRoutes)(session.Routes ??= createRoutes(session));

    /// <summary>The target of a command, or of its part, in a group.</summary>
    public Target Of(string group, CommandSpec spec, RequestArguments arguments, ClientSession session) =>
        routes.LevelIn(group, spec, arguments, session) switch
        {
            > ConsistencyLevel.Leader => Target.Round,
            ConsistencyLevel.Leader when !(group == replica.Groups.Name && replica.Leadership.IsLeading) =>
                Target.Leader,
            _ => Target.Replica,
        };

    public bool HasLeader(string group, Target target) => nodes.LeaderOf(group, target) is not null;

    /// <summary>A connection's session at a leader or replica; null if the group has none.</summary>
    public SessionHandle? SessionAt(string group, Target target, ClientRoutes client)
    {
        var last = client.Find(group, target);
        if (last is { Outcome: null })
            return last;
        var node = target is Target.Leader or Target.Round
            ? nodes.LeaderOf(group, target)
            : nodes.ReplicaOf(group, last is { IsClosed: false } ? last.Link.Node : null);
        if (target == Target.Replica && group != replica.Groups.Name && node is { } chosen
            && client.Find(group, Target.Leader) is { } led)
            node = nodes.BesideLeader(chosen, led.Link.Node, group);
        return node is null ? null : Keep(last, node.Value) ?? client.Open(links.To(node.Value, group), target);
    }

    /// <summary>A connection's session on the node that made a cursor; null if that node is gone.</summary>
    public SessionHandle? SessionFor(ulong cursor, string group, ClientRoutes client) =>
        CursorTag.IsTagged(cursor) && nodes.MakerOf(cursor, group) is { } node
            ? Keep(client.Find(group, Target.Cursor), node) ?? client.Open(links.To(node, group), Target.Cursor)
            : null;

    private static SessionHandle? Keep(SessionHandle? last, IncarnationId node) =>
        last is { IsClosed: false } && last.Link.Node == node ? last : null;
}
