using KvStore.Engine.Dispatch;
using KvStore.Engine.Membership;
using KvStore.Hocon;

namespace KvStore.Engine.Tests.Membership;

public sealed class GossipPaceTests() : TestKit(ActorEngine.Defaults(HoconObject.Empty).Render() + Settings)
{
    private const string Settings = """
        akka.loglevel = ERROR
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ManualClock _clock = new();

    [Fact]
    public void Ticks_are_left_out_only_after_the_cluster_has_been_stable_for_a_while()
    {
        var (pace, ticks) = (new GossipPace(_clock), 0);
        var timer = pace.Pace(TimeSpan.FromMilliseconds(100), () => ticks++);
        int TicksInASecond()
        {
            ticks = 0;
            for (var i = 0; i < 10; i++)
                timer();
            return ticks;
        }
        _clock.Wait();
        TicksInASecond().ShouldBe(10);
        pace.OnChange(isStable: true);
        TicksInASecond().ShouldBe(10);
        _clock.Wait();
        TicksInASecond().ShouldBe(1);
        pace.OnChange(isStable: false);
        _clock.Wait();
        TicksInASecond().ShouldBe(10);
    }

    [Fact]
    public async Task Gossip_is_fast_while_a_member_is_unreachable_or_down()
    {
        var (cluster, pace) = (Cluster.Get(Sys), new GossipPace(_clock));
        await cluster.JoinAsync(cluster.SelfAddress).WaitAsync(Patience);
        await AwaitConditionAsync(() => Task.FromResult(cluster.SelfMember.Status == MemberStatus.Up), Patience);
        var watch = Sys.ActorOf(Props.Create(() => new StabilityWatch(pace)));
        await AwaitConditionAsync(() => Task.FromResult(IsSlowLater(pace)), Patience);
        var up = cluster.SelfMember;
        (object Change, bool IsSlow)[] steps =
        [
            (new ClusterEvent.UnreachableMember(up), false),
            (new ClusterEvent.ReachableMember(up), true),
            (new ClusterEvent.MemberDowned(up.Copy(MemberStatus.Down)), false),
            (new ClusterEvent.UnreachableMember(up), false),
            (new ClusterEvent.MemberRemoved(up.Copy(MemberStatus.Removed), MemberStatus.Down), true),
        ];
        foreach (var (change, isSlow) in steps)
        {
            watch.Tell(change);
            await watch.Ask<ActorIdentity>(new Identify(change), Patience);
            pace.IsSlow.ShouldBeFalse();
            IsSlowLater(pace).ShouldBe(isSlow, change.ToString());
        }
    }

    [Theory]
    [InlineData("GossipTick", true)]
    [InlineData("LeaderActionsTick", true)]
    [InlineData("ReapUnreachableTick", false)]
    public async Task Gossip_is_slowed_and_failure_detection_is_not(string tick, bool applies)
    {
        var type = typeof(Cluster).Assembly.GetType($"Akka.Cluster.InternalClusterAction+{tick}", throwOnError: true)!;
        var message = System.Runtime.CompilerServices.RuntimeHelpers.GetUninitializedObject(type);
        var mediator = DistributedPubSub.Get(Sys).Mediator;
        await Cluster.Get(Sys).JoinAsync(Cluster.Get(Sys).SelfAddress).WaitAsync(Patience);
        var daemon = await Sys.ActorSelection("/system/cluster/core/daemon").ResolveOne(Patience);
        GossipPace.Applies(daemon, message).ShouldBe(applies);
        GossipPace.Applies(mediator, message).ShouldBeTrue();
        GossipPace.Applies(TestActor, message).ShouldBeFalse();
    }

    private bool IsSlowLater(GossipPace pace)
    {
        _clock.Wait();
        return pace.IsSlow;
    }

    private sealed class ManualClock : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void Wait() => Interlocked.Add(ref _ticks, GossipPace.StableAfter.Ticks);

        public override long GetTimestamp() => Interlocked.Read(ref _ticks);
    }
}
