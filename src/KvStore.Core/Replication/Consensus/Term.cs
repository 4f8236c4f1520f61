using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <summary>A leader's term, with the voters' answers. It lasts no longer than its epoch.</summary>
/// <param name="stamp">Orders it among all terms.</param>
/// <param name="epoch">The voters that were asked for it.</param>
internal sealed class Term(VersionStamp stamp, ulong epoch)
{
    public VersionStamp Stamp => stamp;

    public ulong Epoch => epoch;

    /// <summary>The promises under the current registry; null once a majority of them has been used.</summary>
    public Dictionary<ReplicaId, Promise>? Promises { get; set; } = [];

    /// <summary>The last round that each voter has acknowledged.</summary>
    public Dictionary<ReplicaId, long> Acknowledged { get; } = [];

    /// <summary>True once a new entry of this term is committed, so that no entry of an earlier one can be.</summary>
    public bool IsEstablished { get; set; }

    /// <summary>The next entry, if the registry is still the one that it changes; null for none.</summary>
    public (ulong From, ReplicaRegistry To)? Decision { get; set; }

    /// <summary>The number of the last mutation that was committed in this term.</summary>
    public long Committed { get; set; }

    /// <summary>The registry under which the voters were last asked.</summary>
    public ulong Registry { get; set; }

    /// <summary>When to ask them again, on the replica's monotonic clock.</summary>
    public long RepeatAtMs { get; set; }

    /// <summary>How many voters have acknowledged a round or a later one.</summary>
    public int CountAcknowledging(long round)
    {
        var count = 0;
        foreach (var last in Acknowledged.Values)
            count += last >= round ? 1 : 0;
        return count;
    }
}
