using KvStore.Core.Replication.Operations;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Forgetting;

/// <summary>Replicas report all as synced only if none has a write that another lacks.</summary>
public sealed class SyncStateTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_that_returns_is_not_synced_until_all_have_its_write(bool isForgotten)
    {
        using var stage = new AbsenceStage();
        AreSynced(stage).ShouldBeTrue();
        stage.Cut(2);
        stage.Write(2, "lonely", "v");
        stage.Cluster.Run(isForgotten ? AbsenceStage.BudgetMs + 10_000 : 1_000);
        stage.Nodes[0].Status.SyncStates.Values.Contains(SyncState.Forgotten).ShouldBe(isForgotten);

        stage.Cut();
        stage.StepUntil(() => AreSynced(stage));

        stage.Cluster.Replicas.ShouldAllBe(static replica => ReplicaCluster.Get(replica, "lonely") == "v");
    }

    [Fact]
    public void A_replica_that_restarts_with_an_unreplicated_write_is_not_synced_until_all_have_it()
    {
        using var stage = new AbsenceStage();
        stage.Cut(2);
        stage.Write(2, "lonely", "v");
        stage.Cluster.Run(2_000);
        stage.Cluster.Kill(stage.Nodes[2]);
        stage.Cut();
        stage.StepUntil(() => stage.Nodes[0].Status.SyncStates.Values.Contains(SyncState.Away));

        stage.Cluster.Join(stage.Cluster.StartAgain(stage.Nodes[2].Incarnation, syncedOnly: true));
        stage.StepUntil(() => AreSynced(stage));

        stage.Cluster.Replicas.ShouldAllBe(static replica => ReplicaCluster.Get(replica, "lonely") == "v");
    }

    [Fact]
    public void A_definition_that_a_peer_lacks_counts_as_a_write()
    {
        using var stage = new AbsenceStage();

        stage.Cluster.Turn(stage.Nodes[2], static r => r.Definitions.PutIndexes(("index", "text")).ShouldBeNull());

        AreSynced(stage).ShouldBeFalse();
        stage.StepUntil(() => AreSynced(stage));
        stage.Nodes.ShouldAllBe(static node => node.Definitions.Current.HasIndexes);
    }

    [Fact]
    public void A_replica_that_an_operator_forgot_is_left_out()
    {
        using var stage = new AbsenceStage();
        stage.Cluster.Kill(stage.Nodes[2]);
        stage.StepUntil(() => stage.Nodes[0].Status.SyncStates.Values.Contains(SyncState.Away));

        stage.Cluster.Turn(stage.Nodes[0], static r => r.Administration.Forget("n3").ShouldBeNull());

        stage.StepUntil(() => AreSynced(stage));
        stage.Nodes[1].Status.SyncStates.Keys.ShouldBe(["n1", "n2"]);
    }

    private static bool AreSynced(AbsenceStage stage) => stage.Cluster.Replicas.All(
        static replica => replica.Status.SyncStates.Values.All(static state => state == SyncState.Synced));
}
