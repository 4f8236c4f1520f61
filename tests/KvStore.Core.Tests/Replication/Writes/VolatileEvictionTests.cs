using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Expiry;

namespace KvStore.Core.Tests.Replication.Writes;

/// <summary>One replica evicts a key with an expiry while others write it.</summary>
public sealed class VolatileEvictionTests
{
    private const long FarMs = 9_000_000;

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_key_that_lost_its_expiry_elsewhere_survives(bool isHash, bool isPersisted)
    {
        using var stage = Stage(isHash);
        stage.Partition();
        if (isPersisted)
            stage.Expire(stage.B, 0);
        else
            stage.Set(stage.B, "new");
        stage.Cluster.Run(500);
        Evict(stage, stage.A);
        stage.Read(stage.A).Contents.ShouldBeNull();

        stage.Heal(10_000);

        stage.AllShouldShow(isPersisted ? "old" : "new");
    }

    [Theory]
    [InlineData(true, "added old")]
    [InlineData(false, null)]
    public void A_collection_that_changed_after_its_expiry_waits_for_the_peers(bool isPersisted, string? expected)
    {
        using var stage = Stage(isHash: true);
        stage.Partition();
        if (isPersisted)
            stage.Expire(stage.B, 0);
        stage.SetField(stage.A, "added");

        Evict(stage, stage.A);
        stage.Read(stage.A).Contents.ShouldBe("added old");
        stage.Heal(10_000);
        Evict(stage, stage.A);
        stage.Heal();

        stage.AllShouldShow(expected);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_write_with_the_very_next_clock_survives(int writer)
    {
        using var stage = Stage(isHash: false);
        var cluster = stage.Cluster;
        cluster.Turn(cluster.Replicas[writer], static r => ReplicaCluster.Set(r, "k", "cached", FarMs));
        cluster.DeliverAll();
        stage.Partition();
        cluster.Turn(cluster.Replicas[writer], static r => ReplicaCluster.Set(r, "k", "kept"));
        Evict(stage, cluster.Replicas[1 - writer]);

        stage.Heal();

        stage.AllShouldShow("kept");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_eviction_of_a_key_below_the_watermark_reaches_a_peer_by_anti_entropy(bool isHash)
    {
        using var stage = Stage(isHash);
        stage.Partition();
        Evict(stage, stage.A);
        stage.Cluster.Run(5_000);

        stage.Cluster.Loses = static (_, _, message) => message is Mutations;
        stage.Cluster.Run(90_000);

        stage.AllShouldShow(null);
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 0);
    }

    [Fact]
    [Trait("Category", "Gate")]
    public void Replicas_converge_and_keep_a_last_write_without_an_expiry()
    {
        for (var seed = 0; seed < 40; seed++)
            Should.NotThrow(() => Race(new Random(seed)), $"seed {seed}");
    }

    private static void Race(Random random)
    {
        using var stage = Stage(isHash: random.Next(2) == 0, durable: true);
        var (cluster, kept) = (stage.Cluster, (string?)null);
        cluster.Loses = (_, _, _) => random.Next(2) == 0;
        for (var step = 0; step < 30; step++)
        {
            var replica = cluster.Replicas[random.Next(3)];
            var command = replica.Ready ? random.Next(8) : 7;
            // No write waits for a copy. At any level but one, a leader's boundary could drop it.
            replica.Writes.AreLocal = true;
            if (command == 0)
                stage.Set(replica, kept = $"v{step}");
            else if (command == 1)
                Cache(stage, replica, isHash: random.Next(2) == 0);
            else if (command < 5)
                Evict(stage, replica);
            else if (command == 5)
                Restart(cluster, replica);
            else
                cluster.Run(random.Next(3_000));
            kept = command == 1 ? null : kept;
        }
        stage.Heal(40_000);
        cluster.CheckIdentical();
        if (kept is not null)
            stage.AllShouldShow(kept);
    }

    private static void Restart(ReplicaCluster cluster, Replica replica)
    {
        cluster.Kill(replica);
        cluster.Turn(cluster.Join(cluster.StartAgain(replica.Incarnation)), static r => Limit(r, 0));
        // A restarted replica stamps above its reservation, which is ahead of the time.
        cluster.Run(5_000);
    }

    // The key is older than the watermark, which only a collected tombstone raises.
    private static RenewalStage Stage(bool isHash, bool durable = false)
    {
        var stage = new RenewalStage(replicas: 3, durable);
        foreach (var replica in stage.Cluster.Replicas)
            stage.Cluster.Turn(replica, static r => Limit(r, 0));
        Cache(stage, stage.A, isHash);
        stage.Cluster.Turn(stage.A, static r => ReplicaCluster.Set(r, "other", ""));
        stage.Cluster.Turn(stage.A, static r => r.Writes.Delete("other"u8));
        stage.Cluster.Run(5_000);
        return stage;
    }

    private static void Cache(RenewalStage stage, Replica replica, bool isHash)
    {
        stage.Delete(replica);
        if (isHash)
            stage.SetField(replica, "old");
        else
            stage.Set(replica, "old");
        stage.Expire(replica, FarMs);
    }

    private static void Evict(RenewalStage stage, Replica replica) => stage.Cluster.Turn(replica, static r =>
    {
        Limit(r, 1);
        r.Writes.MakeRoom();
        Limit(r, 0);
    });

    private static void Limit(Replica replica, long bytes) =>
        replica.Administration.ChangeMemoryLimit(bytes, EvictionPolicy.VolatileLru);
}
