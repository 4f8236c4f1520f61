using KvStore.Core.Replication.Messages;
using KvStore.Node.Disk;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>One node's disk does not stop the others, and a slow disk that nobody can replace only delays.</summary>
[Trait("Category", "Gate")]
public sealed class FaultyDiskTests
{
    private const double MaxPauseSeconds = 5;
    private const double Hung = 100_000;

    [Theory]
    [InlineData("leader", FsyncPolicy.Interval, 1)]
    [InlineData("leader", FsyncPolicy.Always, 1)]
    [InlineData("leader", FsyncPolicy.Never, Hung)]
    [InlineData("linearizable", FsyncPolicy.Interval, 1)]
    [InlineData("linearizable", FsyncPolicy.Always, Hung)]
    public void A_leader_with_a_slow_disk_hands_over_and_no_request_fails(string level, FsyncPolicy fsync, double sync)
    {
        using var stage = new FaultyDiskStage(3, fsync);
        var (slow, healthy) = (stage.Leader, stage.Followers[0]);
        stage.Count(healthy, level, times: 2);
        SetLatency(slow, sync);

        stage.Count(healthy, level, times: 30).ShouldBe(Numbers(3, 30));

        stage.Leader.ShouldNotBe(slow);
        stage.Ask(healthy, "INFO doctor").ShouldContain($"the disk of {slow} ");
        stage.Ask(slow, "INFO doctor").ShouldContain($"the disk of {slow} ");
        stage.Ask(healthy, $"KVCLUSTER ON {slow} INFO doctor").ShouldContain("wall_clock_ms");
        stage.LongestWait.ShouldBeLessThan(MaxPauseSeconds);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void A_node_starts_beside_a_full_disk_that_has_missed_an_index()
    {
        using var stage = new FaultyDiskStage(3);
        var (leader, full, restarted) = (stage.Leader, stage.Followers[0], stage.Followers[1]);
        ReplicaOf(leader).Definitions.PutIndexes(("first", "text")).ShouldBeNull();
        stage.Run(seconds: 1);
        full.Disk!.Capacity = full.Disk.UsedBytes;
        // Its log takes no more messages once its buffer is full.
        for (var i = 0; i < 200 && ReplicaOf(full).Data.Count == i; i++, stage.Run(seconds: 0.1))
            stage.Ask(leader, $"SET k{i} {new string('x', 200_000)}");
        ReplicaOf(leader).Definitions.PutIndexes(("second", "text")).ShouldBeNull();
        stage.Run(seconds: 3);
        ReplicaOf(full).Definitions.Current.FindIndex("second").ShouldBeEmpty();

        stage.Cluster.Kill(restarted);
        stage.Ask(leader, "SET missed 1");
        stage.Cluster.Start(restarted);
        stage.Run(seconds: 30);

        ReplicaOf(restarted).Ready.ShouldBeTrue();
    }

    [Fact]
    public void A_forwarded_write_that_has_not_run_moves_with_the_role()
    {
        using var stage = new FaultyDiskStage(3);
        Hang(stage.Leader);

        stage.Count(stage.Followers[0], "leader", times: 1).ShouldBe(["1"]);

        stage.LongestWait.ShouldBeLessThan(2);
    }

    [Fact]
    public void A_forwarded_write_whose_sync_hangs_gets_a_timeout_that_names_the_disk()
    {
        using var stage = new FaultyDiskStage(3, FsyncPolicy.Always);
        var (hung, healthy) = (stage.Leader, stage.Followers[0]);
        stage.Count(healthy, "leader", times: 1);
        Hang(hung);

        var replies = stage.Count(healthy, "leader", times: 2);

        replies[0].ShouldStartWith($"TIMEOUT the disk of {hung} has not finished a sync");
        replies[1].ShouldBe("3");
        stage.LongestWait.ShouldBeLessThan(MaxPauseSeconds);
    }

    [Theory]
    [InlineData("leader", true)]
    [InlineData("linearizable", true)]
    [InlineData("leader", false)]
    public void A_successor_does_not_wait_for_writes_that_a_full_disk_withholds(string level, bool isLeaderFull)
    {
        using var stage = new FaultyDiskStage(3);
        var (full, healthy) = (isLeaderFull ? stage.Leader : stage.Followers[1], stage.Followers[0]);
        full.Disk!.Capacity = full.Disk.UsedBytes;
        stage.Ask(full, $"SET large {new string('x', 600_000)}").ShouldContain("may or may not");
        stage.Ask(healthy, $"KVCLUSTER LEADER {healthy}");

        stage.Count(healthy, level, times: 10).ShouldBe(Numbers(1, 10));

        stage.LongestWait.ShouldBeLessThan(MaxPauseSeconds);
        stage.Ask(healthy, "INFO doctor").ShouldContain($"the disk of {full} is full");
    }

    [Fact]
    public void A_write_that_fills_the_disk_shows_later_and_only_the_next_is_refused()
    {
        using var stage = new FaultyDiskStage(1);
        var (node, disk) = (stage.Leader, stage.Leader.Disk!);
        stage.Ask(node, "SET small old").ShouldBe("OK");
        disk.Capacity = disk.UsedBytes;
        var executed = stage.Ask(node, $"SET large {new string('x', 600_000)}");
        var refused = stage.Ask(node, "DEL small");
        disk.Capacity = long.MaxValue;
        stage.Run(seconds: 5);

        stage.Ask(node, "EXISTS large small").ShouldBe("2");
        executed.ShouldStartWith("ERR the last request may or may not have been applied");
        refused.ShouldStartWith("MISCONF");
    }

    // The request is repeated at the next leader, so it waits only for the takeover.
    [Theory]
    [InlineData("auto")]
    [InlineData("no")]
    public void A_reply_does_not_wait_for_a_write_that_the_leader_cannot_log(string waitForCopy)
    {
        using var stage = new FaultyDiskStage(3);
        stage.Ask(stage.Leader, $"CONFIG SET wait-for-copy {waitForCopy}").ShouldBe("OK");
        stage.Run(seconds: 1);
        stage.Leader.Disk!.Capacity = stage.Leader.Disk.UsedBytes;

        stage.Ask(stage.Followers[0], "CONSISTENCY WRITE leader", $"APPEND large {new string('x', 600_000)}")
            .ShouldBe("600000");

        stage.LongestWait.ShouldBeLessThan(1.5);
    }

    // Only under auto is the request repeated at the next leader.
    [Theory]
    [InlineData("auto", 1.5)]
    [InlineData("no", 1)]
    public void At_protocol_20_a_reply_does_not_wait_for_a_write_that_the_leader_cannot_log(
        string waitForCopy, double seconds)
    {
        using var stage = new FaultyDiskStage(3, vary: static plan => plan with { HasTerms = false });
        stage.Ask(stage.Leader, $"CONFIG SET wait-for-copy {waitForCopy}").ShouldBe("OK");
        stage.Run(seconds: 1);
        stage.Leader.Disk!.Capacity = stage.Leader.Disk.UsedBytes;

        stage.Ask(stage.Followers[0], "CONSISTENCY WRITE leader", $"APPEND large {new string('x', 600_000)}")
            .ShouldContain("have been applied");

        stage.LongestWait.ShouldBeLessThan(seconds);
    }

    [Fact]
    public void A_hung_follower_refuses_its_own_writes_and_is_named_at_level_all()
    {
        using var stage = new FaultyDiskStage(3);
        var hung = stage.Followers[0];
        Hang(hung);

        stage.Ask(hung, "SET k v").ShouldStartWith("MISCONF the disk of data does not finish a sync");
        stage.Ask(stage.Leader, "CONSISTENCY WRITE all", "SET k v")
            .ShouldMatch($"^TIMEOUT .* 3 of 3 voters, got: n., n.; the disk of {hung} has not finished a sync");
    }

    [Fact]
    public void Restarted_voters_do_not_wait_for_a_donor_whose_disk_hangs()
    {
        using var stage = new FaultyDiskStage(3);
        var (hung, healthy) = (stage.Leader, stage.Followers);
        stage.Count(hung, "linearizable", times: 1);
        Hang(hung);
        Array.ForEach(healthy, stage.Cluster.Kill);
        Array.ForEach(healthy, machine => stage.Cluster.Start(machine));
        stage.Run(seconds: 15);

        stage.Count(healthy[0], "linearizable", times: 1).ShouldBe(["2"]);
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("linearizable")]
    public void If_all_disks_are_slow_the_leader_stays_and_none_is_at_fault(string level)
    {
        using var stage = new FaultyDiskStage(3);
        var (leader, changes) = (stage.Leader, ReplicaOf(stage.Leader).Leadership.Changes);
        foreach (var machine in stage.Cluster.Machines)
            SetLatency(machine, seconds: 1);

        stage.Count(stage.Followers[0], level, times: 10).ShouldBe(Numbers(1, 10));

        stage.Cluster.Machines.ShouldAllBe(static m => ReplicaOf(m).Disks.Own.Condition == DiskCondition.Slow);
        foreach (var machine in stage.Cluster.Machines)
            SetLatency(machine, seconds: 0);
        stage.Run(seconds: 5);
        ReplicaOf(leader).Leadership.Changes.ShouldBe(changes);
    }

    [Fact]
    public void If_all_disks_hang_the_error_names_them_and_not_the_voters()
    {
        // With terms, the leader has its term already, and the read needs no disk.
        using var stage = new FaultyDiskStage(3, vary: static plan => plan with { HasTerms = false });
        foreach (var machine in stage.Cluster.Machines)
            Hang(machine);

        stage.Ask(stage.Followers[0], "CONSISTENCY READ linearizable", "GET k")
            .ShouldMatch("^NOQUORUM the leader n. is still waiting .*(; the disk of n. has not [^;]*){3}; not applied");
    }

    [Theory]
    [InlineData("leader", FsyncPolicy.Interval, 1)]
    [InlineData("linearizable", FsyncPolicy.Interval, 7)]
    [InlineData("leader", FsyncPolicy.Always, 40)]
    [InlineData("linearizable", FsyncPolicy.Interval, 40)]
    public void A_single_node_goes_on_however_long_its_syncs_take(string level, FsyncPolicy fsync, double sync)
    {
        using var stage = new FaultyDiskStage(1, fsync);
        SetLatency(stage.Leader, sync);

        stage.Count(stage.Leader, level, times: 3).ShouldBe(Numbers(1, 3));

        ReplicaOf(stage.Leader).Disks.Own.IsFault.ShouldBeFalse();
    }

    private static IEnumerable<string> Numbers(int first, int count) =>
        Enumerable.Range(first, count).Select(static number => $"{number}");
}
