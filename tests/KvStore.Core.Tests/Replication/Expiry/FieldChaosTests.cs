using KvStore.Core.Replication;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>
/// Random deadlines of fields, with lost messages, snapshots and restarts. Each field is written by one replica only,
/// so its fate is known, while the others expire it whenever a renewal is late.
/// </summary>
public sealed class FieldChaosTests
{
    private const int Replicas = 3;
    private const long FarMs = 10_000_000;

    [Theory]
    [InlineData(0, 12)]
    [Trait("Category", "Gate")]
    public void Every_replica_ends_with_the_fields_that_were_renewed_in_time(int firstSeed, int seeds)
    {
        for (var seed = firstSeed; seed < firstSeed + seeds; seed++)
            Should.NotThrow(() => Run(new Random(seed)), $"seed {seed}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void No_field_is_lost_for_many_more_seeds() =>
        Every_replica_ends_with_the_fields_that_were_renewed_in_time(firstSeed: 12, seeds: 300);

    private static void Run(Random random)
    {
        // A lost leader's last writes would be dropped, so one more replica leads, as the only voter.
        using var stage = new RenewalStage(Replicas + 1, durable: true, takesVote: false);
        var (cluster, writers) = (stage.Cluster, stage.Cluster.Replicas.Skip(1).ToArray());
        cluster.Created = static writer => writer.Leadership.Declines = true;
        Array.ForEach(writers, cluster.Created);
        // By field: 0 if it is deleted, and the highest time if it has no deadline.
        var deadlines = new long[random.Next(2) == 0 ? 4 : 40];
        for (var step = 0; step < 300; step++)
        {
            var field = random.Next(deadlines.Length);
            ref var writer = ref writers[field % Replicas];
            Command(stage, writer, $"f{field:D2}", ref deadlines[field], random);
            if (random.Next(10) == 0)
                cluster.Run(random.Next(1_500));
            if (random.Next(20) == 0 && random.Next(3) * 50 is var lossPercent)
                cluster.Loses = (_, _, _) => random.Next(100) < lossPercent;
            if (random.Next(100) == 0)
                writer = Restart(stage, writer, hasSnapshot: random.Next(2) == 0);
        }

        stage.Heal(30_000);

        cluster.CheckIdentical();
        var left = deadlines.Index().Where(f => f.Item > cluster.NowMs).Select(static f => $"f{f.Index:D2}");
        foreach (var replica in cluster.Replicas)
            (stage.Read(replica).Contents ?? "").ShouldBe(string.Join(' ', left));
    }

    private static void Command(RenewalStage stage, Replica writer, string field, ref long deadlineMs, Random random)
    {
        var command = random.Next(12);
        // The stage lets a millisecond pass before each command.
        if (command == 0 || deadlineMs <= stage.In(1))
        {
            stage.SetField(writer, field);
            deadlineMs = long.MaxValue;
        }
        else if (command == 1)
        {
            stage.DeleteField(writer, field);
            deadlineMs = 0;
        }
        else if (command == 2)
        {
            stage.Expire(writer, random.Next(2) * stage.In(FarMs));
        }
        else
        {
            deadlineMs = command == 3 ? long.MaxValue : stage.In(command < 7 ? FarMs : 100 + random.Next(4_000));
            stage.ExpireField(writer, field, command == 3 ? 0 : deadlineMs);
        }
    }

    private static Replica Restart(RenewalStage stage, Replica replica, bool hasSnapshot)
    {
        var cluster = stage.Cluster;
        cluster.Run(500);
        for (var goesOn = hasSnapshot; goesOn; goesOn = cluster.IsSnapshotting(replica))
            cluster.StepSnapshot(replica);
        cluster.Kill(replica);
        var restarted = cluster.StartAgain(replica.Incarnation);
        cluster.Join(restarted);
        stage.Heal(10_000);
        return restarted;
    }
}
