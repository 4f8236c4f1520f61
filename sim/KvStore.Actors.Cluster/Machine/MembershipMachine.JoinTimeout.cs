namespace KvStore.Actors.Membership;

/// <content>
/// A node that was let in waits for a leader that moves it to Up. It may wait for ever: the member that let it in was
/// on the losing side of a split, and the others do not know this node; or every member that could lead is gone, and an
/// unreachable one among those that join keeps the rest from agreeing. No resolver helps, since a member that is not Up
/// decides nothing. So the node joins anew.
/// </content>
internal sealed partial class MembershipMachine
{
    /// <summary>
    /// As long as a resolver usually takes: until then a member that can lead may become reachable again.
    /// </summary>
    private const long JoinTimeoutMs = 20_000;

    private long _lastGossipFromUpMs;

    // A member that is Up gossips with all others that it knows, every few seconds at least.
    private void NoteGossipFrom(UniqueAddress from, long nowMs)
    {
        if (_gossip.Find(from) is { } member && MayLead(member))
            _lastGossipFromUpMs = nowMs;
    }

    private void GiveUpAfterJoinTimeout(long nowMs)
    {
        if (SelfMember.Status is not (MemberStatus.Joining or MemberStatus.WeaklyUp)
            || nowMs - _lastGossipFromUpMs < JoinTimeoutMs
            || IsWaitingForMore())
            return;
        MayReturn = !_isGoing;
        End("no member was heard for long that could move it to Up");
    }

    // A cluster that begins: no member is Up before there are min-nr-of-members.
    private bool IsWaitingForMore() =>
        _gossip.Members.All(
            m => m.Status is MemberStatus.Joining
                && _gossip.ReachabilityWithoutDownedObservers.IsReachable(m.UniqueAddress));

    private static bool MayLead(Member member) =>
        member.Status is MemberStatus.Up or MemberStatus.Leaving or MemberStatus.Exiting;
}
