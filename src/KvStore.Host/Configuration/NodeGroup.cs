using KvStore.Core.Replication.Messages;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Replication;

namespace KvStore.Host.Configuration;

/// <summary>Chooses the group in which a node starts, and puts it into the node's configuration.</summary>
internal static class NodeGroup
{
    /// <summary>The group that the settings name, or else the one of the data folder.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="folder">The identity of its data folder; null if the folder is new, or there is none.</param>
    public static string Choose(NodeSettings settings, FolderIdentity? folder) =>
        settings.NamesGroup ? settings.Replica.Group.Name : folder?.Group ?? SlotMap.DefaultGroup;

    /// <summary>The configuration with the group's role added to the user's. The default group needs none.</summary>
    public static Config WithRole(Config config, string group) => group == SlotMap.DefaultGroup
        ? config
        : WithList(config, GroupRoles.Setting, [.. config.GetStringList(GroupRoles.Setting), GroupRoles.Of(group)]);

    private static Config WithList(Config config, string path, IEnumerable<string> items)
    {
        var quoted = items.Distinct(StringComparer.Ordinal).Select(static item => $"\"{NodeArguments.Escape(item)}\"");
        return ConfigurationFactory.ParseString($"{path} = [{string.Join(", ", quoted)}]").WithFallback(config);
    }
}
