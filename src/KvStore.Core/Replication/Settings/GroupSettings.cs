namespace KvStore.Core.Replication.Context;

/// <summary>A replica's place in a cluster of several groups.</summary>
public sealed record GroupSettings
{
    /// <summary>Its group; <c>kv.group</c>.</summary>
    public string Name { get; init; } = SlotMap.DefaultGroup;

    /// <summary>True if it waits to be placed in a group. It never loads, registers or serves.</summary>
    public bool IsSpare => Name == SlotMap.SpareGroup;

    /// <summary>Its failure domain; <c>kv.zone</c>, empty for none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>True on the first seed. Its group is the first group if the cluster has no default group.</summary>
    public bool IsFounder { get; init; }

    /// <summary>The number of nodes that make a group complete; <c>kv.replication-factor</c>, 0 if not set.</summary>
    public int ReplicationFactor { get; init; }

    /// <summary>
    /// Whether a new group gets its share of the slots once it is complete; <c>kv.rebalance.auto</c>.
    /// </summary>
    public bool RebalancesAutomatically { get; init; }

    /// <summary>The throttle of an automatic rebalance; <c>kv.rebalance.throttle</c>, 0 for none.</summary>
    public int EntriesPerSecond { get; init; }

    /// <summary>A move takes further ranges while it has less data than this, so that small ranges move fast.</summary>
    public long MoveBytes { get; init; } = 32L * 1024 * 1024;
}
