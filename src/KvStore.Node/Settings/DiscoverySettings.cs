namespace KvStore.Node;

/// <summary><c>kv.discovery</c>: how a node finds its cluster without seed nodes.</summary>
/// <param name="Name">The name that resolves to all nodes.</param>
/// <param name="Founders">The fewest empty nodes that found a new database; 0 if none ever do.</param>
public sealed record DiscoverySettings(string Name, int Founders)
{
    /// <summary>The setting that turns discovery on.</summary>
    public const string NameSetting = "kv.discovery.name";

    /// <summary>The most nodes that discovery handles: as many as a message between clusters can list.</summary>
    public const int MaxNodes = 128;

    /// <summary>Reads the section; null if discovery is off.</summary>
    /// <exception cref="NodeSettingsException">A value is wrong, or the node has seeds too.</exception>
    public static DiscoverySettings? From(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        var founders = config.ReadNumber("kv.discovery.founders");
        if (founders is < 0 or > MaxNodes)
            throw new NodeSettingsException($"kv.discovery.founders is {founders}; it must be 0 to {MaxNodes}.");
        if (config.GetString(NameSetting) is not { Length: > 0 } name)
            return null;
        if (Uri.CheckHostName(name) != UriHostNameType.Dns)
            throw new NodeSettingsException($"{NameSetting} is '{name}'; it must be a DNS name, without a port.");
        return config.GetStringList("akka.cluster.seed-nodes").Count == 0
            ? new DiscoverySettings(name, founders)
            : throw new NodeSettingsException($"{NameSetting} replaces akka.cluster.seed-nodes: set only one of them.");
    }
}
