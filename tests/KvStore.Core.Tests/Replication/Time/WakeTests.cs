using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Time;

/// <summary>Times to live that are given while a step forward of all clocks is not followed yet.</summary>
public sealed class WakeTests
{
    private const long SleepMs = 8 * 3_600_000;
    private const long DelayMs = 20_000;

    [Theory]
    [InlineData(1, 1_000)]
    [InlineData(3, 1_000)]
    [InlineData(3, DelayMs - 2_000)]
    [InlineData(3, DelayMs)]
    public void A_new_key_lives_for_its_time_to_live(int nodes, long timeToLiveMs)
    {
        using var cluster = Woken(nodes, awake: nodes);
        Set(cluster, cluster.Replicas[0], timeToLiveMs);
        ShouldExpireAfter(cluster, timeToLiveMs);
    }

    [Fact]
    public void A_node_that_steps_late_counts_the_delay_from_its_peers_step()
    {
        using var cluster = Woken(3, awake: 2);
        cluster.Run(DelayMs - 5_000);
        cluster.StepMs[cluster.Replicas[2]] = SleepMs;
        Set(cluster, cluster.Replicas[2], 10_000);
        ShouldExpireAfter(cluster, 10_000);
    }

    [Theory]
    [InlineData(SleepMs, false)]
    [InlineData(SleepMs, true)]
    [InlineData(0, false)]
    public void A_restart_does_not_shorten_a_new_time_to_live(long stepMs, bool takesSnapshot)
    {
        using var cluster = Woken(1, awake: 1);
        var first = cluster.Replicas[0];
        Set(cluster, first, 5_000);
        for (var goesOn = takesSnapshot; goesOn; goesOn = cluster.IsSnapshotting(first))
            cluster.StepSnapshot(first);
        cluster.Kill(first);
        cluster.NowMs += stepMs;
        var second = cluster.Join(cluster.StartAgain(first.Incarnation));

        ShouldExpireAfter(cluster, 5_000);
        cluster.Run(DelayMs - 5_000);
        second.NowMs.ShouldBe(cluster.NowMs);
    }

    [Fact]
    public void A_node_that_starts_after_a_short_suspension_does_not_expire_a_new_key()
    {
        using var cluster = Woken(3, awake: 0);
        foreach (var replica in cluster.Replicas)
            cluster.StepMs[replica] = 15_000;
        cluster.Run(1_000);
        Set(cluster, cluster.Replicas[0], 10_000);

        var late = cluster.StartUnseen();
        cluster.AheadMs[late] = 15_000;
        cluster.Join(late);
        cluster.Run(3_000);

        ReplicaCluster.Get(late, "new").ShouldNotBeNull();
    }

    private static ReplicaCluster Woken(int nodes, int awake)
    {
        var cluster = new ReplicaCluster(nodes, new ReplicaSettings { StepDelayMs = DelayMs, Durable = true });
        cluster.Run(5_000);
        for (var i = 0; i < awake; i++)
            cluster.StepMs[cluster.Replicas[i]] = SleepMs;
        cluster.Run(1_000);
        return cluster;
    }

    private static void Set(ReplicaCluster cluster, Replica writer, long timeToLiveMs) =>
        cluster.Turn(writer, r => ReplicaCluster.Set(r, "new", "v", r.Data.Live.StartOf(timeToLiveMs) + timeToLiveMs));

    private static void ShouldExpireAfter(ReplicaCluster cluster, long ms)
    {
        cluster.Run(ms - 100);
        cluster.Replicas.Select(static r => ReplicaCluster.Get(r, "new")).ShouldAllBe(static value => value == "v");
        cluster.Run(100);
        cluster.Replicas.Select(static r => ReplicaCluster.Get(r, "new")).ShouldAllBe(static value => value == null);
    }
}
