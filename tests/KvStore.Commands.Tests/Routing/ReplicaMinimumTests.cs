using KvStore.Core.Replication.Context;
using KvStore.Serving.Pipeline;

namespace KvStore.Commands.Tests.Routing;

/// <summary><c>min-replicas-to-write</c> on three nodes, of which n1 leads.</summary>
public sealed class ReplicaMinimumTests : IDisposable
{
    private const long LagMs = 3_000;
    private const string Refused = "ERR " + ReplicaMinimum.Refusal;
    private const string Aborted = "ERR EXECABORT Transaction discarded because of previous errors.";
    private const string RefusedAtExec = "ERR EXECABORT Transaction discarded because of: " + ReplicaMinimum.Refusal;

    // Otherwise a node that is cut off refuses all commands anyway.
    private readonly TestGroups _nodes =
        TestGroups.OfDefaultGroup(new ReplicaSettings { ServesWithoutMajority = true }, "n1", "n2", "n3");

    private readonly TestClient _atLeader;

    public ReplicaMinimumTests()
    {
        _atLeader = _nodes.Connect("n1");
        _nodes.Run(1_000);
        Require(replicas: 1);
        _atLeader.Lines("SET k 1").ShouldBe("OK");
    }

    public void Dispose() => _nodes.Dispose();

    [Fact]
    public void A_leader_that_is_cut_off_acknowledges_no_write_after_the_lag()
    {
        // At level leader, it stops sooner.
        _atLeader.Lines("CONSISTENCY one");
        Isolate("n1");
        var cutMs = _nodes.Net.NowMs;

        var lastAcknowledgedMs = cutMs;
        while (_nodes.Net.NowMs < cutMs + (3 * LagMs))
        {
            if (_atLeader.Lines("INCR k") != Refused)
                lastAcknowledgedMs = _nodes.Net.NowMs;
            _nodes.Tick();
        }

        (lastAcknowledgedMs - cutMs).ShouldBeInRange(LagMs - 1_000, LagMs);
    }

    [Theory]
    [InlineData("default", "SET k 2")]
    [InlineData("default", "DEL k")]
    [InlineData("default", "FLUSHALL")]
    [InlineData("default", "BLPOP queue 0")]
    [InlineData("one", "INCR k")]
    [InlineData("leader", "RPUSH queue job")]
    public void Every_kind_of_write_is_refused_and_reads_go_on(string level, string write)
    {
        CutOffFor("n1", LagMs);

        _atLeader.Lines($"CONSISTENCY {level}", write, "GET k").ShouldBe($"OK {Refused} 1");
    }

    [Fact]
    public void A_transaction_that_writes_is_discarded_and_one_that_reads_runs()
    {
        CutOffFor("n1", LagMs);
        // Only a node that will run the transaction can refuse to queue.
        _atLeader.Lines("CONSISTENCY one");

        _atLeader.Lines("MULTI", "GET k", "SET k 2", "GET k", "EXEC")
            .ShouldBe($"OK QUEUED {Refused} QUEUED {Aborted}");
        _atLeader.Resp("MULTI", "GET k", "EXEC").ShouldEndWith("*1 $1 1");
    }

    [Theory]
    [InlineData("n1", "default")]
    [InlineData("n1", "linearizable")]
    [InlineData("n3", "one")]
    public void The_node_that_would_run_a_transaction_refuses_to_queue_a_write(string node, string level)
    {
        var client = _nodes.Connect(node);
        client.Lines($"CONSISTENCY {level}", "MULTI").ShouldBe("OK OK");
        Require(replicas: 3);

        client.Lines("SET k 2").ShouldBe(Refused);
        client.Lines("EXEC").ShouldBe(Aborted);
        _atLeader.Lines("GET k").ShouldBe("1");
    }

    [Theory]
    [InlineData("default")]
    [InlineData("linearizable")]
    public void A_follower_relays_the_refusal_of_a_transaction_and_goes_on(string level)
    {
        var client = _nodes.Connect("n3");
        Require(replicas: 3);

        // The first is queued here, and the second travels with the write before it.
        client.Lines($"CONSISTENCY {level}", "MULTI", "SET k 2", "EXEC").ShouldBe($"OK OK QUEUED {RefusedAtExec}");
        client.Lines("INCR k", "MULTI", "SET k 2", "EXEC", "GET k").ShouldBe($"{Refused} OK {Refused} {Aborted} 1");
    }

    [Fact]
    public void A_write_that_was_queued_before_the_replicas_went_missing_is_refused_at_EXEC()
    {
        _atLeader.Lines("MULTI", "SET k 2").ShouldBe("OK QUEUED");
        Require(replicas: 3);

        _atLeader.Lines("EXEC", "GET k").ShouldBe($"{RefusedAtExec} 1");
    }

