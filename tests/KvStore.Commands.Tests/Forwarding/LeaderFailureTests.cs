using KvStore.Commands.Tests.Routing;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Commands.Tests.Forwarding;

/// <summary>Requests to the leader while it moves or dies, and messages are lost.</summary>
public sealed class LeaderFailureTests : IDisposable
{
    private readonly TestGroups _nodes = TestGroups.OfDefaultGroup("n1", "n2", "n3");
    private readonly TestClient _client;

    public LeaderFailureTests() => _client = _nodes.Connect("n3");

    public static TheoryData<int> Seeds => [.. Enumerable.Range(TestSeed.Value, 10)];

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public void A_write_to_a_leader_that_never_got_a_lease_runs_on_the_next()
    {
        _nodes.Net.Crash(_nodes["n1"].Replica);
        _client.Lines("INCR n").ShouldBe("1");
    }

    [Fact]
    public void A_barrier_and_a_watch_survive_the_leader()
    {
        var other = _nodes.Connect("n3");
        _client.Lines("INCR n", "CONSISTENCY READ leader");
        _nodes.Net.Crash(_nodes["n1"].Replica);
        other.Begin("WATCH n", "MULTI", "INCR m", "EXEC");
        _client.Lines("GET n").ShouldBe("1");
        other.AwaitLines().ShouldBe("OK OK QUEUED 1");
    }

    [Fact]
    public void A_request_that_crosses_a_handover_runs_once_on_the_new_leader()
    {
        _client.Lines("INCR n");
        _nodes.Delays = static (_, message) => message is LinkSegment;
        _client.Begin("INCR n");
        _nodes["n1"].Turn(() => _nodes["n1"].Replica.Leadership.MoveTo("n2"));
        _nodes.Run(300);
        _nodes.Delays = static (_, _) => false;
        _client.AwaitLines().ShouldBe("2");
        _nodes.Hosts.Select(static host => host.Replica.Leadership.Forwards.Run).ShouldBe([1, 1, 0]);
    }

    [Fact]
    public void A_leader_that_never_gets_the_callers_writes_says_that_nothing_was_applied()
    {
        var leader = _nodes["n1"].Replica.Incarnation;
        _nodes.Net.Loses = (_, to, message) => message is Mutations or TransferChunk && to == leader;
        var startedMs = _nodes.Net.NowMs;
        _client.Lines("CONSISTENCY WRITE one CONDITIONAL leader");
        _client.Lines("SET n 1", "INCR n", "SET plain 1", "INCR n").ShouldMatch("^OK ERR NOLEADER [^E]* OK ERR NOLEADER");
        (_nodes.Net.NowMs - startedMs).ShouldBeLessThan(6_000, "the pipeline waits once");
        _nodes.Net.Loses = static (_, _, _) => false;
        _nodes.Run(2_000);
        _client.Lines("INCR n").ShouldBe("2");
    }

    [Fact]
    public void A_follower_that_stays_behind_its_leader_refuses_a_read_and_the_transaction_of_a_watch()
    {
        _nodes.Net.Loses = static (_, _, message) => message is Mutations or TransferChunk;
        _nodes.Connect("n1").Lines("SET k 1");
        _nodes.Connect("n3").Lines("CONSISTENCY READ leader", "GET k").ShouldStartWith("OK ERR NOLEADER");
        _client.Lines("WATCH k", "GET k").ShouldMatch("^(ERR NOLEADER [^E]*){2}$");

        _nodes.Net.Loses = static (_, _, _) => false;
        _client.Lines("MULTI", "SET k 2", "EXEC").ShouldStartWith("OK QUEUED ERR EXECABORT");
    }

    [Fact]
    public void A_store_that_stops_answers_the_pops_that_are_blocked_there()
    {
        _client.Begin("BLPOP q 0");
        _nodes.Run(100);
        _nodes["n1"].Turn(() => _nodes["n1"].FailWaiting("ERR stopped"));
        _client.AwaitLines().ShouldBe("ERR stopped");
    }

    [Fact]
    public void A_write_whose_mutation_is_lost_with_the_leader_is_acknowledged_only_by_the_next()
    {
        _nodes.Net.TurnCopiesOff();
        _nodes.Net.Loses = static (_, _, message) => message is Mutations;
        _client.Begin("INCR n");
        _nodes.Run(100);
        _client.IsWaiting.ShouldBeTrue();
        _nodes.Net.Crash(_nodes["n1"].Replica);
        _nodes.Net.Loses = static (_, _, _) => false;
        _client.AwaitLines().ShouldBe("1");
        _nodes.Connect("n2").Lines("GET n").ShouldBe("1");
    }

    [Fact]
    public void A_stopping_leader_has_callers_until_their_requests_are_settled()
    {
        _client.Lines("INCR n");
        _nodes.Delays = static (_, message) => message is LinkSegment { Address.IsFromCaller: true };
        _client.Begin("INCR n");
        (_nodes["n1"].Store.ServerInfo.Stopping, _nodes["n1"].Replica.Leadership.Declines) = (true, true);
        _nodes.Run(500);
        _nodes["n1"].Remote.HasCallers.ShouldBeTrue();
        _nodes.Delays = static (_, _) => false;
        _client.AwaitLines().ShouldBe("2");
        _nodes.Run(200);
        _nodes["n1"].Remote.HasCallers.ShouldBeFalse();
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Under_loss_duplication_and_moves_writes_run_at_most_once_and_their_outcomes_are_true(int seed)
    {
        var (random, net) = (new Random(seed), _nodes.Net);
        net.Loses = (from, to, message) =>
        {
            if (message is LinkMessage && random.Next(4) == 0)
                net.UnderWay.Add((from, to, message));
            return message is LinkMessage or Mutations && random.Next(5) == 0;
        };
        List<string> replies = [];
        for (var key = 0; key < 30; key++)
        {
            _client.Begin($"APPEND k{key} x", $"GET k{key}");
            var (mover, successor) = (_nodes[$"n{random.Next(1, 4)}"], $"n{random.Next(1, 4)}");
            if (random.Next(4) == 0)
                mover.Turn(() => mover.Replica.Leadership.MoveTo(successor));
            replies.Add(_client.AwaitLines());
        }

        net.Loses = static (_, _, _) => false;
        _nodes.Run(5_000);
        replies.ShouldContain("1 x");
        foreach (var (key, reply) in replies.Index())
        {
            string?[] allowed = reply.StartsWith("ERR TIMEOUT", StringComparison.Ordinal) ? ["x", null]
                : reply.StartsWith("ERR NOLEADER", StringComparison.Ordinal) ? [null]
                : [reply["1 ".Length..]];
            ReplicaCluster.Get(_nodes["n1"].Replica, $"k{key}").ShouldBeOneOf(allowed, reply);
        }
    }
}
