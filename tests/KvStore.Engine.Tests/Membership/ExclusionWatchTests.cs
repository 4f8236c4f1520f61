using Akka.Remote;
using KvStore.Engine.Membership;
using KvStore.Hocon;

namespace KvStore.Engine.Tests.Membership;

public sealed class ExclusionWatchTests() : TestKit(ActorEngine.Defaults(HoconObject.Empty).Render() + Settings)
{
    private const string Settings = """
        akka.loglevel = ERROR
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """;

    [Fact]
    public async Task A_node_that_is_quarantined_before_its_Welcome_gives_up_its_uid()
    {
        var self = Cluster.Get(Sys).SelfAddress;
        Action<ClusterEvent.IMemberEvent> ignore = static _ => { };
        var watch = Sys.ActorOf(Props.Create(() => new ExclusionWatch(ignore)));

        watch.Tell(new ThisActorSystemQuarantinedEvent(self, self.WithPort(1)));

        await Sys.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(30));
        CoordinatedShutdown.Get(Sys).ShutdownReason.ShouldBeOfType<CoordinatedShutdown.ClusterJoinUnsuccessfulReason>();
    }
}
