using KvStore.Core.Replication.Entries;

namespace KvStore.Node.Observation;

/// <summary>The words for a <see cref="MemoryShortage"/>, in the log, the doctor and the readiness check.</summary>
public static class ShortageText
{
    /// <summary>How much the node has, and how much it needs.</summary>
    public static string Cause(MemoryShortage shortage) =>
        $"the node has stopped loading, because the data does not fit its memory: {Sizes(shortage)}";

    internal static string Sizes(MemoryShortage shortage) =>
        $"it has {shortage.UsedBytes >> 20} MiB, has room for {shortage.LimitBytes >> 20} MiB, "
        + $"and needs about {shortage.NeededBytes >> 20} MiB";

    internal static string Remedy(MemoryShortage shortage) => shortage.HasOnlyCopy
        ? "delete keys on the other nodes, and it goes on; a restart would lose the writes that only this node has"
        : "restart it with more memory, or delete keys on the other nodes";
}
