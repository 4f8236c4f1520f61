using KvStore.Core.Replication.Messages;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Replication;

namespace KvStore.Hosting.Configuration;

/// <summary>Chooses the group in which a node starts, and puts it into the node's configuration.</summary>
internal static class NodeGroup
{
    private const string SeedsSetting = "akka.cluster.seed-nodes";

    /// <summary>The group that the settings name, or else the data folder's. A new node may be a spare.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="folder">The identity of its data folder; null if the folder is new, or there is none.</param>
    public static string Choose(NodeSettings settings, FolderIdentity? folder) =>
        settings.NamesGroup
            ? settings.Replica.Group.Name
            : folder?.Group
                ?? (settings.Replica.Group.ReplicationFactor > 0 ? SlotMap.SpareGroup : SlotMap.DefaultGroup);

    /// <summary>The configuration with the group's role added to the user's. The default group needs none.</summary>
    public static Config WithRole(Config config, string group) => group == SlotMap.DefaultGroup
        ? config
        : WithList(config, GroupRoles.Setting, [.. config.GetStringList(GroupRoles.Setting), GroupRoles.Of(group)]);

    /// <summary>The configuration of a placed spare: in its group, at the same ports, in the same cluster.</summary>
    /// <param name="config">The spare's, without its role.</param>
    /// <param name="group">The group in which it was placed.</param>
    /// <param name="spare">The spare, after it has stopped.</param>
    /// <param name="webPort">The port of its web server; null if it had none.</param>
    public static Config AfterPlacement(Config config, string group, StoreNode spare, int? webPort)
    {
        var self = spare.Cluster.SelfAddress;
        (string Path, int? Port)[] ports =
        [
            ("kv.gateway.port", spare.Endpoints.Gateway?.Port),
            ("kv.gateway.tls.port", spare.Endpoints.Encrypted?.Port),
            ("kv.web.port", webPort),
            ("akka.remote.dot-netty.tcp.port", self.Port),
        ];
        var chosen = ports.Where(p => p.Port is not null && config.GetString(p.Path) == "0")
            .Select(static p => $"{p.Path} = {p.Port}");
        var placed = ConfigurationFactory.ParseString($"kv.group = \"{group}\"\n{string.Join('\n', chosen)}");
        if (DiscoverySettings.From(config) is not null)
            return placed.WithFallback(config);
        // The other members need not be seeds, and the first seed would found a second cluster beside them.
        string[] seeds = [.. config.GetStringList(SeedsSetting)];
        if (seeds.Length == 0 && (spare.FormerMembers.Count == 0 || config.ReadSwitch("kv.cluster.start-alone")))
            seeds = [self.ToString()];
        string[] added = [.. spare.FormerMembers.Except(seeds.Select(Address.Parse)).Select(static a => a.ToString())];
        return WithList(placed, PlacedSeeds.Path, added)
            .WithFallback(WithList(config, SeedsSetting, [.. seeds, .. added]));
    }

    private static Config WithList(Config config, string path, IEnumerable<string> items)
    {
        var quoted = items.Distinct(StringComparer.Ordinal)
            .Select(static item => $"\"{NodeConfiguration.Escape(item)}\"");
        return ConfigurationFactory.ParseString($"{path} = [{string.Join(", ", quoted)}]").WithFallback(config);
    }
}
