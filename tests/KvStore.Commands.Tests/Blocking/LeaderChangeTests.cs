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
        Network.Loses = static (_, _, message) => message is ForwardReplies;
        _cluster.Send(0, "RPUSH q a b");
        _cluster[0].Replica.Leadership.Declines = true;
        _cluster.Pass(1_000);
        _cluster[0].Replica.Leadership.HasHandedOver.ShouldBeFalse();

        Network.Loses = static (_, _, _) => false;
        _cluster.Pass(600);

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
    [InlineData("RPUSH q a b", "BLPOP q 0", "LLEN q")]
    [InlineData("RPUSH q a b", "BLMOVE q r LEFT LEFT 0", "LLEN q")]
    [InlineData("ZADD q 1 a 2 b", "BZPOPMIN q 0", "ZCARD q")]
    public void A_pop_whose_leader_falls_silent_is_not_run_again(string push, string pop, string count)
    {
        _cluster.Send(0, push);
        Network.Loses = static (_, _, message) => message is ForwardReplies;
        var waiter = _cluster.Send(1, pop);
        Network.Crash(_cluster[0].Replica);
        Network.Loses = static (_, _, _) => false;

        _cluster.Pass(5_000);

        waiter.Replies.ShouldContain(LeaderLost);
        _cluster.Ask(2, count).ShouldBe("1");
    }

    [Theory]
    [InlineData(typeof(ForwardReplies), "", "b")]
    [InlineData(typeof(Mutations), "q a", "")]
    public void A_pop_of_a_crashed_leader_is_delivered_if_its_reply_arrived(Type lost, string first, string rest)
    {
        var waiter = _cluster.Send(2, "BLPOP q 0");
        Network.Loses = (_, _, message) => message.GetType() == lost;
        _cluster.Send(0, "RPUSH q a");
        Network.Crash(_cluster[0].Replica);
        Network.Loses = static (_, _, _) => false;

        _cluster.Pass(5_000);

        waiter.Replies.ShouldBe(first);
        _cluster.Send(1, "RPUSH q b");
        waiter.Replies.ShouldBe(rest == "" ? first : "q " + rest);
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
    public void The_waiters_of_a_silent_gateway_are_dropped_within_the_leader_timeout()
    {
        _cluster.Send(2, "BLPOP q 0");

        Network.Crash(_cluster[2].Replica);
        _cluster.Pass(2_100);

        _cluster.Ask(1, "RPUSH q a", "LLEN q").ShouldBe("1 1");
    }

    [Fact]
    public void A_waiter_whose_lease_ran_out_waits_again()
    {
        var waiter = _cluster.Send(1, "BLPOP q 0");
        Network.Loses = static (_, _, message) => message is ForwardRequests;
        _cluster.Pass(2_100);
        _cluster.Ask(0, "RPUSH q a", "LLEN q").ShouldBe("1 1");

        Network.Loses = static (_, _, _) => false;
        _cluster.Pass(600);

        waiter.Replies.ShouldBe("q a");
    }

    [Fact]
    public void A_request_whose_notice_is_lost_is_parked_once_and_its_long_reply_comes_in_pieces()
    {
        var element = new string('x', 10_000);
        Network.Loses = static (_, _, message) => message is ForwardReplies;
        var waiter = _cluster.Send(1, "BLPOP q 0");
        Network.Loses = static (_, _, _) => false;
        _cluster.Pass(600);

        _cluster.Ask(0, $"RPUSH q {element} b", "LLEN q").ShouldBe("2 1");

        waiter.Replies.ShouldBe("q " + element);
    }

    [Fact]
    public void A_parked_call_does_not_hold_back_the_floor_of_its_gateway()
    {
        var floor = 0L;
        Network.Loses = (_, _, message) => (floor = (message as ForwardRequests)?.Floor ?? floor) < 0;
        var waiter = _cluster.Send(1, "BLPOP q 0");

        _cluster.Send(1, "INCR n");
        _cluster.Send(1, "RPUSH q a");

        (floor, waiter.Replies).ShouldBe((3, "q a"));
    }

    [Fact]
    public void A_pop_is_delivered_although_the_gateway_stays_behind_a_live_leader()
    {
        var waiter = _cluster.Send(1, "BLPOP q 0");
        Network.Loses = static (_, _, message) => message is Mutations or BackfillEnd;
        _cluster.Send(0, "RPUSH q a");
        _cluster.Pass(1_000);
        waiter.Replies.ShouldBe("");

        _cluster.Pass(5_000);

        waiter.Replies.ShouldBe("q a");
    }

    [Fact]
    public void All_served_calls_are_released_by_the_next_tick_in_messages_of_bounded_size()
    {
        var releases = new List<int>();
        for (var i = 0; i < 300; i++)
            _cluster.Send(1, "BLPOP q 0");
        Network.Loses = (_, _, message) =>
        {
            if (message is ForwardRequests forwarded)
                releases.Add(forwarded.Requests.Count(static request => request.Step == ForwardStep.Release));
            return false;
        };

        _cluster.Send(0, "RPUSH q" + string.Concat(Enumerable.Repeat(" a", 300)));
        _cluster.Pass(100);

        (releases.Sum(), releases.Max()).ShouldBe((300, 256));
    }
}
