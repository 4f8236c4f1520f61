namespace KvStore.Engine.Downing;

/// <summary>A member as the deciding node sees it.</summary>
/// <param name="Node">Its address and uid.</param>
/// <param name="Status">Its status in the gossip.</param>
/// <param name="VotesIn">The group of which it is, or may be, a voter; null for none.</param>
internal sealed record MemberView(UniqueAddress Node, MemberStatus Status, string? VotesIn)
{
    /// <summary>
    /// Whether it has seen the current gossip. Every suspicion changes the gossip, so this shows that it has been
    /// connected to the deciding node since then, directly or through others.
    /// </summary>
    public bool HasSeenGossip { get; init; }

    /// <summary>Whether any member's failure detector suspects it. That member may be the faulty one.</summary>
    public bool IsSuspected { get; init; }

    /// <summary>Whether its store was heard once, but has not answered within the leader timeout.</summary>
    public bool IsUnheard { get; init; }

    /// <summary>Whether it is down, and a process at its address is in contact. That waits for its removal.</summary>
    public bool HasSuccessor { get; init; }

    /// <summary>Whether it counts towards the size of the cluster and of its group.</summary>
    public bool IsCounted => Status is MemberStatus.Up or MemberStatus.Leaving || HasSuccessor;

    public bool IsJoining => Status is MemberStatus.Joining or MemberStatus.WeaklyUp;

    /// <summary>Whether the membership leader can act without it.</summary>
    public bool IsGone => Status is MemberStatus.Down or MemberStatus.Exiting;
}
