using Akka.Configuration;
using KvStore.Commands;
using KvStore.Commands.Users;
using KvStore.Commands.Views;
using KvStore.Engine;
using KvStore.Node;
using KvStore.Node.Disk;

namespace Programs;

/// <summary>Compiles against 2706f0e6. Never edit it.</summary>
internal static class Release2706f0e6
{
    public static async Task<StoreNode> StartAsync(Config config, string folder)
    {
        IReadOnlyDictionary<string, KvStore.Commands.Sessions.UserRules> users =
            ConfiguredUsers.Read(StoreCommands.Table, "", ["app on >secret"]);
        var settings = NodeSettings.From(config) with
        {
            Users = users,
            KeyspaceEvents = KeyspaceEvents.TryParse("Ex", out var events) ? events : default,
            Replica = new() { Name = "embedded", ForgetAfterMs = 0 },
            Durability = new DurabilitySettings { Folder = folder, Fsync = FsyncPolicy.Always },
        };
        var disk = new FileDisk(folder);
        var identity = new NodeIdentity(new(1), 2, disk.Identify(new(1)).Replica);
        var runtime = await ActorEngine.StartAsync("app", config);
        var node = new StoreNode(runtime, settings, identity, TimeProvider.System, disk);
        await node.StartAsync();
        node.Cluster.Join(node.Cluster.SelfAddress);
        return node;
    }

    public static string Describe(StoreNode node)
    {
        KvStore.Commands.Views.Statistics.ExecutorFigures commands = node.Endpoints.Status!.Commands;
        KvStore.Commands.Views.Shards.GroupStatus group = node.Endpoints.Status.Shards!.Groups[0];
        return $"{group.Nodes[0].Heartbeat.Name}: {group.Slots.Owned.Ranges.Count} ranges, {commands.Failed} failures";
    }
}
