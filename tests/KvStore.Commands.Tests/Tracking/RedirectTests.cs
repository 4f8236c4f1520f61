namespace KvStore.Commands.Tests.Tracking;

/// <summary>REDIRECT: invalidations go to another connection.</summary>
public sealed class RedirectTests : TrackingFixture
{
    private const string Message = "*3\r\n$7\r\nmessage\r\n$20\r\n__redis__:invalidate\r\n";

    [Fact]
    public void A_RESP2_subscriber_gets_them_as_messages()
    {
        var receiver = Connect(5, "SUBSCRIBE __redis__:invalidate");
        Send("CLIENT TRACKING ON REDIRECT 5", "GET k", "CLIENT GETREDIR").ShouldBe("+OK\r\n_\r\n:5\r\n");
        Write("SET k 1", "FLUSHALL");
        Pushes(receiver).ShouldBe($"{Message}*1\r\n$1\r\nk\r\n{Message}$-1\r\n");
        Pushes().ShouldBeEmpty();
    }

    [Fact]
    public void A_text_subscriber_gets_a_line_for_each_key()
    {
        var receiver = Connect(5, "PING");
        Store.SendAs(receiver, "SUBSCRIBE __redis__:invalidate\n");
        Send("CLIENT TRACKING ON BCAST REDIRECT 5");
        Write("MSET k 1 a\nb 1", "FLUSHALL");
        Pushes(receiver).ShouldBe(
            "message __redis__:invalidate k\nmessage __redis__:invalidate \"a\\nb\"\n"
            + "message __redis__:invalidate (nil)\n");
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(3, ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nk\r\n")]
    public void A_receiver_that_has_not_subscribed_needs_RESP3(int version, string expected)
    {
        var receiver = Connect(5, $"HELLO {version}");
        Send("CLIENT TRACKING ON REDIRECT 5", "GET k");
        Write("SET k 1");
        Pushes(receiver).ShouldBe(expected);
    }

    [Fact]
    public void The_tracking_connection_learns_that_its_receiver_has_gone()
    {
        var receiver = Connect(5, "SUBSCRIBE __redis__:invalidate");
        Send("CLIENT TRACKING ON REDIRECT 5", "GET k");
        receiver.IsGone = true;
        Write("SET k 1");
        Pushes().ShouldBe(">2\r\n$21\r\ntracking-redir-broken\r\n:5\r\n");
        Send("CLIENT TRACKINGINFO").ShouldContain("broken_redirect");
        Send("CLIENT INFO").ShouldMatch(" flags=tR .* redir=5 ");
        Send("CLIENT TRACKING ON", "CLIENT INFO").ShouldMatch(" flags=t .* redir=0 ");
    }
}
