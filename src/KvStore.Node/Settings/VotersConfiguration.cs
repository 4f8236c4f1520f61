using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node;

/// <summary>Reads <c>kv.consistency.voters</c>.</summary>
internal static class VotersConfiguration
{
    private const string Setting = "kv.consistency.voters";

    private static readonly string[] LevelSettings =
        ["kv.consistency.level", "kv.consistency.read", "kv.consistency.write", "kv.consistency.conditional"];

    /// <summary>The configured number; null for auto.</summary>
    public static int? Read(Config config) => config.GetString(Setting) == "auto"
        ? null
        : NodeSettingsReader.Number(config, Setting, 1, ReplicaRegistry.MaxEntries);

    /// <summary>The number that auto gives a new database; null if a number is configured.</summary>
    public static int? FromSeeds(Config config)
    {
        if (Read(config) is not null)
            return null;
        if (LevelSettings.All(path => NodeSettingsReader.Level(config, path) <= ConsistencyLevel.Leader))
            return 1;
        var seeds = config.GetStringList("akka.cluster.seed-nodes", []).Distinct(StringComparer.Ordinal).Count();
        var factor = GroupConfiguration.Read(config).ReplicationFactor;
        return Math.Clamp(seeds, 1, factor > 0 ? factor : ReplicaRegistry.MaxEntries);
    }
}