    [Fact]
    public void A_follower_that_is_cut_off_does_not_fall_back_to_a_local_write()
    {
        CutOffFor("n3", LagMs);

        _nodes.Connect("n3").Lines("SET k 2", "GET k").ShouldBe($"{Refused} 1");
        _atLeader.Lines("SET k 3").ShouldBe("OK");
    }

    [Fact]
    public void The_node_that_runs_a_write_decides_and_not_the_one_that_forwards_it()
    {
        Require(replicas: 2);
        Cut("n2", "n3");
        _nodes.Run(LagMs + 1_000);
        _nodes["n3"].Store.Parts.ReplicaMinimum.IsMissed.ShouldBeTrue();

        _nodes.Connect("n3").Lines("INCR k").ShouldBe("2");
        _nodes.Connect("n3").Resp("MULTI", "INCR k", "EXEC").ShouldEndWith("*1 :3");
    }

    [Theory]
    [InlineData("default")]
    [InlineData("quorum")]
    [InlineData("linearizable")]
    public void A_follower_relays_the_refusal_of_its_leader(string level)
    {
        Require(replicas: 3);

        _nodes.Connect("n3").Lines($"CONSISTENCY {level}", "INCR k", "GET k").ShouldBe($"OK {Refused} 1");
    }

    [Fact]
    public void A_blocked_pop_takes_no_element_once_the_replicas_are_missing()
    {
        var worker = _nodes.Connect("n1").Begin("BLPOP queue 0");
        _nodes["n1"].Store.Parts.ReplicaMinimum.Replicas = 3;

        _nodes.Connect("n2").Lines("CONSISTENCY one", "RPUSH queue job");

        worker.AwaitLines().ShouldBe(Refused);
        _atLeader.Lines("LLEN queue").ShouldBe("1");
    }

    [Fact]
    public void Writes_return_with_the_peers()
    {
        CutOffFor("n3", LagMs);
        _nodes.Net.Loses = static (_, _, _) => false;
        _nodes.RunUntil(() => !_nodes["n3"].Store.Parts.ReplicaMinimum.IsMissed);

        _nodes.Connect("n3").Lines("CONSISTENCY one", "SET k 2").ShouldBe("OK OK");
    }

    [Theory]
    [InlineData("min-replicas-to-write")]
    [InlineData("min-replicas-max-lag")]
    [InlineData("min-slaves-to-write")]
    [InlineData("min-slaves-max-lag")]
    public void Either_setting_at_0_ends_the_refusal(string setting)
    {
        CutOffFor("n1", LagMs);

        _atLeader.Lines($"CONFIG SET {setting} 0", "SET k 2").ShouldBe("OK OK");
    }

    [Fact]
    public void A_raised_limit_holds_for_the_next_command_of_the_pipeline() =>
        _atLeader.Lines("CONFIG SET min-replicas-to-write 99", "SET k 2").ShouldBe($"OK {Refused}");

    [Fact]
    public void A_value_that_has_changed_in_the_file_replaces_that_of_the_cluster()
    {
        var parts = _nodes["n1"].Store.Parts;
        var shared = parts.ShareSettings();
        _atLeader.Lines("CONFIG SET min-slaves-to-write 0").ShouldBe("OK");

        shared.Reload(() => parts.ReplicaMinimum.Replicas = 2);

        parts.ReplicaMinimum.Replicas.ShouldBe(2);
    }

    [Fact]
    public void INFO_counts_the_good_replicas_while_the_limit_is_on()
    {
        CutOffFor("n3", LagMs);

        _atLeader.Lines("INFO replication").ShouldContain("min_slaves_good_slaves:1");
        Require(replicas: 0);
        _atLeader.Lines("INFO replication").ShouldNotContain("min_slaves_good_slaves");
    }

    private void Require(int replicas)
    {
        foreach (var minimum in _nodes.Hosts.Select(static host => host.Store.Parts.ReplicaMinimum))
            (minimum.Replicas, minimum.MaxLagSeconds) = (replicas, (int)(LagMs / 1000));
    }

    private void CutOffFor(string node, long ms)
    {
        Isolate(node);
        _nodes.Run(ms);
    }

    private void Isolate(string node) => _nodes.Net.Split(_nodes[node].Replica);

    private void Cut(params string[] pair)
    {
        var ends = pair.Select(node => _nodes[node].Replica.Incarnation).ToList();
        _nodes.Net.Loses = (from, to, _) => ends.Contains(from) && ends.Contains(to);
    }
}
