using KvStore.Core.Replication.Messages;

namespace KvStore.Node;

/// <summary>Reads <c>kv.consistency.voters</c>.</summary>
internal static class VotersConfiguration
{
    private const string Setting = "kv.consistency.voters";

    /// <summary>The configured number; null for auto.</summary>
    public static int? Read(Config config) => config.GetString(Setting) == "auto"
        ? null
        : NodeSettingsReader.Number(config, Setting, 1, ReplicaRegistry.MaxEntries);

    /// <summary>
    /// The number that auto gives a new database; null if a number is configured. The default levels do not matter,
    /// because any connection may choose a higher one.
    /// </summary>
    public static int? FromSeeds(Config config)
    {
        if (Read(config) is not null)
            return null;
        var seeds = config.GetStringList("akka.cluster.seed-nodes", []).Distinct(StringComparer.Ordinal).Count();
        var factor = GroupConfiguration.Read(config).ReplicationFactor;
        return Math.Clamp(seeds, 1, factor > 0 ? factor : ReplicaRegistry.MaxEntries);
    }
}
