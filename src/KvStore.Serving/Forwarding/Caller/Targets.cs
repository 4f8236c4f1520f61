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
    public Target Of(string group, CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        var level = routes.LevelIn(group, spec, arguments, session);
        if (level > ConsistencyLevel.Leader)
            return Target.Round;
        var leadsHere = group == replica.Groups.Name && replica.Leadership.IsLeading;
        if (level == ConsistencyLevel.Leader && !leadsHere)
            return Target.Leader;
        return Target.Replica;
    }

    public bool HasLeader(string group, Target target) => nodes.LeaderOf(group, target) is not null;

    public bool HasLiveLeader(string group) => nodes.LeaderOf(group) is { } leader && replica.Health.Of(leader).Answers;

    /// <summary>A connection's session at a leader or replica; null if the group has none.</summary>
    public SessionHandle? SessionAt(string group, Target target, ClientRoutes client)
    {
        var last = client.Find(group, target);
        if (last is { IsInFlight: true })
            return last;
        if (NodeFor(group, target, client, last) is not { } node)
            return null;
        return KeepOrOpen(last, node, group, target, client);
    }

    /// <summary>A connection's session on the node that made a cursor; null if that node is gone.</summary>
    public SessionHandle? SessionFor(ulong cursor, string group, ClientRoutes client)
    {
        if (!CursorTag.IsTagged(cursor))
            return null;
        if (nodes.MakerOf(cursor, group) is not { } node)
            return null;
        return KeepOrOpen(client.Find(group, Target.Cursor), node, group, Target.Cursor, client);
    }

    private IncarnationId? NodeFor(string group, Target target, ClientRoutes client, SessionHandle? last)
    {
        if (target is Target.Leader or Target.Round)
            return nodes.LeaderOf(group, target);
        if (nodes.ReplicaOf(group, last is { IsClosed: false } ? last.Link.Node : null) is not { } chosen)
            return null;
        if (target != Target.Replica || group == replica.Groups.Name)
            return chosen;
        if (client.Find(group, Target.Leader) is { } led)
            return nodes.BesideLeader(chosen, led.Link.Node, group);
        return chosen;
    }

    private SessionHandle KeepOrOpen(
        SessionHandle? last, IncarnationId node, string group, Target target, ClientRoutes client)
    {
        if (last is { IsClosed: false } && last.Link.Node == node)
            return last;
        return client.Open(links.To(node, group), target);
    }
}
