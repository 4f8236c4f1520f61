using Akka.Remote;

namespace KvStore.Engine.Membership;

/// <summary>Shortens two waits of Akka.Cluster after a member was downed.</summary>
/// <param name="onMember">Is passed each member event.</param>
internal sealed class ExclusionWatch(Action<ClusterEvent.IMemberEvent> onMember) : UntypedActor
{
    public const string Name = "exclusion-watch";

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Cluster _cluster = Cluster.Get(Context.System);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.IMemberEvent));
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        _cluster.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case ClusterEvent.IMemberEvent change:
                onMember(change);
                if (change is ClusterEvent.MemberDowned)
                    OnDowned(change.Member.UniqueAddress);
                break;
            case ThisActorSystemQuarantinedEvent quarantine:
                OnQuarantined(quarantine.RemoteAddress);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // The leader removes a downed member only once it is unreachable, and its successor can't join before. This event
    // makes the cluster mark it so without waiting for the failure detector.
    private void OnDowned(UniqueAddress member)
    {
        if (member != _cluster.SelfUniqueAddress)
            Context.System.EventStream.Publish(new QuarantinedEvent(member.Address, member.Uid));
    }

    // The others have removed this node while it could not hear them. Akka.NET would wait for its own resolver.
    private void OnQuarantined(Address by)
    {
        if (_cluster.IsTerminated)
            return;
        var members = _cluster.State.Members;
        if (members.IsEmpty)
        {
            // Its Welcome was lost, and the cluster will never hear this uid again.
            _log.Warning("{0} has removed this node before it could join", by);
            _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterJoinUnsuccessfulReason.Instance);
            return;
        }
        // The rule also considers whether the remover is the faulty one.
        if (_cluster.DowningProvider is MajorityDowningProvider)
            return;
        // A node that this side has removed belongs to another cluster, and has no say.
        if (!members.Any(member => member.Address == by))
            return;
        _log.Warning("{0} has removed this node from the cluster", by);
        _cluster.Down(_cluster.SelfAddress);
    }
}
