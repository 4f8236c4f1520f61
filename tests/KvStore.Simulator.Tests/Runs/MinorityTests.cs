using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.MajorityStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A node without a majority sends its clients away, unless they have chosen eventual consistency.</summary>
public sealed class MinorityTests
{
    [Fact]
    public void A_refusal_closes_the_connection_before_the_rest_of_its_pipeline()
    {
        using var stage = new MajorityStage();

        Replies(stage, CutOffLeader(stage), "INCR n", "PING").ShouldHaveSingleItem().ShouldStartWith(Refused);
    }

    [Fact]
    public void A_refused_transaction_closes_the_connection_too()
    {
        using var stage = new MajorityStage();

        var replies = Replies(stage, CutOffLeader(stage), "MULTI", "INCR n", "EXEC", "PING");

        replies.Count.ShouldBe(3);
        replies[2].ShouldStartWith(Refused);
    }

    [Fact]
    public void A_pipeline_that_has_written_stays_connected_so_that_no_client_repeats_it()
    {
        using var stage = new MajorityStage();

        var replies = Replies(
            stage, CutOffLeader(stage), "CONSISTENCY one", "INCR own", "CONSISTENCY default", "INCR n", "PING");

        replies[1].ShouldBe("1");
        replies[3].ShouldContain(Refused);
        replies[4].ShouldBe("PONG");
    }

    [Fact]
    public void Writes_at_level_one_on_a_former_leader_merge_although_its_stream_has_ended()
    {
        using var stage = new MajorityStage();
        var (nodes, node) = (stage.Nodes, CutOffLeader(stage));

        nodes.Ask(node, "CONSISTENCY one", "SET own 1").ShouldBe("OK");
        nodes.Ask(stage.Followers[0], "SET theirs 2").ShouldBe("OK");
        stage.Heal();

        stage.AllShouldAnswer("MGET own theirs", "[1, 2]");
    }

    [Fact]
    public void A_script_at_a_node_that_refuses_writes_reads_nothing_stale()
    {
        using var stage = new MajorityStage();
        var (nodes, node) = (stage.Nodes, stage.Followers[0]);
        node.Disk!.Capacity = node.Disk.UsedBytes;
        nodes.Ask(stage.Leader, $"SET large {new string('x', 600_000)}");
        nodes.Run(seconds: 5);
        nodes.Ask(node, "SET n 1").ShouldStartWith("MISCONF");

        stage.CutOff(node);
        nodes.Ask(stage.Leader, "INCR warm");

        nodes.Ask(node, "EVAL \"return redis.call('GET', 'warm')\" 0").ShouldStartWith(Refused);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void With_serve_every_side_runs_all_commands_and_they_merge(bool isLeader)
    {
        using var stage = new MajorityStage(servesWithoutMajority: true);
        var (nodes, node) = (stage.Nodes, isLeader ? stage.Leader : stage.Followers[0]);

        stage.CutOff(node);
        nodes.Run(seconds: 2);
        nodes.Ask(node, "INCR own", "RPUSH list a", "GET own").ShouldBe("1");
        nodes.Ask(stage.Followers[1], "INCR theirs", "RPUSH list b").ShouldBe("1");
        stage.Heal();

        stage.AllShouldAnswer("MGET own theirs", "[1, 1]");
        stage.AllShouldAnswer("LRANGE list 0 -1", "[a, b]");
        var written = FaultyDiskStage.ReplicaOf(nodes.Leader).Status.LastNumber;
        nodes.Ask(node, "INCR own").ShouldBe("2");
        FaultyDiskStage.ReplicaOf(nodes.Leader).Status.LastNumber.ShouldBeGreaterThan(written);
    }

    private static Machine CutOffLeader(MajorityStage stage)
    {
        stage.CutOff(stage.Leader);
        stage.Nodes.Run(seconds: 2);
        return stage.Leader;
    }

    private static List<string> Replies(MajorityStage stage, Machine machine, params string[] commands)
    {
        var replies = stage.Nodes.Send(machine, commands);
        stage.Nodes.Run(seconds: 3);
        return replies;
    }
}
