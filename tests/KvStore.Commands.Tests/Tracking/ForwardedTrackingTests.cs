namespace KvStore.Commands.Tests.Tracking;

/// <summary>The reads that the leader runs for the clients of a follower are tracked.</summary>
public sealed class ForwardedTrackingTests : IDisposable
{
    private readonly TestNodes _nodes = new();

    public ForwardedTrackingTests() => Send("HELLO 3");

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("CLIENT TRACKING ON", "MULTI", "GET k", "INCR n", "EXEC")]
    [InlineData("CLIENT TRACKING ON", "INCR n", "GET k", "INCR n")]
    [InlineData("CLIENT TRACKING ON", "EVAL GET_other 1 k argument")]
    [InlineData("CLIENT TRACKING ON", "EVAL GET_k 0")]
    [InlineData("CLIENT TRACKING ON", "INCR n", "EVAL GET_k 0")]
    [InlineData("CLIENT TRACKING ON", "EVAL PING 1 n", "GET k", "INCR n")]
    [InlineData("CLIENT TRACKING ON", "EVAL PING 0", "PING", "INCR n", "GET k", "INCR n")]
    [InlineData("CLIENT TRACKING ON", "CONSISTENCY linearizable", "EVAL GET_k 0")]
    [InlineData("CLIENT TRACKING ON", "EVAL GET_n 0", "CLIENT TRACKING OFF", "CLIENT TRACKING ON", "GET k")]
    [InlineData("CLIENT TRACKING ON NOLOOP", "GET k", "EVAL PING 2 k n")]
    [InlineData("CLIENT TRACKING ON NOLOOP", "INCR k", "GET k", "INCR n")]
    [InlineData("CLIENT TRACKING ON NOLOOP", "GET k", "MULTI", "INCR k", "GET k", "EXEC")]
    [InlineData("CLIENT TRACKING ON NOLOOP OPTIN", "CLIENT CACHING YES", "GET k", "EVAL GET_n 1 k")]
    [InlineData("CLIENT TRACKING ON OPTIN", "EVAL GET_n 0", "CLIENT CACHING YES", "EVAL GET_k 0")]
    [InlineData("CLIENT TRACKING ON", "MULTI", "EVAL_RO GET_k 0", "INCR n", "EXEC")]
    [InlineData("CLIENT TRACKING ON OPTIN", "CLIENT CACHING YES", "MULTI", "GET k", "INCR n", "EXEC")]
    [InlineData("CLIENT TRACKING ON OPTOUT", "CLIENT CACHING NO", "INCR n", "GET k", "INCR n")]
    public void A_forwarded_read_is_invalidated_by_a_later_write(params string[] commands)
    {
        Send(commands).ShouldNotContain("invalidate");
        Pushes().ShouldBeEmpty();
        _nodes.Lines(_nodes.Other, "MSET k 1 n 5 argument 1");
        _nodes.Cluster.Run(500);
        _nodes.Exchange();
        Pushes().ShouldBe(TrackingFixture.Invalidate("k"));
    }

    [Theory]
    [InlineData("CLIENT TRACKING ON")]
    [InlineData("CLIENT TRACKING ON BCAST PREFIX k")]
    public void An_invalidation_that_arrives_before_the_leaders_replies_waits_for_them(string tracking)
    {
        Send(tracking);
        Send("INCR n", "GET k", "INCR k").ShouldBe(":1\r\n_\r\n:1\r\n");
        // The node flushes broadcasts after each turn; here the next command does.
        Send("PING").ShouldBe(TrackingFixture.Invalidate("k") + "+PONG\r\n");
    }

    [Fact]
    public void A_read_is_invalidated_at_once_if_its_own_transaction_switched_tracking_on()
    {
        Send("MULTI", "CLIENT TRACKING ON", "GET k", "INCR n", "EXEC").ShouldEndWith("*3\r\n+OK\r\n_\r\n:1\r\n");
        Pushes().ShouldBe(TrackingFixture.Invalidate("k"));
    }

    [Theory]
    [InlineData("MULTI", "CLIENT TRACKING ON", "EVAL GET_k 0", "EXEC")]
    [InlineData("CLIENT TRACKING ON", "SET k 1", "GET k", "MULTI", "FLUSHDB", "EXEC")]
    public void A_transaction_with_an_untracked_script_or_FLUSHDB_invalidates_everything(params string[] commands)
    {
        Send(commands).ShouldNotContain("invalidate");
        Pushes().ShouldBe(TrackingFixture.InvalidateAll);
    }

    [Fact]
    public void An_invalidation_follows_the_reply_of_a_blocking_command_that_has_arrived()
    {
        Send("CLIENT TRACKING ON", "RPUSH source a", "LLEN k");
        Send("BLMOVE source k LEFT LEFT 0").ShouldBe("$1\r\na\r\n");
        Pushes().ShouldBe(TrackingFixture.Invalidate("k"));
    }

    [Fact]
    public void NOLOOP_covers_the_writes_of_a_script_on_the_leader()
    {
        Send("CLIENT TRACKING ON NOLOOP", "GET k");
        Send("EVAL SET_k_2 1 k", "GET k").ShouldEndWith("+OK\r\n$1\r\n2\r\n");
        _nodes.Exchange();
        Pushes().ShouldBeEmpty();
    }

    [Fact]
    public void NOLOOP_does_not_hide_a_write_that_is_in_flight_when_a_script_is_sent()
    {
        Send("CLIENT TRACKING ON NOLOOP", "GET k");
        _nodes.Lines(_nodes.Leader, "SET k 1");
        Pushes().ShouldBeEmpty();
        (Send("EVAL PING 1 k") + Pushes()).ShouldContain(TrackingFixture.Invalidate("k"));
    }

    [Fact]
    public void NOLOOP_does_not_hide_an_expiry_that_this_node_has_not_found_yet()
    {
        _nodes.Follower.Replica.Data.SweepsExpired = false;
        Send("CLIENT TRACKING ON NOLOOP", "SET k 1 PX 100", "GET k");
        _nodes.Cluster.Run(200);

        (Send("EVAL PING 1 k", "GET k") + Pushes()).ShouldContain(TrackingFixture.Invalidate("k"));
    }

    [Theory]
    [InlineData("CLIENT TRACKING ON", "GET k", "SET k fresh PX 2000")]
    [InlineData("CLIENT TRACKING ON BCAST PREFIX k", "GET k", "SET k fresh PX 2000")]
    [InlineData("CLIENT TRACKING ON", "HGET k f", "HSET k f fresh", "PEXPIRE k 2000")]
    [InlineData("CLIENT TRACKING ON", "HGET k f", "HSET k f fresh g 1", "HPEXPIRE k 2000 FIELDS 1 f")]
    public void A_value_that_has_expired_here_but_not_on_the_leader_is_invalidated_after_its_reply(
        string tracking, string read, params string[] writes)
    {
        _nodes.Lines(_nodes.Leader, writes);
        _nodes.Cluster.AheadMs[_nodes.Follower.Replica] = 3_000;
        _nodes.Cluster.Run(1_000);
        _nodes.Exchange();
        Send(tracking);

        var replies = Send("MULTI", read, "INCR n", "EXEC");

        replies.ShouldContain("fresh");
        replies.ShouldNotContain("invalidate");
        Pushes().ShouldBe(TrackingFixture.Invalidate("k"));
    }

    [Fact]
    public void A_message_that_arrives_during_a_forwarded_script_follows_its_reply()
    {
        Send("SUBSCRIBE news");
        _nodes.HostOf(_nodes.Follower).Turn(() => _nodes.Follower.Send(Encode("EVAL PING 0")));
        _nodes.Follower.Session.Pushes!.TryAdd([.. "message"u8]);
        _nodes.Exchange();

        _nodes.Follower.Resume().ShouldEndWith("+PONG\r\n");
        Pushes().ShouldBe("message");
    }

    [Fact]
    public void An_empty_APPEND_counts_as_a_write()
    {
        Send("SET k 1", "CLIENT TRACKING ON", "GET k");

        (Send("APPEND k ") + Pushes()).ShouldContain(TrackingFixture.Invalidate("k"));
    }

    [Fact]
    public void Losing_the_leader_that_tracks_the_keys_of_a_script_invalidates_everything()
    {
        Send("CLIENT TRACKING ON", "EVAL GET_k 0");
        _nodes.Cluster.Kill(_nodes.Leader.Replica);
        for (var i = 0; i < 10; i++)
        {
            _nodes.Cluster.Run(500);
            _nodes.Exchange();
        }

        Pushes().ShouldBe(TrackingFixture.InvalidateAll);
    }

    // An underscore in an argument stands for a space.
    private static string Encode(string command) =>
        TestStore.Encode([.. command.Split(' ').Select(static (word, i) => i == 0 ? word : word.Replace('_', ' '))]);

    private string Send(params string[] commands) =>
        _nodes.Send(_nodes.Follower, string.Concat(commands.Select(Encode)));

    private string Pushes() => ((TestPushes)_nodes.Follower.Session.Pushes!).Take();
}
