namespace KvStore.Core.Replication.Messages;

/// <summary>The state of a replica's disk. The numbers are sent.</summary>
public enum DiskCondition : byte
{
    /// <summary>Its recent syncs were quick.</summary>
    Quick,

    /// <summary>It is slow, but only briefly so far, or no peer's disk is better.</summary>
    Slow,

    /// <summary>It has been slow for a leader timeout, and a peer's disk is quick.</summary>
    Lagging,

    /// <summary>The log cannot be written.</summary>
    Full,

    /// <summary>The store's thread waits in a system call, so the node answers nothing.</summary>
    Blocked,

    /// <summary>The log can be written, but the group has more data than the disk has room for. Since 20.</summary>
    Short,
}

/// <summary>
/// Lets replicas compare their disks. It is repeated while the sender's disk is not quick or a peer asks, and
/// otherwise not sent. A loss delays a handover by one status interval.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Condition">The state of its disk.</param>
/// <param name="DelayMs">The longest of its recent syncs, writes and overdue reads, including one in flight.</param>
/// <param name="IsStuck">True while its log makes no progress, so that it may be unable to send what it has.</param>
public sealed record DiskReport(IncarnationId Replica, DiskCondition Condition, long DelayMs, bool IsStuck)
    : PeerMessage
{
    /// <summary>True while its current or last sync is slow: the peers should sync and report too.</summary>
    public bool AsksPeers { get; init; }

    /// <summary>True if the other replicas should do without this one.</summary>
    public bool IsFault => Condition > DiskCondition.Slow;

    /// <summary>Describes a disk that is not quick, as a clause.</summary>
    public string Describe(string node) => $"the disk of {node} " + Condition switch
    {
        DiskCondition.Full => "is full or cannot be written",
        DiskCondition.Short => "has too little room for the data",
        DiskCondition.Blocked => $"has blocked that node for {DelayMs} ms",
        _ when IsStuck => $"has not finished a sync for {DelayMs} ms",
        DiskCondition.Lagging => $"is much slower than its peers' (a recent sync or read took {DelayMs} ms)",
        _ => $"is slow (a recent sync or read took {DelayMs} ms)",
    };
}
