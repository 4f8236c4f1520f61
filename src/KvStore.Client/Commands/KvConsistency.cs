namespace KvStore.Client;

/// <summary>How many nodes stand behind an answer.</summary>
public enum KvConsistency
{
    /// <summary>The one that is asked.</summary>
    One,

    /// <summary>A majority of the nodes, on their disks. Commands that depend on what they find are refused.</summary>
    Quorum,

    /// <summary>All of them, on their disks; refuses what <see cref="Quorum"/> does.</summary>
    All,

    /// <summary>A majority, and no other node has written the key meanwhile: conditions hold on all nodes.</summary>
    Linearizable,

    /// <summary>
    /// The elected leader, for reads and writes alike, so a healthy cluster behaves like one server. Its strength is
    /// between <see cref="One"/> and <see cref="Quorum"/>: a failover or a partition can lose writes.
    /// </summary>
    Leader,
}

/// <summary>A value as it was at one moment.</summary>
/// <param name="Value">The value.</param>
/// <param name="Version">
/// Grows with every write of the key. It may also change while the value does not: read again then.
/// </param>
public sealed record KvVersioned(KvValue Value, long Version);
