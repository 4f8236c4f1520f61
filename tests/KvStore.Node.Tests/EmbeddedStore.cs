using Akka.Configuration;
using KvStore.Engine;
using KvStore.Hocon;
using KvStore.Node;

internal static class EmbeddedStore
{
    public static async Task<StoreNode> StartAsync(string hocon)
    {
        var config = ConfigurationFactory.ParseString(hocon)
            .WithFallback(ActorEngine.Defaults(HoconObject.Empty).Render())
            .WithFallback(NodeSettings.Reference);
        var runtime = await ActorEngine.StartAsync("kvstore", config);
        var node = new StoreNode(runtime, NodeSettings.From(config), NodeIdentity.Create(), TimeProvider.System);
        await node.StartAsync();
        // Without seeds or discovery, a node waits to be joined. This one founds a cluster instead.
        if (config.GetStringList("akka.cluster.seed-nodes").Count == 0 && DiscoverySettings.From(config) is null)
            node.Cluster.Join(node.Cluster.SelfAddress);
        return node;
    }
}
