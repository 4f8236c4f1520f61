using KvStore.Node.Disk;
using KvStore.Simulator.Disk;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary><c>wait-for-copy</c> on three whole nodes, whose followers take longer to sync than their leader.</summary>
public sealed class SyncedCopyTests
{
    private const double Sync = 0.02;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Under_fsync_always_an_acknowledged_write_survives_a_power_cut_without_its_leader(bool isForwarded)
    {
        using var stage = Begin(FsyncPolicy.Always);

        // A sync that is in flight may still reach the disk, so one cut shows little.
        for (var n = 1; n < 16; n += 2)
        {
            var (leader, followers) = (stage.Leader, stage.Followers);
            stage.Ask(isForwarded ? followers[0] : leader, "INCR n").ShouldBe($"{n}");
            foreach (var machine in stage.Cluster.Machines)
                stage.Cluster.CutPower(machine);

            Array.ForEach(followers, follower => stage.Cluster.Start(follower));
            stage.Run(seconds: 30);
            stage.Ask(followers[1], "INCR n").ShouldBe($"{n + 1}");

            stage.Cluster.Start(leader);
            stage.Run(seconds: 10);
            SlowFollowersDown(stage);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Under_fsync_always_a_reply_waits_until_one_peer_has_synced(bool hasTerms)
    {
        using var stage = Begin(FsyncPolicy.Always, hasTerms);
        stage.Followers[0].Disk!.Stall(TimeSpan.FromSeconds(0.3));
        stage.Followers[1].Disk!.Stall(TimeSpan.FromSeconds(1));

        var replies = stage.Send(stage.Leader, "INCR n");
        stage.Run(seconds: 0.25);
        replies.ShouldBeEmpty();

        stage.Run(seconds: 0.25);
        replies.ShouldBe(["1"]);
    }

    [Theory]
    [InlineData("INCR n")]
    [InlineData("MULTI", "INCR n", "EXEC")]
    [InlineData("EVAL return(redis.call('INCR','n')) 0")]
    [InlineData("BLPOP jobs 0")]
    public void Under_fsync_always_a_follower_syncs_a_forwarded_write_before_it_replies(params string[] commands)
    {
        using var stage = Begin(FsyncPolicy.Always);
        var caller = stage.Followers[0];
        stage.Ask(caller, "SCRIPT LOAD return(redis.call('INCR','n'))", "RPUSH jobs a");
        stage.Run(seconds: 1);

        caller.Disk!.Stall(TimeSpan.FromSeconds(0.3));
        var replies = stage.Send(caller, commands);
        stage.Run(seconds: 0.25);
        replies.Count.ShouldBeLessThan(commands.Length);

        stage.Run(seconds: 0.25);
        replies.Count.ShouldBe(commands.Length);
    }

    [Theory]
    [InlineData(FsyncPolicy.Always, 1.5 * Sync)]
    [InlineData(FsyncPolicy.Interval, 0.5 * Sync)]
    [InlineData(FsyncPolicy.Never, 0.5 * Sync)]
    public void A_copy_takes_one_sync_under_fsync_always_and_otherwise_none(FsyncPolicy fsync, double seconds)
    {
        using var stage = Begin(fsync);

        var replies = stage.Send(stage.Leader, "INCR n");
        stage.Run(seconds);

        replies.ShouldBe(["1"]);
    }

    private static FaultyDiskStage Begin(FsyncPolicy fsync, bool hasTerms = true)
    {
        var stage = new FaultyDiskStage(3, fsync, vary: plan => plan with { HasTerms = hasTerms });
        stage.Ask(stage.Leader, "CONFIG SET wait-for-copy yes", "SET n 0").ShouldBe("OK");
        SlowFollowersDown(stage);
        return stage;
    }

    private static void SlowFollowersDown(FaultyDiskStage stage)
    {
        foreach (var machine in stage.Cluster.Machines)
        {
            SetLatency(machine, machine == stage.Leader ? 0 : Sync);
            machine.Disk!.Faults = machine.Disk.Faults with { Losses = [PowerLoss.All] };
        }
        stage.Run(seconds: 1);
    }
}
