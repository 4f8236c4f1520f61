using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A leader answers writes at level one at once, and a boundary drops only the others.</summary>
public sealed class LocalWriteTests
{
    public enum Absence
    {
        Short,
        Killed,
        KilledAfterSnapshot,
        Forgotten,
    }

    [Theory]
    [InlineData(Absence.Short, 3)]
    [InlineData(Absence.Short, 5)]
    [InlineData(Absence.Killed, 3)]
    [InlineData(Absence.KilledAfterSnapshot, 3)]
    [InlineData(Absence.Forgotten, 3)]
    public void A_leader_that_is_cut_off_keeps_only_its_writes_at_level_one(Absence absence, int count)
    {
        using var stage = new MajorityStage(count, forgetAfterMs: absence == Absence.Forgotten ? 4_000 : 0);
        var (nodes, leader) = (stage.Nodes, stage.Leader);
        nodes.Ask(leader, "MSET gone 1 both 1", "HSET hash old 1");
        var id = ReplicaOf(leader).Status.ReplicaId;

        // With five nodes, a follower has those writes too.
        stage.CutOff([leader, .. stage.Followers.Take(count - 4)]);
        nodes.Send(leader, "SET ordered 1");
        nodes.Ask(leader, "CONSISTENCY one", "DEL gone", "SET both 2", "MULTI", "INCR own", "HSET hash new 2", "EXEC")
            .ShouldBe("[1, 1]");
        nodes.Send(leader, "HSET hash ordered 3");
        ReplicaOf(leader).Leadership.IsLeading.ShouldBeTrue("no timeout has passed");
        nodes.Run(seconds: 0.5);
        if (absence == Absence.KilledAfterSnapshot)
            nodes.Ask(leader, "BGSAVE");
        nodes.Run(seconds: 0.2);
        if (absence is Absence.Killed or Absence.KilledAfterSnapshot)
            stage.Cluster.Kill(leader);
        nodes.Ask(stage.Followers[^1], "SET both 3").ShouldBe("OK");
        nodes.Run(seconds: 15);
        if (!leader.IsRunning)
            stage.Cluster.Start(leader);
        stage.Heal();

        (ReplicaOf(leader).Status.ReplicaId != id).ShouldBe(absence == Absence.Forgotten);
        stage.AllShouldAnswer("MGET own gone both ordered", "[1, (nil), 3, (nil)]");
        stage.AllShouldAnswer("HMGET hash old new ordered", "[1, 2, (nil)]");
    }

    [Fact]
    public void A_write_at_level_one_comes_back_if_a_dropped_write_has_replaced_it()
    {
        using var stage = new MajorityStage();

        stage.CutOff(stage.Leader);
        stage.Nodes.Ask(stage.Leader, "CONSISTENCY one", "SET n 10").ShouldBe("OK");
        stage.Nodes.Ask(stage.Leader, "INCR n").ShouldStartWith("TIMEOUT");
        stage.Nodes.Run(seconds: 3);
        stage.Heal();

        stage.AllShouldAnswer("GET n", "10");
    }

    [Theory]
    [InlineData("one", "0")]
    [InlineData("default", "1")]
    public void A_waiting_pop_keeps_its_own_level(string level, string length)
    {
        using var stage = new MajorityStage();
        var replies = stage.Nodes.Send(stage.Leader, $"CONSISTENCY {level}", "BLPOP jobs 0");
        stage.Nodes.Run(seconds: 1);

        stage.CutOff(stage.Leader);
        stage.Nodes.Send(stage.Leader, "CONSISTENCY one", "RPUSH jobs a");
        stage.Nodes.Run(seconds: 5);
        stage.Heal();

        replies[^1].ShouldStartWith(level == "one" ? "[jobs, a]" : "TIMEOUT");
        stage.AllShouldAnswer("LLEN jobs", length);
    }

    [Fact]
    public void A_change_of_indexes_waits_for_a_majority_because_a_boundary_revokes_it()
    {
        using var stage = new MajorityStage();

        stage.CutOff(stage.Leader);

        stage.Nodes.Ask(stage.Leader, "CONSISTENCY one", "FT.CREATE texts SCHEMA body TEXT").ShouldStartWith("TIMEOUT");
    }
}
