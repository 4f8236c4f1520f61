namespace KvStore.Node;

/// <summary>Reads <c>kv.cluster.wait-for-majority</c> and <c>kv.cluster.wait-for-seeds</c>.</summary>
internal static class StartWaits
{
    /// <summary>With auto, a node waits if its settings show that it is one of several, and needs the others.</summary>
    public static bool ForMajority(Config config) => Read(config, "kv.cluster.wait-for-majority")
        ?? ((HasSeveralSeeds(config) && !WithoutMajority.Serves(config)) || DiscoverySettings.From(config) is not null);

    /// <summary>Auto follows the other switch too, so that one line lets a node start alone.</summary>
    public static bool ForSeeds(Config config) =>
        Read(config, "kv.cluster.wait-for-seeds") ?? (HasSeveralSeeds(config) && ForMajority(config));

    private static bool? Read(Config config, string path) =>
        config.ReadText(path).Equals("auto", StringComparison.OrdinalIgnoreCase)
            ? null
            : config.ReadSwitch(path, expected: "auto, on or off");

    // A spare must start by the same rules after its placement, which adds seeds.
    private static bool HasSeveralSeeds(Config config) => config.GetStringList("akka.cluster.seed-nodes", [])
        .Except(PlacedSeeds.Added(config), StringComparer.Ordinal).Skip(1).Any();
}
