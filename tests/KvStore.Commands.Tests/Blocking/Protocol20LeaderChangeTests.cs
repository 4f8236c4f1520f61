using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Blocking;

/// <summary>At protocol 20 with <c>wait-for-copy</c> off, a pop has no receipt.</summary>
public sealed class Protocol20LeaderChangeTests : IDisposable
{
    private const string LeaderLost = "TIMEOUT the leader failed";

    private readonly BlockingCluster _cluster =
        new(new() { MessageBytes = 4096, NewestProtocol = ProtocolVersion.Oldest });

    public Protocol20LeaderChangeTests() => Network.TurnCopiesOff();

    private ReplicaCluster Network => _cluster.Nodes.Cluster;

    public void Dispose() => _cluster.Dispose();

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
        _cluster.Send(1, push);
        Network.Loses = static (_, _, message) => IsReply(message);
        var waiter = _cluster.Send(1, pop);
        Network.Crash(_cluster[0].Replica);
        Network.Loses = static (_, _, _) => false;

        _cluster.Pass(5_000);

        waiter.Replies.ShouldContain(LeaderLost);
        _cluster.Ask(2, count).ShouldBe("1");
    }

    [Fact]
    public void A_pop_of_a_crashed_leader_is_delivered_if_its_reply_arrived()
    {
        var waiter = _cluster.Send(2, "BLPOP q 0");
        PushAndCrash(static message => message is Mutations);
        waiter.Replies.ShouldBe("q a");
    }

    [Theory]
    [InlineData(1, "BLPOP q 0")]
    [InlineData(2, "BLPOP q 0")]
    [InlineData(2, "BLPOP q 1")]
    [InlineData(2, "BLMPOP 0 2 other q LEFT")]
    public void A_waiter_that_a_crashed_leader_has_served_unseen_gets_an_error(int node, string pop)
    {
        var (served, other) = (_cluster.Send(node, pop), _cluster.Send(node, "BLPOP idle 0"));
        PushAndCrash(message => HasPopped && IsReply(message));
        _cluster.Ask(1, "LLEN q").ShouldBe("0");
        served.Replies.ShouldContain(LeaderLost);
        _cluster.Send(1, "RPUSH idle b");
        other.Replies.ShouldBe("idle b");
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
