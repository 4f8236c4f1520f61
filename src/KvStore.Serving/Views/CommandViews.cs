using KvStore.Commands.Views.Settings;
using KvStore.Core.Replication;

namespace KvStore.Serving.Views;

/// <summary>All that commands see of the process around them, each part behind an interface of its own.</summary>
public sealed record CommandViews
{
    /// <summary>The databases.</summary>
    public required DatabaseViews Databases { get; init; }

    /// <summary>The clock by which commands are timed.</summary>
    public required TimeProvider Time { get; init; }

    /// <summary>The process.</summary>
    public required IServerInfo Server { get; init; }

    /// <summary>
    /// What the process was told, under the names that Redis gives it, and what of that can be changed while it runs.
    /// </summary>
    public IReadOnlyList<Setting> Settings { get; init; } = [];

    /// <summary>Who may do what.</summary>
    public required IUsers Users { get; init; }

    /// <summary>The cluster, for those who run it.</summary>
    public required IClusterAdministration Cluster { get; init; }

    /// <summary>The data of the cluster, for those who look after it.</summary>
    public required IDataAdministration Data { get; init; }

    /// <summary>The node's actors, peers and log; null for a store without a node.</summary>
    public INodeDiagnostics? Diagnostics { get; init; }

    /// <summary>The snapshots.</summary>
    public required ISnapshots Snapshots { get; init; }

    /// <summary>The replica. Commands use its facets; only the store drives it.</summary>
    public required Replica Replica { get; init; }

    /// <summary>The log, for KVWATCH; null without durability.</summary>
    public IWatchLog? WatchLog { get; init; }

    /// <summary>Who has subscribed to what.</summary>
    public required ISubscriptions Subscriptions { get; init; }
    /// <summary>The scripts of the node.</summary>
    public required IScripts Scripts { get; init; }
}
