using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>Random commands on one key, with short deadlines, skewed clocks, and lost and repeated messages.</summary>
public sealed class RenewalConvergenceTests
{
    private const int Steps = 150;

    [Theory]
    [InlineData(0, 40)]
    [InlineData(0, 40, true)]
    [Trait("Category", "Gate")]
    public void Replicas_end_with_the_same_digest_contents_and_deadline(
        int firstSeed, int seeds, bool expiresFields = false)
    {
        for (var seed = firstSeed; seed < firstSeed + seeds; seed++)
            Should.NotThrow(() => Run(new Random(seed), expiresFields), $"seed {seed}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Replicas_with_expiring_fields_converge_for_many_more_seeds() =>
        Replicas_end_with_the_same_digest_contents_and_deadline(firstSeed: 40, seeds: 1_000, expiresFields: true);

    [Fact]
    [Trait("Category", "Slow")]
    public void Replicas_converge_for_many_more_seeds() =>
        Replicas_end_with_the_same_digest_contents_and_deadline(firstSeed: 40, seeds: 1_000);

    private static void Run(Random random, bool expiresFields)
    {
        using var stage = new RenewalStage(replicas: 3);
        var cluster = stage.Cluster;
        foreach (var replica in cluster.Replicas)
            cluster.AheadMs[replica] = random.Next(300);
        var lossPercent = random.Next(3) * 30;
        cluster.Loses = (_, _, _) => random.Next(100) < lossPercent;
        for (var step = 0; step < Steps; step++)
        {
            Command(stage, cluster.Replicas[random.Next(3)], random, expiresFields);
            for (var i = random.Next(4); i > 0 && cluster.UnderWay.Count > 0; i--)
                cluster.Deliver(random.Next(cluster.UnderWay.Count), keep: random.Next(5) == 0);
            cluster.NowMs += random.Next(50);
            if (random.Next(12) == 0)
                cluster.Run(random.Next(3_000));
        }
        stage.Heal(20_000);
        cluster.CheckIdentical();
        cluster.Replicas.ShouldAllBe(static r => r.Data.Tombstones == 0);
        var (contents, deadlineMs) = stage.Read(stage.A);
        stage.AllShouldShow(contents, deadlineMs);
    }

    private static void Command(RenewalStage stage, Replica replica, Random random, bool expiresFields)
    {
        var deadlineMs = random.Next(6) switch
        {
            0 => 0,
            1 => stage.In(1_000_000),
            _ => stage.In(300 + random.Next(1_500)),
        };
        switch (random.Next(expiresFields ? 32 : 20))
        {
            case 0:
                stage.Delete(replica);
                break;
            case 1:
                stage.Set(replica, $"v{random.Next()}", deadlineMs);
                break;
            case < 5:
                stage.DeleteField(replica, $"f{random.Next(4)}");
                break;
            case < 12:
                stage.SetField(replica, $"f{random.Next(4)}");
                break;
            case >= 20:
                stage.ExpireField(replica, $"f{random.Next(4)}", deadlineMs);
                break;
            default:
                stage.Expire(replica, deadlineMs);
                break;
        }
    }
}
