namespace KvStore.Node;

/// <summary>A placed spare has its former members as further seeds, but only until its process ends.</summary>
public static class PlacedSeeds
{
    /// <summary>The path under which the host lists those further seeds. It is not a setting for users.</summary>
    public const string Path = "placement.added-seeds";

    /// <summary>Those further seeds; empty on any other node.</summary>
    internal static string[] Added(Config config) => config.HasPath(Path) ? [.. config.GetStringList(Path)] : [];

    /// <summary>The seeds that the next start has too.</summary>
    internal static Address[] Configured(Config config, IEnumerable<Address> seeds)
    {
        var added = Added(config);
        return [.. seeds.Where(seed => !added.Contains(seed.ToString(), StringComparer.Ordinal)).Distinct()];
    }
}
