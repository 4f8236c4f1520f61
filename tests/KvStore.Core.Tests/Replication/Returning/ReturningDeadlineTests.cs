using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Forgetting;
using static KvStore.Core.Tests.Replication.Forgetting.AbsenceStage;

namespace KvStore.Core.Tests.Replication.Returning;

/// <summary>A forgotten replica returns with deadlines that the majority has not seen.</summary>
public sealed class ReturningDeadlineTests
{
    [Fact]
    public void A_removed_member_stays_removed_and_a_renewed_value_comes_back()
    {
        using var stage = new AbsenceStage();
        var (cluster, member) = (stage.Cluster, new StorageKey(0, "h"u8, KeyType.Hash, "f"u8).ToArray());
        cluster.Turn(stage.Nodes[0], r => r.Writes.Set(member, "v"u8, 0));
        cluster.Turn(stage.Nodes[0], r => ReplicaCluster.Set(r, "session", "v", cluster.NowMs + 5_000));
        cluster.Run(1_000);
        stage.Cut(2);
        cluster.Turn(stage.Nodes[2], r => r.Writes.Delete(member));
        cluster.Turn(stage.Nodes[2], static r => r.Writes.SetExpiry("session"u8, 0));
        cluster.Run(BudgetMs + 10_000);

        stage.Heal();

        cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 1 && ReplicaCluster.Get(r, "session") == "v");
    }

    [Fact]
    public void A_renewal_brings_back_a_hash_that_expired_but_no_field_that_the_majority_removed()
    {
        using var stage = new AbsenceStage();
        byte[][] fields = [Field("short", "f"), Field("short", "g"), Field("long", "f"), Field("long", "g")];
        stage.Cluster.Turn(stage.Nodes[0], r =>
        {
            Array.ForEach(fields, field => r.Writes.Set(field, "v"u8));
            r.Writes.SetExpiry("short"u8, r.NowMs + 5_000);
            r.Writes.SetExpiry("long"u8, r.NowMs + 500_000);
        });
        stage.Cluster.Run(1_000);
        stage.Cut(2);
        stage.Cluster.Turn(stage.Nodes[0], r => r.Writes.Delete(fields[3]));
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.SetExpiry("short"u8, 0));
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.SetExpiry("long"u8, 0));
        stage.Cluster.Run(BudgetMs + 10_000);

        stage.Heal();

        fields.Select(field => stage.Nodes[1].Data.Live.TryGet(field, out var entry) ? entry.ExpiresAtMs : -1)
            .ShouldBe([0, 0, 0, -1]);
    }

    [Fact]
    public void Its_deadline_does_not_pass_to_a_hash_that_the_majority_has_created_since()
    {
        using var stage = new AbsenceStage();
        byte[][] fields = [Field("h", "own"), Field("h", "theirs")];
        stage.Outvote(2);
        stage.Cluster.Turn(stage.Nodes[2], r => r.Writes.Set(fields[0], "v"u8));
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.SetExpiry("h"u8, r.NowMs + 500_000));
        stage.Cluster.Run(1_000);
        stage.Cluster.Turn(stage.Nodes[0], r => r.Writes.Set(fields[1], "v"u8));

        stage.Heal();

        fields.Select(field => stage.Nodes[1].Data.Live.TryGet(field, out var entry) ? entry.ExpiresAtMs : -1)
            .ShouldBe([0, 0]);
    }

    [Fact]
    public void A_key_that_has_expired_by_a_deadline_of_the_minority_stays_gone()
    {
        using var stage = new AbsenceStage();
        stage.Write(0, "overwritten", "old");
        stage.Write(0, "limited", "old");
        stage.Outvote(2);
        stage.Cluster.Turn(stage.Nodes[2], static r => ReplicaCluster.Set(r, "overwritten", "v", r.NowMs + 1_000));
        stage.Cluster.Turn(stage.Nodes[2], static r => r.Writes.SetExpiry("limited"u8, r.NowMs + 1_000));
        stage.Cluster.Run(2_000);

        stage.Heal();

        stage.Cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 0);
    }
}
