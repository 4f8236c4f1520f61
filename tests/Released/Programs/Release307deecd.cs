using Akka.Actor;
using Akka.Configuration;
using KvStore.Commands.Access;
using KvStore.Commands.Notifications;
using KvStore.Commands.Sessions;
using KvStore.Commands.Shards;
using KvStore.Commands.Statistics;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Node;

namespace Programs;

/// <summary>Compiles against 307deecd. Never edit it.</summary>
internal static class Release307deecd
{
    public static async Task<StoreNode> StartAsync(Config config)
    {
        var rules = new UserRules { IsOn = true, Credentials = [Credential.Of("secret"u8)] };
        var levels = new ConsistencyLevels(ConsistencyLevel.One, ConsistencyLevel.One, ConsistencyLevel.Leader);
        var settings = new NodeSettings
        {
            Gateway = new GatewaySettings { Port = 0, Levels = levels },
            Users = new Dictionary<string, UserRules> { ["app"] = rules },
            KeyspaceEvents = new KeyspaceEvents(KeyspaceEventClasses.ByEvent | KeyspaceEventClasses.Expired),
            Replica = new() { Name = "embedded", BallotMs = 300 },
        };
        var node = new StoreNode(ActorSystem.Create("app", config), settings, new(new(1), 2), TimeProvider.System);
        await node.StartAsync();
        node.Cluster.Join(node.Cluster.SelfAddress);
        return node;
    }

    public static string Describe(StoreNode node)
    {
        ExecutorFigures commands = node.Endpoints.Status!.Commands;
        ShardStatus shards = node.Endpoints.Status.Shards!;
        GroupStatus group = shards.Groups[0];
        NodeCard card = group.Nodes[0].Card;
        return $"{card.Name}: {group.Slots.Owned.Count} ranges, {commands.Failed} failures";
    }
}
