using KvStore.Actors.Remoting;

namespace KvStore.Actors.PublishSubscribe;

/// <summary>
/// The routes to the other nodes' mediators. A published message is serialized once and then written to every node that
/// needs it; publishing is the hot path, so the routes of a topic are kept for as long as the registry names the same
/// nodes.
/// </summary>
internal sealed class TopicRoutes(TransportRemoting remoting, ActorPath mediator)
{
    /// <summary>
    /// More topics than a node publishes to; one that goes through countless names must not fill the memory.
    /// </summary>
    private const int MaxTopics = 4096;

    private readonly Dictionary<string, KeptRoutes> _routes = new(StringComparer.Ordinal);

    internal void Publish(string topic, UniqueAddress[] nodes, object message, IActorRef? sender)
    {
        var routes = RoutesTo(topic, nodes);
        if (!remoting.TrySerialize(message, topic, out var serialized))
            return;
        var from = remoting.WirePathOf(sender);
        foreach (var route in routes)
            remoting.Write(route, Channel.Data, message, from, serialized);
    }

    internal void SendControl(UniqueAddress node, IPubSubMessage message) =>
        remoting.Send(RouteTo(node, MediatorAt(node).ToString()), Channel.Control, message, ActorRefs.NoSender);

    private RemoteRoute[] RoutesTo(string topic, UniqueAddress[] nodes)
    {
        if (_routes.TryGetValue(topic, out var kept) && ReferenceEquals(kept.Nodes, nodes))
            return kept.Routes;
        if (_routes.Count >= MaxTopics)
            _routes.Clear();
        RemoteRoute[] routes = [.. nodes.Select(node => RouteTo(node, TopicAddress.Of(MediatorAt(node), topic)))];
        _routes[topic] = new KeptRoutes(nodes, routes);
        return routes;
    }

    private RemoteRoute RouteTo(UniqueAddress node, string recipient) => new(remoting, node.Address, recipient);

    private ActorPath MediatorAt(UniqueAddress node) => new RootActorPath(node.Address) / mediator.Elements;

    private readonly record struct KeptRoutes(UniqueAddress[] Nodes, RemoteRoute[] Routes);
}
