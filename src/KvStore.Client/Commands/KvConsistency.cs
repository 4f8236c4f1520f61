namespace KvStore.Client;

/// <summary>How many nodes stand behind an answer.</summary>
public enum KvConsistency
{
    /// <summary>The one that is asked, without the leader. This is weaker than <see cref="Default"/>.</summary>
    One,

    /// <summary>The same as <see cref="Linearizable"/>.</summary>
    Quorum,

    /// <summary>Like <see cref="Linearizable"/>, and the reply waits until every voter has the write on disk.</summary>
    All,

    /// <summary>
    /// A majority of the voters, on their disks. All commands of a group take effect in one order, and a failover loses
    /// none that was acknowledged.
    /// </summary>
    Linearizable,

    /// <summary>
    /// The elected leader, for reads and writes alike, so the cluster behaves like one server. A majority logs each
    /// write before its reply, but unlike at <see cref="Quorum"/>, without a sync.
    /// </summary>
    Leader,

    /// <summary>
    /// Like <see cref="Leader"/>. It is a node's level unless its settings name another, and this overrides those.
    /// </summary>
    Default,
}

/// <summary>A value as it was at one moment.</summary>
/// <param name="Value">The value.</param>
/// <param name="Version">
/// Grows with every write of the key. It may also change while the value does not: read again then.
/// </param>
public sealed record KvVersioned(KvValue Value, long Version);
