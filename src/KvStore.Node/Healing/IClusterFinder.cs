namespace KvStore.Node.Healing;

/// <summary>The search for a cluster, as <see cref="SplitHealing"/> sees it. They share the line outside.</summary>
internal interface IClusterFinder
{
    /// <summary>The addresses at which other nodes may be.</summary>
    IReadOnlyList<Address> Contacts { get; }

    /// <summary>Whether they come from a name, which other nodes may resolve differently.</summary>
    bool UsesDiscovery { get; }

    /// <summary>Why this node is in no cluster; null if it is in one.</summary>
    string? Obstacle { get; }

    /// <summary>This node gives up its membership for another cluster.</summary>
    void OnMove();

    /// <summary>Records whether the sender of any sighting has data.</summary>
    void NoteCopy(Address from, ClusterPicture picture);

    /// <summary>Whether a seed with data has looked for a cluster here, and has not joined this one since.</summary>
    bool HasApplied(Address node);

    /// <summary>Handles a sighting that arrives while this node is in no cluster.</summary>
    /// <param name="sighting">The message.</param>
    /// <param name="from">Its sender.</param>
    /// <param name="isOwn">Whether the sender's cluster has this node's database, or has admitted this node.</param>
    /// <param name="nowMs">The time, on a clock that is never set back.</param>
    void OnSighting(Sighting sighting, Address from, bool isOwn, long nowMs);
}
