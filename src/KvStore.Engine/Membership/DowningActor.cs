using Akka.Remote;
using KvStore.Engine.Downing;

namespace KvStore.Engine.Membership;

/// <summary>Runs the <see cref="DowningRule"/> on Akka.Cluster, as a child of its daemon.</summary>
internal sealed class DowningActor(Cluster cluster, DowningSetup setup) : UntypedActor, IWithTimers
{
    /// <summary>The timer stops after this many idle ticks. <c>Cluster.State</c> may lag behind an event.</summary>
    private const int MaxIdleTicks = 30;

    private const string Tick = "tick";

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private static readonly Type SendGossipTo =
        typeof(Cluster).Assembly.GetType("Akka.Cluster.InternalClusterAction+SendGossipTo", throwOnError: true)!;

    private readonly ILoggingAdapter _log = Akka.Event.Logging.GetLogger(Context.System, "membership");
    private readonly DowningRule _rule = new(cluster.SelfUniqueAddress, setup.Policy);
    private int _idleTicks;
    private int _gossipTarget;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        cluster.Subscribe(Self, typeof(ClusterEvent.IMemberEvent), typeof(ClusterEvent.IReachabilityEvent));
    }

    protected override void PostStop()
    {
        Context.System.EventStream.Unsubscribe(Self);
        cluster.Unsubscribe(Self);
    }

    protected override void OnReceive(object message)
    {
        if (message is Tick)
        {
            OnTick(cluster.State);
            return;
        }
        if (message is ThisActorSystemQuarantinedEvent quarantine
            && cluster.State.Members.FirstOrDefault(m => m.Address == quarantine.RemoteAddress) is { } member)
            _rule.OnRemovedBy(member.UniqueAddress);
        _idleTicks = 0;
        if (!Timers.IsTimerActive(Tick))
            Timers.StartPeriodicTimer(Tick, Tick, TickInterval);
    }

    private void OnTick(ClusterEvent.CurrentClusterState state)
    {
        var nowMs = (long)Context.System.Scheduler.MonotonicClock.TotalMilliseconds;
        Apply(_rule.Decide([.. state.Members.Select(member => View(member, state))], nowMs));
        ShareSeenSet(state);
        _idleTicks = _rule.IsIdle ? _idleTicks + 1 : 0;
        if (_idleTicks >= MaxIdleTicks)
            Timers.Cancel(Tick);
    }

    private MemberView View(Member member, ClusterEvent.CurrentClusterState state) =>
        setup.Policy.View(member) with
        {
            HasSeenGossip = state.SeenBy.Contains(member.Address),
            IsSuspected = state.Unreachable.Contains(member),
            HasSuccessor = member.Status == MemberStatus.Down && setup.IsCalling(member.Address),
        };

    private void Apply(DowningStep? step)
    {
        if (step is DowningStep.Down down)
        {
            _log.Warning("{0}", down.Text);
            foreach (var node in down.Nodes.Where(node => node != cluster.SelfUniqueAddress))
                Context.Parent.Tell(new QuarantinedEvent(node.Address, node.Uid));
            foreach (var node in down.Nodes)
                cluster.Down(node.Address);
        }
        else if (step is DowningStep.WithdrawSuspicion withdrawal)
        {
            foreach (var node in withdrawal.Nodes.Where(node => !cluster.FailureDetector.IsAvailable(node.Address)))
                cluster.FailureDetector.Remove(node.Address);
        }
    }

    // Members with the same version exchange only its number. One end of a broken link would never learn that the
    // other has seen it.
    private void ShareSeenSet(ClusterEvent.CurrentClusterState state)
    {
        if (state.Members.Count < 3)
            return;
        _gossipTarget = (_gossipTarget + 1) % state.Members.Count;
        Context.Parent.Tell(Activator.CreateInstance(SendGossipTo, state.Members[_gossipTarget].Address));
    }
}
