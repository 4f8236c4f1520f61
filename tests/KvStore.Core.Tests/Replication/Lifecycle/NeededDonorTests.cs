using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Forgetting;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>A replica that has read only a part of its log, and must get the rest from a peer.</summary>
public sealed class NeededDonorTests
{
    [Fact]
    public void A_damaged_replica_serves_only_after_an_intact_one_even_if_it_has_more_entries()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var (intact, damaged) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Kill(intact);
        cluster.Turn(damaged, static r => ReplicaCluster.Set(r, "unreplicated", "v"));
        cluster.Kill(damaged);

        damaged = JoinDamaged(cluster, cluster.StartAgain(damaged.Incarnation));
        cluster.Run(60_000);
        damaged.Ready.ShouldBeFalse();
        damaged.Quorum.Electorate.IsDamaged.ShouldBeTrue();

        intact = cluster.Join(cluster.StartAgain(intact.Incarnation));
        cluster.Run(10_000);
        damaged.Quorum.Electorate.IsVoting.ShouldBeTrue();
        damaged.Persistence.NeedsDonor.ShouldBeFalse();
        ReplicaCluster.Get(intact, "unreplicated").ShouldBe("v");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void No_database_is_founded_by_or_beside_a_damaged_replica_that_could_read_nothing(int damaged)
    {
        using var cluster = CollectionTests.Started(0, durable: true);
        Replica[] replicas = [cluster.StartUnseen(), cluster.StartUnseen()];
        JoinDamaged(cluster, replicas[damaged]);
        cluster.Join(replicas[1 - damaged]);

        cluster.Run(60_000);

        replicas.ShouldAllBe(static r => !r.Ready && r.Status.Registry.Generation == 0);
    }

    [Fact]
    public void No_database_is_founded_while_a_copy_outside_the_cluster_is_known()
    {
        using var cluster = CollectionTests.Started(0, durable: true);
        var empty = cluster.StartUnseen();
        empty.Persistence.ReportOutsideCopy("b:1");
        cluster.Join(empty);
        cluster.Run(60_000);
        empty.Ready.ShouldBeFalse();

        empty.Persistence.ReportOutsideCopy(address: null);
        cluster.Run(3_000);
        empty.Ready.ShouldBeTrue();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restarted_majority_stops_waiting_for_the_survivors_writes_unless_it_is_damaged(bool isDamaged)
    {
        using var stage = new AbsenceStage();
        var (cluster, survivor) = (stage.Cluster, stage.Nodes[0].Incarnation);
        cluster.Kill(stage.Nodes[1]);
        cluster.Kill(stage.Nodes[2]);
        stage.Write(0, "missed", "v");
        cluster.Loses = (from, _, message) => from == survivor && message is Mutations or BackfillEnd or TransferChunk;

        cluster.Join(cluster.StartAgain(stage.Nodes[1].Incarnation));
        var back = cluster.StartAgain(stage.Nodes[2].Incarnation);
        back = isDamaged ? JoinDamaged(cluster, back) : cluster.Join(back);
        cluster.Run(3_000);

        back.Ready.ShouldBe(!isDamaged);
    }

    private static Replica JoinDamaged(ReplicaCluster cluster, Replica replica)
    {
        replica.Persistence.RequireDonor();
        return cluster.Join(replica);
    }
}
