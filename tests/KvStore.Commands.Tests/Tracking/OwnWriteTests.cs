using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Tracking;

/// <summary>A follower gets the changes of its client's own write before the leader's reply to that write.</summary>
public sealed class OwnWriteTests : IDisposable
{
    private static readonly string InvalidateK = TrackingFixture.Invalidate("k");

    private readonly TestNodes _nodes = new();

    public OwnWriteTests() => Send("HELLO 3");

    public static TheoryData<string, string, string> Writes
    {
        get
        {
            var writes = new TheoryData<string, string, string>();
            foreach (var mode in (string[])["NOLOOP", "NOLOOP BCAST", "NOLOOP;CONSISTENCY linearizable"])
            {
                writes.Add(mode, "SET k 1", "SET k 2;INCR n;APPEND k x");
                writes.Add(mode, "SET k 1", "MULTI;EXPIRE k 100;RENAME k n;EXEC");
                writes.Add(mode, "HSET k a 1", "HSET k b 2 c 3;HDEL k a;DEL k");
                writes.Add(mode, "RPUSH k a b", "BLMOVE k k LEFT RIGHT 0");
                writes.Add(mode, "SET k 1", "EVAL SET_k_2 0");
            }
            return writes;
        }
    }

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [MemberData(nameof(Writes))]
    public void NOLOOP_covers_forwarded_writes(string mode, string setup, string writes)
    {
        Send($"{setup};CLIENT TRACKING ON {mode}");
        Send("EXISTS k");

        (Send(writes) + Send("PING")).ShouldNotContain("invalidate");
    }

    [Theory]
    [InlineData("NOLOOP", "SET k 2")]
    [InlineData("NOLOOP", "SET k 2 NX")]
    [InlineData("NOLOOP", "SET n 2")]
    [InlineData("NOLOOP BCAST", "SET k 2")]
    [InlineData("NOLOOP BCAST", "SETNX k 2")]
    public void NOLOOP_reports_the_write_of_another_client_during_the_round_trip(string mode, string write)
    {
        Send($"CLIENT TRACKING ON {mode};GET k");
        _nodes.Lines(_nodes.Leader, "SET k 1");

        Send(write).ShouldNotContain("invalidate");
        Send("PING").ShouldBe(InvalidateK + "+PONG\r\n");
    }

    [Fact]
    public void NOLOOP_reports_the_write_of_a_client_that_its_push_has_unblocked()
    {
        Send("CLIENT TRACKING ON NOLOOP;LLEN k");
        _nodes.HostOf(_nodes.Leader).Turn(() => _nodes.Leader.Send("BLMOVE source k LEFT LEFT 0\n"));

        Send("RPUSH source a;SET n 1");

        Pushes().ShouldBe(InvalidateK);
    }

    [Fact]
    public void With_NOLOOP_an_own_write_ends_the_tracking_of_its_key_as_in_Redis()
    {
        Send("CLIENT TRACKING ON NOLOOP;GET k");
        Send("SET k 1");

        _nodes.Lines(_nodes.Leader, "SET k 2");

        Send("GET k").ShouldBe("$1\r\n2\r\n");
        Pushes().ShouldBeEmpty();
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("FLUSHDB")]
    public void With_NOLOOP_only_one_node_reports_a_flush(string flush)
    {
        Send("CLIENT TRACKING ON NOLOOP;SET k 1;GET k");

        (Send(flush) + Pushes()).ShouldBe("+OK\r\n" + TrackingFixture.InvalidateAll);
    }

    [Theory]
    [InlineData("")]
    [InlineData(" BCAST PREFIX k")]
    public void The_reply_of_a_blocked_command_precedes_the_invalidation_of_its_write(string mode)
    {
        Block(mode);
        var links = new List<LinkMessage>();
        var deliver = _nodes.Cluster.Receives;
        _nodes.Cluster.Receives = (replica, message) =>
        {
            if (message is LinkSegment segment && segment.Bytes.Span.IndexOf("$1\r\na\r\n"u8) >= 0)
                links.Add(segment);
            else
                deliver(replica, message);
        };
        _nodes.Lines(_nodes.Leader, "RPUSH source a");
        _nodes.Exchange();

        _nodes.Follower.Replica.Data.Live.Exists("k"u8).ShouldBeTrue();
        Pushes().ShouldBeEmpty();
        links.ForEach(message => deliver(_nodes.Follower.Replica, message));
        _nodes.Exchange();

        (_nodes.Follower.Resume() + Send("PING")).ShouldBe("$1\r\na\r\n" + InvalidateK + "+PONG\r\n");
    }

    [Fact]
    public void A_command_that_stays_blocked_delays_only_the_invalidations_of_its_keys_and_only_briefly()
    {
        Send("CLIENT TRACKING ON;GET n");
        Block("");

        _nodes.Lines(_nodes.Leader, "RPUSH k a", "SET n 1");
        _nodes.Exchange();
        Pushes().ShouldBe(TrackingFixture.Invalidate("n"));
        for (var tick = 0; tick < 2; tick++)
        {
            _nodes.Cluster.Tick();
            _nodes.Exchange();
        }

        Pushes().ShouldBe(InvalidateK);
    }

    // Commands end at a semicolon, and an underscore stands for a space within an argument.
    private static string Encode(string commands) => string.Concat(commands.Split(';').Select(
        static command => TestStore.Encode([.. command.Split(' ').Select(static word => word.Replace('_', ' '))])));

    private void Block(string mode)
    {
        Send($"CLIENT TRACKING ON{mode};LLEN k");
        _nodes.HostOf(_nodes.Follower).Turn(() => _nodes.Follower.Send(Encode("BLMOVE source k LEFT LEFT 0")));
        _nodes.Exchange();
    }

    private string Send(string commands) => _nodes.Send(_nodes.Follower, Encode(commands));

    private string Pushes() => ((TestPushes)_nodes.Follower.Session.Pushes!).Take();
}
