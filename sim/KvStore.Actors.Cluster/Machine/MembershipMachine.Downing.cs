using KvStore.Engine.Downing;

namespace KvStore.Actors.Membership;

/// <content>Runs the shipped engine's <see cref="DowningRule"/>, or a resolver like Akka's.</content>
internal sealed partial class MembershipMachine
{
    private readonly DowningRule? _rule;
    private Gossip? _ruledOn;

    private void ResolveSplit(long nowMs)
    {
        if (_rule is null)
        {
            if (_resolver?.Decide(_gossip, _gossip.LeaderOf(Self)?.UniqueAddress == Self, nowMs) is { } decision)
                DownTogether(_gossip, decision.Nodes, decision.Reason);
        }
        else if (!_rule.IsIdle || !ReferenceEquals(_ruledOn, _gossip))
        {
            _ruledOn = _gossip;
            Apply(_rule.Decide([.. _gossip.Members.Select(View)], nowMs));
            // The rule counts on the shipped engine's pace of gossip.
            if (!_rule.IsIdle)
                GossipToSomebody(nowMs);
        }
    }

    private MemberView View(Member member) =>
        _settings.Downing!.View(member) with
        {
            HasSeenGossip = _gossip.Seen.Contains(member.UniqueAddress),
            IsSuspected = !_gossip.Reachability.IsReachable(member.UniqueAddress),
            HasSuccessor = member.Status == MemberStatus.Down && _successors.ContainsKey(member.Address),
        };

    private void Apply(DowningStep? step)
    {
        if (step is DowningStep.Down down)
        {
            var reachability = down.Nodes.Where(node => node != Self)
                .Aggregate(_gossip.Reachability, (table, node) => table.Terminated(Self, node));
            var members = _gossip.Members.Where(member => down.Nodes.Contains(member.UniqueAddress));
            DownTogether(_gossip.WithReachability(reachability), members, down.Text);
        }
        else if (step is DowningStep.WithdrawSuspicion withdrawal)
        {
            foreach (var node in withdrawal.Nodes.Where(node => !_monitor.IsAvailable(node)))
            {
                Note($"Withdrawing the suspicion of [{node.Address}]");
                _monitor.Reset(node);
            }
            Reap();
        }
    }

    // In one version, so that no node sees half a decision.
    private void DownTogether(Gossip gossip, IEnumerable<Member> members, string reason)
    {
        Warn(reason);
        Author(members.Aggregate(gossip, static (changed, member) => changed.MarkAsDown(member)));
    }
}
