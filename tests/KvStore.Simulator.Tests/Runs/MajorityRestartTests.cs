using System.Text;
using KvStore.Node.Log;
using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.MajorityStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Only a majority acknowledges, also after stops, kills and power cuts.</summary>
public sealed class MajorityRestartTests
{
    [Fact]
    public void A_pair_whose_nodes_have_each_given_up_their_vote_serves_again()
    {
        using var stage = new MajorityStage(nodes: 2);

        stage.CutOff(stage.Leader);
        foreach (var machine in stage.Cluster.Machines)
            stage.Nodes.Send(machine, $"KVDATA VOTERS REMOVE {machine.Name}");
        stage.Nodes.Run(seconds: 1);
        stage.Heal();

        stage.Nodes.Ask(stage.Followers[0], "INCR n").ShouldBe("1");
    }

    [Fact]
    public void The_stalest_node_starts_first_and_runs_nothing_alone()
    {
        using var stage = new MajorityStage();
        var (nodes, stale) = (stage.Nodes, stage.Leader);
        nodes.Ask(stale, "MSET tickets 100 session 1");
        stage.StopInOrder(stale);
        nodes.Ask(stage.Followers[0], "DEL session", "INCRBY tickets 50").ShouldBe("150");
        Array.ForEach(stage.Followers, stage.StopInOrder);

        stage.Start(stale);
        nodes.Ask(stale, "INCR tickets").ShouldStartWith(Refused);
        nodes.Ask(stale, "GET session").ShouldStartWith(Refused);
        stage.Start(stage.Followers[0]);

        nodes.Ask(stale, "MGET tickets session").ShouldBe("[150, (nil)]");
    }

    [Fact]
    public void After_a_power_cut_of_all_a_late_node_does_not_tear_transactions()
    {
        using var stage = new MajorityStage();
        var nodes = stage.Nodes;
        nodes.Ask(stage.Leader, "MSET a 100 b 100 c 100");
        nodes.Run(seconds: 2);
        Transfer(nodes, stage.Leader, "a", "b");
        // Only the leader syncs that transfer.
        nodes.Ask(stage.Leader, "INCR other", "WAITAOF 1 0 0");
        foreach (var machine in stage.Cluster.Machines)
            stage.Cluster.CutPower(machine);

        stage.Start(stage.Followers);
        Transfer(nodes, stage.Followers[0], "a", "c");
        stage.Start(stage.Leader);

        stage.AllShouldAnswer("MGET a b c", "[90, 100, 110]");
        var disk = stage.Leader.Disk!;
        var backup = disk.Find(disk.Files.Single(SetAsideBackups.IsBackup))!;
        var bytes = new byte[backup.Length];
        backup.Read(0, bytes);
        Encoding.ASCII.GetString(bytes).ShouldContain("other");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_that_has_lost_its_vote_with_its_power_waits_for_the_leader(bool isKilledAgain)
    {
        using var stage = new MajorityStage();
        var (voter, other) = WriteWithOneFollower(stage);
        stage.Cluster.CutPower(voter);
        KillLeaderAndStart(stage, voter);
        if (isKilledAgain)
        {
            stage.Cluster.Kill(voter);
            stage.Start(voter);
        }

        stage.Nodes.Ask(other, "INCR n").ShouldStartWith(
            $"{Refused}{voter.Name} lost power and may lack acknowledged writes, so the voters wait for "
            + stage.Leader.Name);
        stage.Start(stage.Leader);

        stage.Nodes.Ask(other, "INCR n").ShouldBe("2");
    }

    [Fact]
    public void A_leader_that_alone_has_lost_power_sets_nothing_aside()
    {
        using var stage = new MajorityStage();
        stage.CutOff(stage.Leader);
        stage.Nodes.Send(stage.Leader, "INCR n");
        stage.Nodes.Run(seconds: 1.2);
        stage.Cluster.CutPower(stage.Leader);
        stage.Heal();

        stage.Start(stage.Leader);

        FaultyDiskStage.ReplicaOf(stage.Leader).Status.Counters.Truncated.ShouldBe(1);
        stage.Leader.Disk!.Files.ShouldNotContain(static file => SetAsideBackups.IsBackup(file));
    }

    [Fact]
    public void A_killed_voter_has_all_that_it_voted_for()
    {
        using var stage = new MajorityStage();
        var (voter, other) = WriteWithOneFollower(stage);

        stage.Cluster.Kill(voter);
        KillLeaderAndStart(stage, voter);

        stage.Nodes.Ask(other, "INCR n").ShouldBe("2");
    }

    [Fact]
    public void A_voter_that_stops_in_order_is_not_in_doubt_after_a_reboot()
    {
        using var stage = new MajorityStage();
        var voter = stage.Followers[0];
        stage.Nodes.Ask(stage.Leader, "INCR n");

        stage.StopInOrder(voter);
        stage.Cluster.CutPower(voter);
        KillLeaderAndStart(stage, voter);

        stage.Nodes.Ask(voter, "INCR n").ShouldBe("2");
    }

    [Fact]
    public void A_voter_that_has_caught_up_after_a_power_cut_counts_again()
    {
        using var stage = new MajorityStage();
        var (voter, other) = WriteWithOneFollower(stage);
        stage.Cluster.CutPower(voter);
        stage.Cluster.Network.MendAll();
        stage.Start(voter);

        stage.Cluster.Kill(stage.Leader);

        stage.Nodes.Ask(other, "INCR n").ShouldBe("2");
    }

    [Fact]
    public void The_last_leader_vouches_for_a_voter_that_has_lost_power()
    {
        using var stage = new MajorityStage();
        var (voter, other) = WriteWithOneFollower(stage);

        stage.Cluster.Kill(other);
        stage.Cluster.CutPower(voter);
        stage.Nodes.Run(seconds: 5);
        stage.Start(voter);

        stage.Nodes.Ask(voter, "INCR n").ShouldBe("2");
    }

    private static void Transfer(FaultyDiskStage nodes, Machine at, string from, string to) =>
        nodes.Ask(at, "MULTI", $"DECRBY {from} 10", $"INCRBY {to} 10", "EXEC").ShouldBe("[90, 110]");

    private static (Machine Voter, Machine Other) WriteWithOneFollower(MajorityStage stage)
    {
        stage.CutOff(stage.Followers[1]);
        stage.Nodes.Ask(stage.Leader, "INCR n").ShouldBe("1");
        return (stage.Followers[0], stage.Followers[1]);
    }

    private static void KillLeaderAndStart(MajorityStage stage, Machine voter)
    {
        stage.Cluster.Kill(stage.Leader);
        stage.Nodes.Run(seconds: 1);
        stage.Cluster.Network.MendAll();
        stage.Start(voter);
    }
}
