namespace KvStore.Node.Healing;

/// <summary>Discovery as <see cref="SplitHealing"/> sees it. The two share the line to nodes outside.</summary>
internal interface IClusterFinder
{
    /// <summary>The addresses that replace the seeds.</summary>
    IReadOnlyList<Address> Contacts { get; }

    /// <summary>Handles a sighting that arrives while this node is in no cluster.</summary>
    /// <param name="sighting">The message.</param>
    /// <param name="from">Its sender.</param>
    /// <param name="isOwn">Whether the sender's cluster has this node's database, or has admitted this node.</param>
    /// <param name="nowMs">The time, on a clock that is never set back.</param>
    void OnSighting(Sighting sighting, Address from, bool isOwn, long nowMs);
}
