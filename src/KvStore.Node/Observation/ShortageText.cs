using KvStore.Core.Replication.Entries;

namespace KvStore.Node.Observation;

/// <summary>The words for a <see cref="LoadShortage"/>, in the log, the doctor and the readiness check.</summary>
public static class ShortageText
{
    /// <summary>How much the node has, and how much it needs.</summary>
    public static string Cause(LoadShortage shortage) =>
        $"the node has stopped loading, because the data does not fit its {NameOf(shortage)}: {Sizes(shortage)}";

    internal static string Sizes(LoadShortage shortage) =>
        $"it has {shortage.UsedBytes >> 20} MiB, has room for {shortage.LimitBytes >> 20} MiB, "
        + $"and needs about {shortage.NeededBytes >> 20} MiB";

    internal static string NameOf(LoadShortage shortage) => shortage.Kind == BoundKind.Disk ? "disk" : "memory";

    internal static string Remedy(LoadShortage shortage) => shortage switch
    {
        { Kind: BoundKind.Disk } => "free some space or enlarge the disk, or delete keys on the other nodes",
        { HasOnlyCopy: true } =>
            "delete keys on the other nodes, and it goes on; a restart would lose the writes that only this node has",
        _ => "restart it with more memory, or delete keys on the other nodes",
    };
}
