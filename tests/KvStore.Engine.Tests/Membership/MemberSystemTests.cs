using KvStore.Engine.Membership;
using static Akka.Actor.CoordinatedShutdown;

namespace KvStore.Engine.Tests.Membership;

/// <summary>Which ends of a membership stop the node. After any other it rejoins.</summary>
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
}
