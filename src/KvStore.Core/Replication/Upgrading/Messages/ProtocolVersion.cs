namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The versions of the protocol between nodes. A version names the messages, stored formats and commands that it adds,
/// and none of them is used before it is active. CONTRIBUTING.md says how to add one.
/// </summary>
public static class ProtocolVersion
{
    /// <summary>The oldest version that this build speaks: that of release 0.8.0.</summary>
    public const byte Oldest = 20;

    /// <summary>Only a majority acknowledges.</summary>
    public const byte Terms = 21;

    /// <summary>The newest version that a node offers.</summary>
    public const byte Newest = Terms;
}

/// <summary>The protocol versions of one node. Each is at least the one before it.</summary>
/// <param name="Cluster">
/// The cluster to which they apply: the lineage of the slot map, or without one the generation. 0 before it joins any.
/// </param>
/// <param name="Active">The version that it has stored for that cluster; 0 if it has none that it speaks.</param>
/// <param name="Required">The version that a build needs to open its data folder.</param>
/// <param name="Offered">The version that it is ready to activate.</param>
/// <param name="Newest">The newest version of its build.</param>
public readonly record struct ProtocolReport(ulong Cluster, byte Active, byte Required, byte Offered, byte Newest);
