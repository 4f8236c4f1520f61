namespace KvStore.Engine.Downing;

// Akka's resolver prefers no cluster to two, so it downs everyone when reachability keeps changing. KvStore's consensus
// is safe with two clusters, and they merge again.
//
// The rule needs the kvstore transport and two actor systems. The simulator's runtime shares it. Each hazard has led to
// one choice:
// * One faulty observer flags healthy members as unreachable. A member counts as connected if it has seen the current
//   gossip, by any path. The replica ignores the flag on a peer that this node reaches.
// * Gossip spreads a faulty node's decision. A minority downs only itself. A majority downs all silent members
//   together, and stops gossiping to them first.
// * A faulty node quarantines a healthy one. A node in a majority gives up its membership only when half of the voters
//   have removed it.
// * A broken link prevents convergence. While a join or a leave waits, both ends reset their failure detectors.
// * A restarted node waits for its predecessor's removal, which needs convergence even with weakly-up members. A member
//   is downed after 1.5 s without gossip. If its group has a majority without it, a silent store suffices in place of
//   the failure detector. One that the store hears again gets another 1.5 s.
// * A new node makes a minority look like a majority. Joining nodes count only in the decision of one that knows from
//   its data that it votes.

/// <summary>
/// Decides which members to down, on every member. It is Akka's <c>keep-majority</c>, changed so that a connected
/// majority of a group's voters stays. Pure: views and the time go in, and steps come out.
/// Consensus does not depend on it, so a wrong decision costs a rejoin and no data.
/// </summary>
internal sealed class DowningRule(UniqueAddress self, DowningPolicy policy)
{
    /// <summary>A member is silent when it has seen no current gossip for this long, which is many rounds.</summary>
    public const long SilenceMs = 1500;

    /// <summary>For a silent member that nobody suspects. One that joined another cluster answers heartbeats.</summary>
    public const long UnsuspectedMs = 60_000;

    /// <summary>A longer gap between two calls is this node's pause, and not the silence of others.</summary>
    private const long LongestStepMs = 250;

    private const string Stranded = "this node is joining, and reaches no member that could admit it";

    // These are bounded by the membership.
    private readonly HashSet<UniqueAddress> _removedBy = [];
    private readonly HashSet<UniqueAddress> _heardAgain = [];
    private Dictionary<UniqueAddress, long> _silentMs = [];
    private UniqueAddress[] _unheard = [];
    private long _strandedMs;
    private long _calledAtMs;
    private long _graceUntilMs = long.MinValue;

    /// <summary>True while another call with the same view would do nothing.</summary>
    public bool IsIdle { get; private set; }

    /// <summary>Notes that a member has removed or quarantined this node, which is final.</summary>
    public void OnRemovedBy(UniqueAddress member)
    {
        _removedBy.Add(member);
        IsIdle = false;
    }

    /// <summary>Returns the next step, if any. Call it about ten times a second.</summary>
    /// <param name="members">All members, including this node.</param>
    /// <param name="nowMs">On a clock that is never set back.</param>
    public DowningStep? Decide(IReadOnlyList<MemberView> members, long nowMs)
    {
        var stepMs = Math.Clamp(nowMs - _calledAtMs, 0, LongestStepMs);
        _calledAtMs = nowMs;
        _removedBy.IntersectWith(members.Where(static m => !m.IsGone).Select(static m => m.Node));
        List<MemberView> connected = [.. members.Where(IsConnected)];
        // The leader does not wait for a joining member to see the gossip.
        List<MemberView> silent =
            [.. members.Where(m => !m.IsGone && !IsConnected(m) && (!m.IsJoining || IsSuspected(m)))];
        List<UniqueAddress> suspected =
            [.. members.Where(m => m.IsSuspected && !m.IsGone && m.Node != self).Select(static m => m.Node)];
        CountSilence(connected, silent, stepMs);
        var isStranded = connected.TrueForAll(static m => m.IsJoining || m.IsGone)
            && members.Any(static m => m.IsCounted);
        _strandedMs = isStranded ? _strandedMs + stepMs : 0;
        IsIdle = silent.Count + suspected.Count == 0 && !isStranded;
        if (IsIdle || connected.Find(m => m.Node == self) is not { IsGone: false } own)
            return null;
        if (IsRemovedByHalfOfTheVoters(members))
            return Leave("the others have removed this node from the cluster");
        if (silent.Count == 0 && isStranded)
            return _strandedMs >= SilenceMs ? Leave(Stranded) : null;
        if (silent.Count > 0 && ResolveSplit(own, connected, silent) is { } down)
            return down;
        return Withdraw(members, [.. suspected.Except(_silentMs.Keys)]);
    }

