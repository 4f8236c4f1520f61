namespace KvStore.Core.Replication.Messages;

/// <summary>
/// Tests the link between two serving nodes of any groups, twice a second, and says how well the sender is connected.
/// If several in a row are lost, the link counts as down.
/// </summary>
/// <param name="Replica">The sender.</param>
/// <param name="Receiver">Any other incarnation ignores the message.</param>
/// <param name="Sequence">Grows by one with each report to this receiver, which shows late and lost ones.</param>
/// <param name="SentMs">The sender's running time.</param>
/// <param name="EchoMs">The receiver's last such time, plus the time since it came; 0 if that is too long ago.</param>
/// <param name="Reach">The sender's standing in the election.</param>
/// <param name="Voters">The other voters of its group to which its link has been up for a while.</param>
public sealed record ReachReport(
    IncarnationId Replica, IncarnationId Receiver, long Sequence, long SentMs, long EchoMs, Reach Reach,
    IReadOnlyCollection<IncarnationId> Voters) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.LastingFaults;
}

/// <summary>The state of a link between two nodes, from worst to best. The byte is part of the peer protocol.</summary>
public enum LinkState : byte
{
    /// <summary>No round trip has ended within the leader timeout.</summary>
    Down,

    /// <summary>It is up, but has recently been down or lost reports.</summary>
    Unsteady,

    /// <summary>It is up.</summary>
    Steady,
}

/// <summary>How well a replica is connected.</summary>
/// <param name="Majority">The state of its best links to a majority of the voters.</param>
/// <param name="IsInCore">True if it reaches a majority of the voters that also reach each other.</param>
/// <param name="Coverage">The nodes that it would serve as the leader, without those whose link is new.</param>
/// <param name="Followers">The peers that follow its claim.</param>
/// <param name="MajorityLeader">Its leader, possibly itself, if a majority follows that one; otherwise none.</param>
public readonly record struct Reach(
    LinkState Majority, bool IsInCore, Coverage Coverage, int Followers, IncarnationId MajorityLeader);

/// <summary>Counts the nodes that a replica reaches, itself included. Earlier fields matter more.</summary>
/// <param name="CoreVoters">The voters of its group that are <see cref="Reach.IsInCore"/>.</param>
/// <param name="CoreNodes">The nodes of any group that are.</param>
/// <param name="Nodes">All nodes.</param>
/// <param name="Reliable">Those whose link neither flaps nor loses messages.</param>
public readonly record struct Coverage(int CoreVoters, int CoreNodes, int Nodes, int Reliable)
{
    internal (int, int, int, int) Rank => (CoreVoters, CoreNodes, Nodes, Reliable);

    internal Coverage With(bool isVoter, bool isInCore, bool isReliable) => new(
        CoreVoters + (isVoter && isInCore ? 1 : 0), CoreNodes + (isInCore ? 1 : 0), Nodes + 1,
        Reliable + (isReliable ? 1 : 0));
}
