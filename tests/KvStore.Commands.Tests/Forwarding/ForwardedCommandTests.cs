using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.Forwarding;

public sealed class ForwardedCommandTests : IDisposable
{
    private const string LocalLevels = "CONSISTENCY one CONDITIONAL leader";

    private static readonly string[] Mixed =
    [
        "INCR n", "SET s text", "INCR s", "GET n", "SET n 5 NX", "SET n 6 XX GET", "HINCRBY h f 2", "HGETALL h",
        "INCRBYFLOAT x 1.5", "GETDEL missing", "INCR", "BITFIELD b SET u8 0 7 GET u8 0", "SELECT 3", "INCR n",
        "RENAME n m", "MULTI", "INCR m", "PING", "HSET h a 1", "HGETALL h", "INCR h", "GET missing", "SELECT 0",
        "GET n", "LCS s s IDX", "EXEC", "GET n", "CLIENT REPLY SKIP", "INCR n", "INCR n", "APPEND q \"a\\r\\nb\"",
        "GETSET q c", "MSETNX p 1 r 2", "LOCK l 100",
    ];

    private readonly TestNodes _nodes = new();

    private TestStore Leader => _nodes.Leader;

    private TestStore Follower => _nodes.Follower;

    private long Requests => Follower.Replica.Leadership.Forwards.Sent;

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("text", "CONDITIONAL leader")]
    [InlineData("2", "CONDITIONAL leader")]
    [InlineData("3", "CONDITIONAL leader")]
    [InlineData("text", "leader")]
    [InlineData("3", "leader")]
    public void A_follower_answers_a_pipeline_with_the_same_bytes_as_a_single_node(string protocol, string levels)
    {
        using var single = new TestStore();
        _nodes.Send(Follower, TestStore.Encode(["CONSISTENCY", .. levels.Split(' ')]));
        var input = string.Concat(Mixed.Select(c => protocol == "text" ? c + "\n" : TestStore.Encode(c.Split(' '))));
        if (protocol == "3")
        {
            single.Resp("HELLO", "3");
            Follower.Resp("HELLO", "3");
        }

        _nodes.Send(Follower, input).ShouldBe(single.Send(input));
        Requests.ShouldBeGreaterThan(0);
    }

    [Fact]
    public void Increments_through_every_node_all_count()
    {
        foreach (var (node, expected) in new[] { (Leader, "1"), (Follower, "2"), (_nodes.Other, "3"), (Leader, "4") })
            _nodes.Lines(node, "INCR n").ShouldBe(expected);
    }

    [Fact]
    public void Plain_reads_and_blind_writes_can_stay_local()
    {
        _nodes.Lines(Follower, LocalLevels);
        _nodes.Lines(Follower, "SET k v", "HSET h f v", "GET k", "DEL absent", "MULTI", "HLEN h", "EXEC")
            .ShouldBe("OK 1 v 0 OK QUEUED 1");
        Requests.ShouldBe(0);
    }

    [Fact]
    public void A_mixed_pipeline_takes_one_request()
    {
        _nodes.Lines(Follower, "INCR a", "SET b 1", "GET a", "INCR b", "GET b").ShouldBe("1 OK 1 2 2");
        Requests.ShouldBe(1);
    }

    [Fact]
    public void The_leader_runs_a_command_after_the_connections_own_write_even_if_that_was_lost()
    {
        var isLost = false;
        _nodes.Cluster.Loses = (_, to, m) => m is Mutations && to == Leader.Replica.Incarnation && !isLost
            && (isLost = true);

        _nodes.Lines(Follower, LocalLevels, "SET n 10", "INCR n").ShouldBe("OK OK 11");
    }

    [Fact]
    public void A_connection_reads_its_forwarded_write_even_if_the_mutation_was_lost()
    {
        var isLost = false;
        _nodes.Cluster.Loses = (_, to, m) => m is Mutations && to == Follower.Replica.Incarnation && !isLost
            && (isLost = true);

        _nodes.Lines(Follower, "INCR n", "GET n").ShouldBe("1 1");
    }

    [Fact]
    public void Reads_at_level_leader_see_the_latest_write_after_one_barrier_for_the_batch()
    {
        _nodes.Lines(Leader, "SET k new");
        _nodes.Lines(Follower, LocalLevels, "GET k").ShouldBe("OK (nil)");

        _nodes.Lines(Follower, "CONSISTENCY READ leader", "GET k", "DBSIZE").ShouldBe("OK new 1");
        Requests.ShouldBe(1);
        _nodes.Lines(Leader, "SET k newer");
        _nodes.Lines(Follower, "WATCH k", "GET k", "MULTI", "DEL k", "EXEC").ShouldBe("OK newer OK QUEUED 1");
    }

    [Fact]
    public void A_read_at_level_leader_does_not_see_a_write_without_the_one_before_it()
    {
        var cluster = _nodes.Cluster;
        _nodes.Lines(Follower, "CONSISTENCY READ leader");
        cluster.Turn(Follower.Replica, _ => Follower.Send("MGET a b\n"));
        _nodes.Exchange();
        Leader.Replica.Leadership.Forwards.Run.ShouldBe(0, "it is only a barrier");
        cluster.Loses = static (_, _, m) => m is Mutations { First: 1 };
        _nodes.Lines(Leader, "SET a 1");
        _nodes.Lines(Leader, "SET b 1");
        cluster.DeliverFirst<Mutations>(Follower.Replica);
        cluster.Loses = static (_, _, _) => false;

        cluster.Turn(Follower.Replica, _ => Follower.Resume().ShouldBe("(nil)\n(nil)\n\n"));
        _nodes.Lines(Follower, "MGET a b").ShouldBe("1 1");
    }

    [Fact]
    public void A_read_at_level_leader_finds_a_key_that_was_renewed_just_before_it_expired_on_the_follower()
    {
        _nodes.Lines(Leader, "SET k v PX 100");
        _nodes.Cluster.DeliverAll();
        _nodes.Lines(Leader, "PEXPIRE k 60000").ShouldBe("1");
        _nodes.Cluster.NowMs += 100;
        _nodes.Lines(Follower, LocalLevels, "GET k").ShouldBe("OK (nil)");

        _nodes.Lines(Follower, "CONSISTENCY READ leader", "GET k").ShouldBe("OK v");
    }

    [Theory]
    [InlineData("SET k 1", "(nil)")]
    [InlineData("HSET k f 1", "(nil)")]
    [InlineData("FLUSHALL", "(nil)")]
    [InlineData("SET other 1", "OK")]
    public void A_watch_detects_a_write_that_only_the_leader_has_seen(string write, string expected)
    {
        _nodes.Lines(Follower, "HSET k f 0", "WATCH k", "MULTI", "SET k mine");
        _nodes.Lines(Leader, write, "SET later 1");

        _nodes.Lines(Follower, "EXEC").ShouldBe(expected);
    }

    [Fact]
    public void A_watch_is_on_the_leader_so_the_read_after_it_is_current()
    {
        _nodes.Lines(Leader, "SET k 1");
        _nodes.Lines(Follower, "WATCH k", "GET k", "MULTI", "GET k", "EXEC").ShouldBe("OK 1 OK QUEUED 1");
        _nodes.Lines(Follower, "WATCH k", "SET k 2", "MULTI", "GET k", "EXEC").ShouldBe("OK OK OK QUEUED (nil)");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_watch_breaks_when_the_leader_changes(bool isOnLeader)
    {
        var node = isOnLeader ? Leader : Follower;
        _nodes.Lines(node, "WATCH k");
        _nodes.Cluster.Turn(Leader.Replica, static r => r.Leadership.MoveTo("n3"));
        _nodes.Cluster.Run(300);
        _nodes.Lines(_nodes.Other, "INCR k");
        _nodes.Lines(node, "MULTI", "SET k mine", "EXEC").ShouldBe("OK QUEUED (nil)");
    }

    [Fact]
    public void The_leader_logs_a_forwarded_command_under_its_own_client_and_user()
    {
        _nodes.Lines(Follower, "ACL SETUSER alice on nopass ~* &* +@all", "AUTH alice x", "MULTI", "FLUSHALL", "EXEC");

        Leader.ServerInfo.Administered.ShouldBe(["FLUSHALL"]);
        Leader.ServerInfo.LastAdministrator.ShouldBe(("10.0.0.9:5000", "alice"));
    }

    [Fact]
    public void A_forbidden_command_does_not_travel_with_an_allowed_one()
    {
        _nodes.Lines(Follower, "ACL SETUSER shop on nopass ~shop:* +@all", "AUTH shop x");

        _nodes.Lines(Follower, "INCR shop:a", "INCR bank", "INCR shop:a").ShouldMatch("^1 ERR NOPERM .* 2$");
        _nodes.Lines(Leader, "GET bank").ShouldBe("(nil)");
    }

    [Fact]
    public void Commands_in_flight_when_the_leader_dies_run_once_at_the_next()
    {
        _nodes.Cluster.TurnCopiesOff();
        _nodes.Lines(_nodes.Other, "INCR linked");
        _nodes.Cluster.Crash(Leader.Replica);

        _nodes.Lines(_nodes.Other, "INCR a", "GETEX a", "SETNX c 1", "INCR b", "PING", "INCR a")
            .ShouldBe("1 1 1 1 PONG 2");
    }

    [Fact]
    public void A_transaction_with_an_unknown_outcome_is_not_reported_as_discarded()
    {
        _nodes.Lines(Follower, "INCR linked");
        _nodes.Cluster.Split(Follower.Replica);

        _nodes.Lines(Follower, "MULTI", "INCR a", "EXEC").ShouldStartWith("OK QUEUED ERR TIMEOUT");
        _nodes.Cluster.Split();
        _nodes.Cluster.Run(2_000);
        _nodes.Lines(Follower, "INCR a").ShouldBe("1");
    }

    [Fact]
    public void A_leader_without_a_successor_refuses_what_it_would_refuse_its_own_clients()
    {
        Follower.Replica.Leadership.Declines = _nodes.Other.Replica.Leadership.Declines = true;
        _nodes.Cluster.Run(1_000);
        Leader.ServerInfo.WriteRefusal = "MISCONF the disk is full";

        _nodes.Lines(Follower, "INCR a", "MULTI", "INCR a", "EXEC", "GET a").ShouldBe(
            "ERR MISCONF the disk is full OK ERR MISCONF the disk is full "
            + "ERR EXECABORT Transaction discarded because of previous errors. (nil)");
        _nodes.Lines(Follower, "MULTI", "INCR a", "EXEC", "GET a").ShouldBe(
            "OK QUEUED ERR EXECABORT Transaction discarded because of: MISCONF the disk is full (nil)");
    }

    [Fact]
    public void A_follower_whose_memory_has_filled_since_MULTI_discards_the_transaction()
    {
        _nodes.Lines(Follower, LocalLevels, "SET a 1", "MULTI", "INCR a").ShouldBe("OK OK OK QUEUED");
        Follower.Replica.Administration.ChangeMemoryLimit(1, EvictionPolicy.NoEviction);

        _nodes.Lines(Follower, "EXEC", "GET a").ShouldMatch("^ERR EXECABORT .* because of: OOM .* 1$");
        Requests.ShouldBe(0);
    }

    [Fact]
    public void A_request_and_its_reply_may_be_longer_than_a_message()
    {
        using var nodes = new TestNodes(new ReplicaSettings { LongestMessageBytes = 2_000 });
        var value = new string('x', 1_500);
        nodes.Lines(nodes.Follower, "MULTI", $"GETSET a {value}", $"GETSET b {value}", "MGET a b", "EXEC")
            .ShouldEndWith($"(nil) (nil) {value} {value}");
    }

    [Fact]
    public void A_run_whose_replies_fill_the_output_goes_on_with_another_request()
    {
        var value = new string('v', 600_000);
        _nodes.Send(Leader, TestStore.Encode("SET", "k", value));
        var get = TestStore.Encode("GETEX", "k");

        _nodes.Send(Follower, get + get + get + TestStore.Encode("INCR", "n"))
            .ShouldBe(string.Concat(Enumerable.Repeat($"$600000\r\n{value}\r\n", 3)) + ":1\r\n");
        Requests.ShouldBe(2);
    }

    [Fact]
    public void WAIT_counts_only_the_peers_that_have_a_forwarded_write()
    {
        _nodes.Cluster.Loses = (_, to, m) => m is Mutations or TransferChunk && to == _nodes.Other.Replica.Incarnation;
        _nodes.Lines(Follower, "INCR n", "WAIT 2 300").ShouldBe("1 1");

        _nodes.Cluster.Loses = static (_, _, _) => false;
        _nodes.Lines(Follower, "WAIT 2 0").ShouldBe("2");
    }

    [Fact]
    public void WAITAOF_counts_only_the_disks_that_have_a_forwarded_write()
    {
        using var nodes = new TestNodes(new ReplicaSettings { Durable = true });
        nodes.Cluster.Syncs = replica => replica == nodes.Leader.Replica;
        nodes.Cluster.Stalled = nodes.Follower.Replica;
        nodes.Lines(nodes.Follower, "INCR n", "WAITAOF 1 2 700").ShouldBe("1 0 1");

        (nodes.Cluster.Syncs, nodes.Cluster.Stalled) = (static _ => true, null);
        nodes.Lines(nodes.Follower, "WAITAOF 1 2 0").ShouldBe("1 2");
    }

    [Fact]
    public void A_session_token_includes_a_forwarded_write()
    {
        _nodes.Cluster.Loses = (_, to, m) => m is Mutations && to == _nodes.Other.Replica.Incarnation;
        var token = _nodes.Lines(Follower, "INCR n", "SESSION").Split(' ')[1];

        _nodes.Lines(_nodes.Other, $"SESSION {token} 0").ShouldStartWith("ERR TIMEOUT");
    }
}
