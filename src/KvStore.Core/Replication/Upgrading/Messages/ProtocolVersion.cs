namespace KvStore.Core.Replication.Messages;

/// <summary>
/// The versions of the protocol between nodes. A version names the messages, stored formats and commands that it adds,
/// and none of them is used before it is active; see <see cref="Capability"/>. CONTRIBUTING.md says how to add one.
/// </summary>
public static class ProtocolVersion
{
    /// <summary>The first version with rolling upgrades.</summary>
    public const byte RollingUpgrades = 14;

    /// <summary>Adds <see cref="ForgetVote"/>, cutoffs in the registry, and backdated tombstones of members.</summary>
    public const byte AutomaticForgetting = 15;

    /// <summary>Adds the messages and stored items of release 0.4.0, which keep data through lasting faults.</summary>
    public const byte LastingFaults = 16;

    /// <summary>Adds the report of a peer's health, and linearizable reads at followers.</summary>
    public const byte PeerHealth = 17;

    /// <summary>Adds <see cref="ClientLoad"/>, and messages of links without the envelopes of Akka.Remote.</summary>
    public const byte OneRedis = 18;

    /// <summary>Adds exact numbers in JSON, the ACL rule of level default, and conditions of KVDATA PUBLISH.</summary>
    public const byte SafeTogether = 19;

    /// <summary>Adds the rooms and sizes of nodes, and the <see cref="Boundary"/> of a lost leader.</summary>
    public const byte OneCapacity = 20;

    /// <summary>The oldest version that this build speaks. It is active until a cluster agrees on another.</summary>
    public const byte Oldest = RollingUpgrades;

    /// <summary>The newest version that this build speaks.</summary>
    public const byte Newest = OneCapacity;
}

/// <summary>The protocol versions of one node. Each is at least the one before it.</summary>
/// <param name="Cluster">
/// The cluster to which they apply: the lineage of the slot map, or without one the generation. 0 before it joins any.
/// </param>
/// <param name="Active">The version that it uses.</param>
/// <param name="Required">The version that a build needs to open its data folder.</param>
/// <param name="Offered">The version that it is ready to activate.</param>
/// <param name="Newest">The newest version of its build.</param>
public readonly record struct ProtocolReport(ulong Cluster, byte Active, byte Required, byte Offered, byte Newest);
