using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Blocking;

public sealed class LeaderChangeTests : IDisposable
{
    private const string LeaderLost = "TIMEOUT the leader failed";

    private readonly BlockingCluster _cluster = new(new ReplicaSettings { MessageBytes = 4096 });

    private ReplicaCluster Network => _cluster.Nodes.Cluster;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Waiters_follow_a_handover_in_their_gateways_order_and_let_the_old_leader_stop()
    {
        var waiters = Enumerable.Range(0, 6).Select(i => _cluster.Send(i / 2, $"BLPOP q{i / 2} 0")).ToList();

        _cluster[0].Replica.Leadership.Declines = true;
        _cluster.Pass(300);

        _cluster[0].Replica.Leadership.HasHandedOver.ShouldBeTrue();
        _cluster.Send(2, "RPUSH q0 a b", "RPUSH q1 c d", "RPUSH q2 e f");
        waiters.Select(static w => w.Replies).ShouldBe(["q0 a", "q0 b", "q1 c", "q1 d", "q2 e", "q2 f"]);
    }

    [Fact]
    public void A_reply_that_is_lost_during_a_handover_is_delivered_once()
    {
        var waiter = _cluster.Send(1, "BLPOP q 0");
        Network.Loses = static (_, _, message) => IsReply(message);
        _cluster.Send(0, "RPUSH q a b");
        _cluster[0].Replica.Leadership.Declines = true;
        _cluster.Pass(1_000);
        _cluster[0].Dispatcher.Remote.HasCallers.ShouldBeTrue();

        Network.Loses = static (_, _, _) => false;
        _cluster.Pass(1_000);

        waiter.Replies.ShouldBe("q a");
        _cluster.Ask(2, "LRANGE q 0 -1").ShouldBe("b");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_waiter_keeps_its_deadline_across_a_handover(int node)
    {
        var waiter = _cluster.Send(node, "BLPOP q 7");

        _cluster[0].Replica.Leadership.Declines = true;
        _cluster.Pass(7_000);
        waiter.Replies.ShouldBe("");
        _cluster.Pass(100);

        waiter.Replies.ShouldBe("(nil)");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Waiters_survive_a_crash_of_the_leader_and_keep_their_deadline(int node)
    {
        var (served, timed) = (_cluster.Send(node, "BLPOP q 0"), _cluster.Send(node, "BLPOP other 7"));

        Network.Crash(_cluster[0].Replica);
        _cluster.Pass(7_000);
        _cluster.Send(2, "RPUSH q a");
        (served.Replies, timed.Replies).ShouldBe(("q a", ""));
        _cluster.Pass(100);

        timed.Replies.ShouldBe("(nil)");
    }

    [Theory]
    [InlineData("RPUSH q a b", "BLPOP q 0", "q a", "LLEN q")]
    [InlineData("RPUSH q a b", "BLMOVE q r LEFT LEFT 0", "a", "LLEN q")]
    [InlineData("ZADD q 1 a 2 b", "BZPOPMIN q 0", "q a 1", "ZCARD q")]
    public void A_pop_whose_leader_falls_silent_is_not_run_again(string push, string pop, string reply, string count)
    {
        Network.TurnCopiesOff();
        _cluster.Send(1, push);
        Network.Loses = static (_, _, message) => IsReply(message);
        var waiter = _cluster.Send(1, pop);
        Network.Crash(_cluster[0].Replica);
        Network.Loses = static (_, _, _) => false;

        _cluster.Pass(5_000);

        waiter.Replies.ShouldBe(reply);
        _cluster.Ask(2, count).ShouldBe("1");
    }

    [Fact]
    public void A_pop_whose_element_is_lost_with_the_leader_goes_on_waiting()
    {
        Network.TurnCopiesOff();
        var waiter = _cluster.Send(2, "BLPOP q 0");
        PushAndCrash(static message => message is Mutations);
        waiter.Replies.ShouldBe("");
        _cluster.Send(1, "RPUSH q b");
        waiter.Replies.ShouldBe("q b");
    }

    [Theory]
    [InlineData(1, "BLPOP q 0")]
    [InlineData(2, "BLPOP q 0")]
    [InlineData(2, "BLPOP q 1")]
    [InlineData(2, "BLMPOP 0 2 other q LEFT")]
    public void A_waiter_that_a_crashed_leader_has_served_unseen_gets_that_element(int node, string pop)
    {
        Network.TurnCopiesOff();
        var (served, other) = (_cluster.Send(node, pop), _cluster.Send(node, "BLPOP idle 0"));
        PushAndCrash(message => HasPopped && IsReply(message));
        _cluster.Ask(1, "LLEN q").ShouldBe("0");
        served.Replies.ShouldBe("q a");
        _cluster.Send(1, "RPUSH idle b");
        other.Replies.ShouldBe("idle b");
    }

    [Fact]
    public void A_waiter_survives_a_leader_that_has_served_others_from_its_queue()
    {
        var (first, second) = (_cluster.Send(0, "BLPOP q 0"), _cluster.Send(2, "BLPOP q 0"));
        PushAndCrash(static _ => false);
        _cluster.Send(1, "RPUSH q b");
        (first.Replies, second.Replies).ShouldBe(("q a", "q b"));
    }

    [Fact]
    public void A_waiter_on_a_node_that_is_cut_off_gets_an_error_because_the_leader_may_serve_it()
    {
        var (waiter, node) = (_cluster.Send(2, "BLPOP q 0"), _cluster[2].Replica.Incarnation);
        Network.Loses = (from, to, _) => HasPopped && (from == node || to == node);
        _cluster.Ask(0, "RPUSH q a", "LLEN q").ShouldBe("1 0");
        _cluster.Pass(5_000);
        waiter.Replies.ShouldContain(LeaderLost);
    }

    [Fact]
    public void A_client_that_leaves_during_an_election_takes_no_element_from_the_next_leader()
    {
        _cluster.Send(0, "RPUSH q a");
        Network.Crash(_cluster[0].Replica);
        var waiter = _cluster.Send(2, "BLPOP q 0");

        waiter.Session.IsGone = true;
        _cluster.Pass(5_000);

        _cluster.Ask(1, "LLEN q").ShouldBe("1");
    }

    [Fact]
    public void The_waiters_of_a_silent_node_take_nothing_once_their_lease_has_run_out()
    {
        _cluster.Send(2, "BLPOP q 0");

        Network.Crash(_cluster[2].Replica);
        _cluster.Pass(1_600);

        _cluster.Ask(1, "RPUSH q a", "LLEN q").ShouldBe("1 1");
    }

    [Fact]
    public void A_waiter_whose_lease_ran_out_waits_again()
    {
        var waiter = _cluster.Send(1, "BLPOP q 0");
        Network.Loses = static (_, _, message) => message is LinkSegment { Address.IsFromCaller: true };
        _cluster.Pass(1_600);
        _cluster.Ask(0, "RPUSH q a", "LLEN q").ShouldBe("1 1");

        Network.Loses = static (_, _, _) => false;
        _cluster.Pass(600);

        waiter.Replies.ShouldBe("q a");
    }

    [Fact]
    public void A_pop_is_delivered_once_the_gateway_has_caught_up_with_a_live_leader()
    {
        Network.TurnCopiesOff();
        var waiter = _cluster.Send(1, "BLPOP q 0");
        Network.Loses = static (_, _, message) => message is Mutations or BackfillEnd;
        _cluster.Send(0, "RPUSH q a");
        _cluster.Pass(6_000);
        waiter.Replies.ShouldBe("");

        Network.Loses = static (_, _, _) => false;
        _cluster.Pass(2_000);

        waiter.Replies.ShouldBe("q a");
    }

    // The leader's first mutation is the push.
    private bool HasPopped => _cluster[0].Replica.Status.LastNumber > 1;

    private static bool IsReply(PeerMessage message) => message is LinkSegment { Address.IsFromCaller: false };

    private void PushAndCrash(Func<PeerMessage, bool> isLost)
    {
        Network.Loses = (_, _, message) => isLost(message);
        _cluster.Send(0, "RPUSH q a");
        Network.Crash(_cluster[0].Replica);
        Network.Loses = static (_, _, _) => false;
        _cluster.Pass(5_000);
    }
}
