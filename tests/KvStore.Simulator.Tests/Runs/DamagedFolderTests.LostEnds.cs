using KvStore.Core.Log;
using KvStore.Node.Disk;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <content>Logs whose last records read as zeros, as they do after a power cut.</content>
public sealed partial class DamagedFolderTests
{
    [Theory]
    [InlineData(FsyncPolicy.Interval, false)]
    [InlineData(FsyncPolicy.Interval, true)]
    [InlineData(FsyncPolicy.Always, true)]
    [InlineData(FsyncPolicy.Never, true)]
    public void A_voter_whose_last_votes_are_zeroed_forms_no_majority_with_a_laggard(FsyncPolicy fsync, bool cutsPower)
    {
        using var stage = new FaultyDiskStage(3, fsync);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        stage.Cluster.Kill(n2);
        Stop(stage, n1, cutsPower);
        ZeroFromVoteOn(n1, "first");

        Start(stage, 15, n3, n1);

        stage.Ask(n3, Linearizable, "EXISTS a b c").ShouldContain("NOQUORUM");
        Start(stage, 15, n2);
        stage.Ask(n3, "CONSISTENCY all", "EXISTS a b c").ShouldBe("3");
    }

    [Fact]
    public void A_doubt_outlasts_a_start_that_ends_before_its_first_record()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        stage.Cluster.Kill(n2);
        Stop(stage, n1, cutsPower: true);
        ZeroFromVoteOn(n1, "first");
        Start(stage, 0, n1);
        stage.RunUntil(() => n1.Process!.Disk?.Log.Writer is { CanWrite: true });
        Stop(stage, n1, cutsPower: true);

        Start(stage, 15, n3, n1);

        stage.Ask(n3, Linearizable, "EXISTS a b c").ShouldContain("NOQUORUM");
    }

    [Fact]
    public void A_vote_that_the_power_cut_tears_on_every_node_needs_no_operator()
    {
        using var stage = new FaultyDiskStage(3);
        var machines = stage.Cluster.Machines;
        stage.Ask(stage.Leader, "CONSISTENCY all", "SET a 1").ShouldContain("OK");
        stage.Run(seconds: 3);
        foreach (var machine in machines)
            machine.Disk!.Stall(TimeSpan.FromSeconds(1));
        stage.Send(stage.Leader, "CONSISTENCY all", "SET b torn");
        stage.Run(seconds: 0.1);
        foreach (var machine in machines)
        {
            stage.Cluster.Kill(machine);
            ZeroFromVoteOn(machine, "torn");
            machine.Disk!.CutPower(PowerLoss.All);
        }

        Start(stage, 15, [.. machines]);

        machines.ShouldAllBe(static machine => machine.Process!.Disk!.Recovery.Report!.IsEndInDoubt);
        stage.Ask(machines[0], "CONSISTENCY all", "EXISTS a b").ShouldBe("1");
    }

    [Fact]
    public void Last_commits_that_are_zeroed_on_a_majority_are_given_up_only_by_an_operator()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        KillAll(stage);
        ZeroFromVoteOn(n1, "second");
        ZeroFromVoteOn(n2, "second");

        Start(stage, 30, n3, n1, n2);

        stage.Ask(n3, Linearizable, "EXISTS a b c").ShouldContain("NOQUORUM");
        Keep(stage, n1);
        stage.Ask(n3, Linearizable, "EXISTS a b c").ShouldBe("1");
    }

    [Fact]
    public void Commits_beyond_the_gap_of_a_damaged_peer_are_not_decided_again()
    {
        using var stage = new FaultyDiskStage(3);
        var (leader, near, far) = (stage.Leader, stage.Followers[0], stage.Followers[1]);
        // Quick rounds leave it out, so it has the commits but no tail.
        stage.Cluster.Network.DelayAt[far.Name] = TimeSpan.FromMilliseconds(20);
        foreach (var write in (string[])["SET z 0", "SET z 0", "SET a first", "SET b second", "SET c 3"])
            stage.Ask(leader, Linearizable, write).ShouldContain("OK");
        Damage(stage, far, "first");
        foreach (var machine in (Machine[])[leader, near])
            Stop(stage, machine, cutsPower: true);
        ZeroFromVoteOn(leader, "first");
        ZeroFromVoteOn(near, "first");

        Start(stage, 30, leader, near, far);

        stage.Ask(leader, Linearizable, "EXISTS a b c").ShouldContain("NOQUORUM");
        ReplicaOf(leader).Persistence.Salvage.Question.ShouldBeNull();
        Keep(stage, far);
        stage.Ask(leader, "CONSISTENCY all", "EXISTS c").ShouldBe("1");
    }

    [Fact]
    public void A_single_node_does_not_start_without_writes_that_it_has_synced()
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Cluster.Machines[0];
        stage.Ask(node, "SET a first");
        KillAll(stage);
        ZeroFromVoteOn(node, "first");

        Start(stage, 5, node);

        node.Process!.Failure.ShouldNotBeNull().Message.ShouldContain("the log was synced up to");
    }

    // A power cut also takes the marker's contents back, which are never synced.
    private static void Stop(FaultyDiskStage stage, Machine machine, bool cutsPower)
    {
        stage.Cluster.Kill(machine);
        if (cutsPower)
            machine.Disk!.CutPower(PowerLoss.All);
    }

    // From the first record that has the value.
    private static void ZeroFromVoteOn(Machine machine, string value)
    {
        var name = FindLast(machine, value).File;
        var content = machine.Disk!.Find(name)!;
        var bytes = new byte[content.DataEnd];
        content.Read(0, bytes);
        var from = bytes.AsSpan().IndexOf(System.Text.Encoding.ASCII.GetBytes(value));
        from.ShouldBeGreaterThan(LogHeader.Size);
        machine.Disk.Apply(new SectorFault(SectorFaultKind.Zeroed, name, from, new byte[bytes.Length - from]));
    }
}
