using KvStore.Engine.Seam;

namespace KvStore.Node.Store;

/// <content>What the cluster says of its members.</content>
public sealed partial class StoreActor
{
    private void SubscribeToCluster()
    {
        _link.Subscribe(MutationsTopic);
        _messages.Start();
        _link.Cluster.Subscribe(
            _self,
            ClusterEvent.InitialStateAsEvents,
            typeof(ClusterEvent.IMemberEvent),
            typeof(ClusterEvent.IReachabilityEvent));
    }

    private void OnNewMembership(ClusterMembership membership)
    {
        // A membership that ends in order has reported all members as removed already.
        foreach (var member in _peers.Members)
            _replica.MemberRemoved(PeerDirectory.Key(member.UniqueAddress));
        _peers.Clear();
        _link.SwitchTo(membership);
        SubscribeToCluster();
        Context.System.ActorSelection($"/user/{NodeActor.Name}").Tell(membership, _self);
    }

    private void OnMembership(ClusterEvent.IClusterDomainEvent change)
    {
        switch (change)
        {
            case ClusterEvent.IMemberEvent member:
                OnMember(member);
                break;
            case ClusterEvent.UnreachableMember member:
                _operatorLog.Unreachable(member.Member);
                _events.AddReachability(member.Member, isReachable: false, NowMs());
                _peers.SetReachable(member.Member, isReachable: false);
                _replica.MemberUnreachable(PeerDirectory.Key(member.Member.UniqueAddress));
                break;
            case ClusterEvent.ReachableMember member:
                _operatorLog.Reachable(member.Member);
                _events.AddReachability(member.Member, isReachable: true, NowMs());
                _peers.SetReachable(member.Member, isReachable: true);
                _replica.MemberUp(PeerDirectory.Key(member.Member.UniqueAddress));
                break;
            default:
                break;
        }
    }

    private void OnMember(ClusterEvent.IMemberEvent change)
    {
        var key = PeerDirectory.Key(change.Member.UniqueAddress);
        _events.Add(change, NowMs());
        switch (change)
        {
            case ClusterEvent.MemberUp:
                _operatorLog.Up(change.Member);
                if (_peers.IsSelfAnew(change.Member, _link.Cluster.SelfUniqueAddress))
                {
                    _peers.BecomeAnew(change.Member);
                    _replica.Rename(key);
                }
                _peers.Add(change.Member);
                _replica.MemberUp(key);
                break;
            case ClusterEvent.MemberRemoved:
                _operatorLog.Removed(change.Member);
                _peers.Remove(change.Member);
                _replica.MemberRemoved(key);
                _peers.Keep(_replica.Status.Peers);
                break;
            default:
                _peers.Update(change.Member);
                break;
        }
    }
}
