namespace KvStore.Commands.Tests.Tracking;

/// <summary>A follower tracks the reads that the leader runs for its clients.</summary>
public sealed class ForwardedTrackingTests : IDisposable
{
    private readonly TestNodes _nodes = new();

    public ForwardedTrackingTests() => Send("HELLO 3");

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("CLIENT TRACKING ON", "MULTI", "GET k", "INCR n", "EXEC")]
    [InlineData("CLIENT TRACKING ON", "INCR n", "GET k", "INCR n")]
    [InlineData("CLIENT TRACKING ON", "EVAL PING 1 k argument")]
    [InlineData("CLIENT TRACKING ON", "MULTI", "EVAL_RO PING 1 k", "INCR n", "EXEC")]
    [InlineData("CLIENT TRACKING ON OPTIN", "CLIENT CACHING YES", "MULTI", "GET k", "INCR n", "EXEC")]
    [InlineData("CLIENT TRACKING ON OPTOUT", "CLIENT CACHING NO", "INCR n", "GET k", "INCR n")]
    public void A_forwarded_read_is_invalidated_by_a_later_write(params string[] commands)
    {
        Send(commands).ShouldNotContain("invalidate");
        Pushes().ShouldBeEmpty();
        _nodes.Lines(_nodes.Other, "MSET k 1 n 5 argument 1");
        _nodes.Cluster.Run(500);
        Pushes().ShouldBe(TrackingFixture.Invalidate("k"));
    }

    [Theory]
    [InlineData("CLIENT TRACKING ON")]
    [InlineData("CLIENT TRACKING ON NOLOOP")]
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

    private string Send(params string[] commands) =>
        _nodes.Send(_nodes.Follower, string.Concat(commands.Select(static c => TestStore.Encode(c.Split(' ')))));

    private string Pushes() => ((TestPushes)_nodes.Follower.Session.Pushes!).Take();
}
