namespace KvStore.Core.Replication.Leader;

/// <summary>Counts the requests between nodes and leaders. The replica's owner writes it.</summary>
public sealed class ForwardCounters
{
    /// <summary>Requests sent to a leader.</summary>
    public long Sent { get; set; }

    /// <summary>Requests that ended with an error, because they had no leader or lost it.</summary>
    public long Failed { get; set; }

    /// <summary>Requests that are neither answered nor blocked at their leader.</summary>
    public int Pending { get; set; }

    /// <summary>Requests of other nodes that ran here.</summary>
    public long Run { get; set; }

    /// <summary>How often plain commands began to run without a leader, because that did not answer in time.</summary>
    public long Fallbacks { get; set; }

    /// <summary>Linearizable reads that ran on this follower instead.</summary>
    public long LocalReads { get; set; }

    /// <summary>Blocked commands that went on waiting although their leader was lost.</summary>
    public long OrphanedWaiters { get; set; }
}
