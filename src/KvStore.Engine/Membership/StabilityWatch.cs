using KvStore.Engine.Dispatch;

namespace KvStore.Engine.Membership;

/// <summary>Tells the <see cref="GossipPace"/> of each change of the cluster.</summary>
internal sealed class StabilityWatch(GossipPace pace) : UntypedActor
{
    public const string Name = "stability-watch";

    private readonly Cluster _cluster = Cluster.Get(Context.System);

    // Members that are joining, leaving or down, and those that are unreachable.
    private readonly HashSet<UniqueAddress> _changing = [];
    private readonly HashSet<UniqueAddress> _unreachable = [];

    protected override void PreStart() => _cluster.Subscribe(
        Self,
        ClusterEvent.InitialStateAsEvents,
        typeof(ClusterEvent.IMemberEvent),
        typeof(ClusterEvent.IReachabilityEvent));

    protected override void PostStop() => _cluster.Unsubscribe(Self);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.MemberUp up:
                _changing.Remove(up.Member.UniqueAddress);
                break;
            case ClusterEvent.MemberRemoved removed:
                _changing.Remove(removed.Member.UniqueAddress);
                _unreachable.Remove(removed.Member.UniqueAddress);
                break;
            case ClusterEvent.IMemberEvent other:
                _changing.Add(other.Member.UniqueAddress);
                break;
            case ClusterEvent.UnreachableMember unreachable:
                _unreachable.Add(unreachable.Member.UniqueAddress);
                break;
            case ClusterEvent.ReachableMember reachable:
                _unreachable.Remove(reachable.Member.UniqueAddress);
                break;
            default:
                Unhandled(message);
                return;
        }
        pace.OnChange(isStable: _changing.Count + _unreachable.Count == 0);
    }
}
