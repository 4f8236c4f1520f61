using KvStore.Engine.Membership;
using KvStore.Hocon;
using static Akka.Actor.CoordinatedShutdown;

namespace KvStore.Engine.Tests.Membership;

/// <summary>Which ends of a membership stop the node, and where its proxy of the store runs.</summary>
public sealed class MemberSystemTests
{
    [Fact]
    public void A_Welcome_that_arrives_at_the_join_time_out_is_no_leave() =>
        MemberSystem.IsLeave(ClusterJoinUnsuccessfulReason.Instance, wasLeaving: true).ShouldBeFalse();

    [Fact]
    public void A_leave_counts_even_before_the_node_has_seen_itself_leaving() =>
        MemberSystem.IsLeave(ClusterLeavingReason.Instance, wasLeaving: false).ShouldBeTrue();

    [Fact]
    public void A_node_that_is_downed_while_it_leaves_has_left() =>
        MemberSystem.IsLeave(ClusterDowningReason.Instance, wasLeaving: true).ShouldBeTrue();

    [Fact]
    public void A_node_that_is_downed_or_ends_without_a_reason_has_not_left()
    {
        MemberSystem.IsLeave(ClusterDowningReason.Instance, wasLeaving: false).ShouldBeFalse();
        MemberSystem.IsLeave(reason: null, wasLeaving: false).ShouldBeFalse();
    }

    [Fact]
    public async Task The_proxy_at_the_stores_path_is_a_carrier_and_starts_no_second_loop()
    {
        const string settings = """
            akka.loglevel = ERROR
            akka.actor.provider = cluster
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """;
        var runtime = await ActorEngine.StartAsync(
            "kvstore", ConfigurationFactory.ParseString(ActorEngine.Defaults(HoconObject.Empty).Render() + settings));
        try
        {
            var proxy = runtime.Membership.StoreProxy.ShouldBeAssignableTo<ActorRefWithCell>()!;
            proxy.Underlying.Props.Dispatcher.ShouldBe("akka.actor.carrier-dispatcher");
        }
        finally
        {
            await runtime.System.Terminate();
        }
    }
}
