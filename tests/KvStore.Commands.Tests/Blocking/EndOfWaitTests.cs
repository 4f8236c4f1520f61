using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Blocking;

public sealed class EndOfWaitTests : IDisposable
{
    private readonly BlockingCluster _cluster = new();

    public static TheoryData<int> LeaderAndFollower => [0, 1];

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [MemberData(nameof(LeaderAndFollower))]
    public void A_wait_outlasts_the_reply_timeout_and_ends_when_its_own_time_is_up(int node)
    {
        var waiter = _cluster.Send(node, "BLPOP q 12");

        _cluster.Pass(12_000);
        waiter.Replies.ShouldBe("");
        _cluster.Pass(100);

        waiter.Replies.ShouldBe("(nil)");
        ShouldHaveNoWaiter();
    }

    [Theory]
    [InlineData(0, "", "(nil) PONG")]
    [InlineData(1, "TIMEOUT", "(nil) PONG")]
    [InlineData(1, "ERROR", "ERR UNBLOCKED client unblocked via CLIENT UNBLOCK PONG")]
    public void CLIENT_UNBLOCK_ends_a_wait(int node, string reason, string expected)
    {
        var waiter = _cluster.Send(node, "BLPOP q 0", "PING");
        var unblock = $"CLIENT UNBLOCK {waiter.Session.Id} {reason}";

        _cluster.Ask(node, unblock, unblock).ShouldBe("1 0");

        waiter.Replies.ShouldBe(expected);
        ShouldHaveNoWaiter();
    }

    [Theory]
    [MemberData(nameof(LeaderAndFollower))]
    public void A_killed_client_takes_no_element_that_the_same_pipeline_pushes(int node)
    {
        var waiter = _cluster.Send(node, "BLPOP q 0");

        _cluster.Ask(node, $"CLIENT KILL ID {waiter.Session.Id}", "RPUSH q a", "LLEN q").ShouldBe("1 1 1");

        (waiter.Replies, waiter.Status).ShouldBe(("", BatchStatus.Close));
    }

    [Theory]
    [MemberData(nameof(LeaderAndFollower))]
    public void A_client_that_has_disconnected_takes_no_element_and_gets_no_further_reply(int node)
    {
        var waiter = _cluster.Send(node, "BLPOP q 0", "SET after 1");

        waiter.Session.IsGone = true;
        _cluster.Settle();

        (waiter.Replies, waiter.Status).ShouldBe(("", BatchStatus.Close));
        ShouldHaveNoWaiter();
    }

    [Fact]
    public void The_leader_skips_its_own_client_whose_close_it_has_not_read_yet()
    {
        var (gone, next) = (_cluster.Send(0, "BLPOP q 0"), _cluster.Send(1, "BLPOP q 0"));

        gone.Session.IsSocketClosed = static () => true;
        _cluster.Send(0, "RPUSH q a");

        (gone.Replies, next.Replies).ShouldBe(("", "q a"));
    }

    [Fact]
    public void A_client_that_ends_its_input_at_once_gets_an_element_that_is_already_there()
    {
        _cluster.Send(0, "RPUSH q a");
        var waiter = _cluster.Post(1, "BLPOP q 0\nBLPOP q 0\n");

        waiter.Session.IsGone = true;
        _cluster.Nodes.Cluster.Turn(_cluster[1].Replica, _ => _cluster[1].Parts.Blocked.Check(waiter.Session));
        _cluster.Settle();

        (waiter.Replies, waiter.Status).ShouldBe(("q a", BatchStatus.Close));
        ShouldHaveNoWaiter();
    }

    [Fact]
    public void An_element_that_the_leader_pops_before_it_hears_of_the_timeout_is_delivered()
    {
        var waiter = _cluster.Send(1, "BLPOP q 0.05");
        _cluster.Nodes.Cluster.Loses = (_, _, _) => _cluster[0].Replica.Status.LastNumber > 1;
        _cluster.Ask(0, "RPUSH q a", "LLEN q").ShouldBe("1 0");
        _cluster.Pass(100);
        waiter.Replies.ShouldBeEmpty();

        _cluster.Nodes.Cluster.Loses = static (_, _, _) => false;
        _cluster.Pass(1_000);

        waiter.Replies.ShouldBe("q a");
    }

    [Theory]
    [MemberData(nameof(LeaderAndFollower))]
    public void A_stopping_node_tells_its_waiters_to_use_another(int node)
    {
        var waiter = _cluster.Send(node, "BLPOP q 0");

        _cluster[node].ServerInfo.Stopping = true;
        _cluster.Settle();

        waiter.Replies.ShouldBe("ERR LOADING this node is shutting down: use another node");
        _cluster.Ask(2, "RPUSH q a", "LLEN q").ShouldBe("1 1");
    }

    [Fact]
    public void A_waiter_counts_as_blocked_on_its_own_gateway_once_it_is_queued()
    {
        var waiter = _cluster.Post(1, "BLPOP q 0\n");
        _cluster[1].Send("INFO clients\n").ShouldContain("blocked_clients:0");

        _cluster.Settle();

        _cluster.Ask(1, "INFO clients").ShouldContain("blocked_clients:1");
        _cluster.Ask(0, "INFO clients").ShouldContain("blocked_clients:0");
        _cluster.Ask(1, $"CLIENT LIST ID {waiter.Session.Id}").ShouldContain(" flags=b ");
    }

    [Theory]
    [InlineData(0, "resetkeys", "ERR NOPERM", "1")]
    [InlineData(1, "resetkeys", "ERR NOPERM", "1")]
    [InlineData(0, "~other", "q a", "0")]
    [InlineData(1, "~other", "q a", "0")]
    public void A_waiter_follows_the_new_rules_of_its_user(int node, string rule, string reply, string length)
    {
        _cluster.Send(0, "ACL SETUSER app on nopass ~q +@all");
        _cluster.Pass(600);
        var waiter = _cluster.Send(node, "AUTH app x", "BLPOP q 0");

        _cluster.Send(node, "ACL SETUSER app " + rule);
        _cluster.Pass(200);

        _cluster.Ask(0, "RPUSH q a", "LLEN q").ShouldBe("1 " + length);
        waiter.Replies.ShouldStartWith("OK " + reply);
    }

    private void ShouldHaveNoWaiter() => _cluster.Ask(2, "RPUSH q z", "LLEN q").ShouldBe("1 1");
}
