namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Tests the link between two serving nodes of any groups, twice a second, and says how well the sender is connected.
/// If several in a row are lost, the sender counts as lagging.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Receiver">Any other incarnation ignores the message.</param>
/// <param name="Sequence">Grows by one with each report to this receiver, which shows late and lost ones.</param>
/// <param name="SentMs">The sender's running time.</param>
/// <param name="EchoMs">The receiver's last such time, plus the time since it came; 0 if that is too long ago.</param>
/// <param name="Reach">The sender's standing in the election.</param>
/// <param name="Voters">The other voters of its group that answer it.</param>
public sealed record ReachReport(
    IncarnationId Replica, IncarnationId Receiver, long Sequence, long SentMs, long EchoMs, Reach Reach,
    IReadOnlyCollection<IncarnationId> Voters) : PeerMessage
{
    /// <summary>The sender's view of the link, and its limits.</summary>
    public HealthVerdict Verdict { get; init; }
}

/// <summary>Lets both ends of a slow link tell which of them is at fault.</summary>
/// <param name="ReceiverLags">The sender's verdict. A slow node cannot tell alone: all its peers look slow.</param>
/// <param name="SenderIsBusy">True if work explains the sender's delays.</param>
/// <param name="BacklogMs">How long its data waits on the way to a majority. A report overtakes that data.</param>
/// <param name="CeilingBytes">The size of the keyspace that the sender has memory for; 0 if unknown.</param>
/// <param name="DiskCeilingBytes">The data that its disk was given room for; 0 for none.</param>
/// <param name="WriteBytes">The longest atomic write that it has memory for; 0 if unknown.</param>
/// <param name="HotCeilingBytes">Its room for data that can't be cold; 0 without cold values.</param>
/// <param name="AsksForReport">The receiver's report is overdue, and it should send one now.</param>
public readonly record struct HealthVerdict(
    bool ReceiverLags, bool SenderIsBusy, long BacklogMs, long CeilingBytes, long DiskCeilingBytes = 0,
    long WriteBytes = 0, long HotCeilingBytes = 0, bool AsksForReport = false)
{
    /// <summary>The room that other files have left on its disk; the maximum if unknown.</summary>
    public long DiskLeftBytes { get; init; }

    /// <summary>By how much holes lower the ceilings of its memory until it has compacted them.</summary>
    public long HoleBytes { get; init; }
}

/// <summary>How well a replica is connected.</summary>
/// <param name="State">Its own health, as a majority of the voters sees it.</param>
/// <param name="IsInCore">True if it reaches a majority of the voters that also reach each other.</param>
/// <param name="Coverage">The nodes that it would serve as the leader.</param>
/// <param name="Followers">The peers that follow its claim.</param>
/// <param name="MajorityLeader">Its leader, possibly itself, if a majority follows that one; otherwise none.</param>
public readonly record struct Reach(
    HealthState State, bool IsInCore, Coverage Coverage, int Followers, IncarnationId MajorityLeader)
{
    /// <summary>Orders leaders. With up to five voters, the best reaches every voter of a connected majority.</summary>
    internal (bool, int, int, HealthState, int) Rank =>
        (State != HealthState.Absent, Coverage.CoreVoters, Coverage.CoreNodes, State, Coverage.Reliable);

    internal bool Outranks(Reach other) => State != HealthState.Absent && Rank.CompareTo(other.Rank) > 0;
}

/// <summary>Counts the nodes that a replica reaches, itself included.</summary>
/// <param name="CoreVoters">The voters of its group that are <see cref="Reach.IsInCore"/>.</param>
/// <param name="CoreNodes">The nodes of any group that are.</param>
/// <param name="Nodes">All nodes.</param>
/// <param name="Reliable">Those whose link has not been failing.</param>
public readonly record struct Coverage(int CoreVoters, int CoreNodes, int Nodes, int Reliable)
{
    /// <summary>Counts one more node.</summary>
    internal Coverage With(bool isVoter, bool isInCore, bool isReliable)
    {
        var sum = this with { Nodes = Nodes + 1 };
        if (isInCore)
            sum = sum with { CoreNodes = CoreNodes + 1, CoreVoters = CoreVoters + (isVoter ? 1 : 0) };
        if (isReliable)
            sum = sum with { Reliable = Reliable + 1 };
        return sum;
    }
}
