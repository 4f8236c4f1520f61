using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>The deadlines of single fields on several replicas.</summary>
public sealed class FieldRenewalTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public void A_renewal_never_undoes_a_write()
    {
        for (var seed = 0; seed < 40; seed++)
            Should.NotThrow(() => RaceRenewals(new Random(seed)), $"seed {seed}");
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(9_000_000, false)]
    [InlineData(9_000_000, true)]
    public void A_field_that_was_renewed_in_time_is_fetched_again(long deadlineMs, bool isDeleted)
    {
        using var stage = new RenewalStage();
        stage.SetField(stage.A, "f");
        stage.ExpireField(stage.A, "f", stage.In(1_000));
        stage.Cluster.DeliverAll();
        stage.Partition();
        stage.ExpireField(stage.A, "f", deadlineMs);
        stage.Cluster.Run(3_000);
        stage.Read(stage.B).Contents.ShouldBeNull();
        if (isDeleted)
            stage.DeleteField(stage.B, "f");

        stage.Heal();

        stage.AllShouldShow(isDeleted ? null : "f");
    }

    [Fact]
    public void A_deadline_for_the_key_does_not_take_a_field_whose_renewal_is_in_flight()
    {
        using var stage = new RenewalStage();
        stage.SetField(stage.A, "f");
        stage.ExpireField(stage.A, "f", stage.In(6_000));
        stage.Cluster.Run(5_000);
        stage.Partition();
        stage.ExpireField(stage.A, "f", 0);
        stage.Cluster.Run(2_000);
        stage.SetField(stage.B, "g");
        stage.Expire(stage.B, 9_000_000);

        stage.Heal();

        stage.AllShouldShow("f g", 9_000_000);
    }

    [Fact]
    public void An_expired_field_does_not_take_an_older_one_that_is_in_flight()
    {
        using var stage = new RenewalStage();
        stage.Partition();
        stage.SetField(stage.B, "older");
        stage.SetField(stage.A, "f");
        stage.Expire(stage.A, stage.In(100_000));
        stage.ExpireField(stage.A, "f", stage.In(100));
        stage.Cluster.Run(500);
        stage.SetField(stage.A, "next");

        stage.Heal();

        stage.AllShouldShow("next older");
    }

    [Fact]
    public void A_field_whose_renewal_has_expired_too_does_not_take_an_older_one_that_is_in_flight()
    {
        using var stage = new RenewalStage(replicas: 3);
        var (cluster, isolated) = (stage.Cluster, stage.Cluster.Replicas[2]);
        cluster.Loses = (from, to, _) => from == isolated.Incarnation || to == isolated.Incarnation;
        stage.SetField(isolated, "older");
        stage.SetField(stage.A, "f");
        stage.Expire(stage.A, stage.In(100_000));
        stage.ExpireField(stage.A, "f", stage.In(100));
        cluster.DeliverAll();
        stage.ExpireField(stage.B, "f", stage.In(200));
        cluster.NowMs += 300;
        cluster.Tick();
        // The late renewal makes the next write look at each expired field again.
        cluster.DeliverAll();
        stage.SetField(stage.A, "next");

        stage.Heal();

        stage.AllShouldShow("next older");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deadlines_survive_a_restart_and_a_join_and_leave_nothing_behind(bool hasSnapshot)
    {
        using var stage = new RenewalStage(durable: true);
        var (cluster, crashed) = (stage.Cluster, stage.A);
        for (var i = 0; i < 1_500; i++)
        {
            stage.SetField(crashed, $"f{i}");
            stage.ExpireField(crashed, $"f{i}", stage.In(i == 7 ? 40_000 : 1_000 + i));
        }
        cluster.Run(500);
        for (var goesOn = hasSnapshot; goesOn; goesOn = cluster.IsSnapshotting(crashed))
            cluster.StepSnapshot(crashed);
        cluster.Kill(crashed);
        cluster.Join(cluster.StartAgain(crashed.Incarnation));
        cluster.Start();
        cluster.Run(20_000);
        stage.AllShouldShow("f7");

        cluster.Run(60_000);

        cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 0);
    }

    // All clocks agree, so the last write of a field has the highest version.
    private static void RaceRenewals(Random random)
    {
        using var stage = new RenewalStage(replicas: 3);
        var (cluster, last) = (stage.Cluster, new Dictionary<string, VersionStamp>(StringComparer.Ordinal));
        cluster.Loses = (_, _, _) => random.Next(3) == 0;
        for (var step = 0; step < 100; step++)
        {
            var (replica, field) = (cluster.Replicas[random.Next(3)], $"f{random.Next(4)}");
            var command = random.Next(5);
            if (command == 0 && replica.Data.Live.TryGet(RenewalStage.Field(field), out _))
            {
                stage.DeleteField(replica, field);
                last[field] = VersionStamp.None;
            }
            else if (command == 1)
            {
                stage.SetField(replica, field);
                last[field] = replica.Data.NewestVersion(RenewalStage.Field(field));
            }
            else
            {
                stage.ExpireField(replica, field, command == 2 ? 0 : stage.In(1_000_000));
            }
            if (random.Next(10) == 0)
                cluster.Run(random.Next(1_000));
        }
        stage.Heal(10_000);
        cluster.CheckIdentical();
        foreach (var (field, version) in last)
            (stage.A.Data.Live.TryGet(RenewalStage.Field(field), out var entry) ? entry.Version : default)
                .ShouldBe(version);
    }
}
