namespace KvStore.Core.Replication.Messages;

// Comments elsewhere describe the newest protocol, but a build speaks every version from Oldest on.
//
// Until 16 is active:
// * Any voter acts on the votes to forget a replica, without consensus, and that replica loses its vote. A voter that
//   falls silent after voting is not voted against until the outcome is known (UnsettledVotes).
// * A renewal under consensus writes its value again.
// * There are no reports of health and no ranks. A node that reaches no leader leads itself.
// * Older members run Akka's resolver instead of the downing rule. A broken link downs its higher end, so that they do
//   not down everyone. A link that flaps can still cause that.
// * MutationParts cuts large mutations between records, and until 17 also fetched entries.
// * The caller of a blocking command answers an offer only with its next tick.
// * Runs, JSON patches, disk reports, logged clock steps and transactions that share a request are not used.
//
// Until 17:
// * A peer's delay is not judged, so only outages, losses and disks make it lag.
// * Definitions do not travel in an entry of consensus, so only the leader that drafted a change applies it.
// * Each group sends all its search hits at once, and every cursor keeps its rows.
// * Linearizable reads at a follower, the floor of voters, term histories, time markers and renewal notes in snapshots
//   are not used. Neither are runs, deferred deadlines and holds in a slot move.
//
// Until 18:
// * Links use Akka.Remote's envelopes instead of frames of their own.
// * A forwarded write does not return its versions, so a writer with NOLOOP gets needless invalidations.
//
// Until 19:
// * The idle times and frequencies of restored keys are not sent (RestoredUses), so peers count those keys as new.
// * Large mutations use Akka.Remote's envelopes instead of direct frames.
//
// Until 20:
// * A node does not know what other files have left of its peers' disks. So it keeps to what is left of its own, and
//   does not step aside for that. A restart forgets the rooms of absent peers.

/// <summary>
/// The versions of the protocol between nodes. A version names the messages, stored formats and commands that it adds,
/// and none of them is used before it is active. CONTRIBUTING.md says how to add one.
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

    /// <summary>Adds the room left on a disk, <see cref="RoomsItem"/> and <see cref="DataSize"/>.</summary>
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