    private bool IsConnected(MemberView member) =>
        member.Node == self
        || member.HasSuccessor
        || (member.HasSeenGossip && !member.IsGone && !_removedBy.Contains(member.Node));

    private bool IsSuspected(MemberView member) => member.IsSuspected || _removedBy.Contains(member.Node);

    private static bool IsLost(MemberView member) => member is { IsUnheard: true, HasSuccessor: false };

    private void CountSilence(List<MemberView> connected, List<MemberView> silent, long stepMs)
    {
        // A member that returns may be connected to the others: perhaps this node was the one that was cut off.
        if (connected.Exists(m => !m.HasSuccessor && !m.IsUnheard && _silentMs.GetValueOrDefault(m.Node) >= SilenceMs))
            _silentMs.Clear();
        _silentMs = silent.ToDictionary(static m => m.Node, m => _silentMs.GetValueOrDefault(m.Node) + stepMs);
        // The store notices a healed link seconds before the gossip does. That counts once in each silence.
        _heardAgain.IntersectWith(_silentMs.Keys);
        foreach (var node in silent.Where(static m => !m.IsUnheard).Select(static m => m.Node).Intersect(_unheard))
        {
            if (!_heardAgain.Add(node))
                continue;
            _silentMs[node] = Math.Min(_silentMs[node], Math.Max(SilenceMs, policy.StableAfterMs / 2));
            _graceUntilMs = _calledAtMs + SilenceMs;
        }
        _unheard = [.. silent.Where(static m => m.IsUnheard).Select(static m => m.Node)];
    }

    private bool IsRemovedByHalfOfTheVoters(IReadOnlyList<MemberView> members) =>
        members.Count(m => m.VotesIn is not null && _removedBy.Contains(m.Node)) is > 0 and var count
        && 2 * count >= members.Count(static m => m.VotesIn is not null && m.IsCounted);

    // All silent members are downed together, or one that stayed could carry the decision to the others.
    private DowningStep.Down? ResolveSplit(MemberView own, List<MemberView> connected, List<MemberView> silent)
    {
        var silentMs = _silentMs.Values.Min();
        if (silentMs < SilenceMs)
            return null;
        var sides = new ClusterSides(own, connected, silent);
        var isStable = silentMs >= policy.StableAfterMs;
        if (!(isStable && silentMs >= UnsuspectedMs)
            && !silent.TrueForAll(m => IsSuspected(m) || sides.CanDoWithout(m)))
            return null;
        if (connected.TrueForAll(static m => m.IsJoining || m.IsGone) && silent.Exists(static m => m.IsCounted))
            return Leave(Stranded);
        if (!sides.IsKept)
            return isStable || _removedBy.Count > 0 ? Leave("this node is cut off from the majority") : null;
        // A node that has just gone deaf has an outdated view, and the others would still hear its decision.
        if (silentMs < UnsuspectedMs && connected.Count > 1 && connected.TrueForAll(m => m.Node == self || IsLost(m)))
            return null;
        List<UniqueAddress> nodes = [.. silent.Select(static m => m.Node)];
        if (isStable)
            return new(nodes, "no contact with this majority for stable-after");
        // Downing a member whose link has just healed would cost it a rejoin, and the majority may need it.
        if (_calledAtMs < _graceUntilMs)
            return null;
        return sides.IsUrgent ? new(nodes, "no contact with this majority, and a node waits to join or leave") : null;
    }

    // It does not wait for silent members, since flapping links always leave one.
    private static DowningStep.WithdrawSuspicion? Withdraw(
        IReadOnlyList<MemberView> members, List<UniqueAddress> ends) =>
        ends.Count > 0 && members.Any(static m => m.Status != MemberStatus.Up) ? new(ends) : null;

    // Only itself: gossip could carry any other decision of a minority to healthy members.
    private DowningStep.Down Leave(string reason) => new([self], reason);
}
