using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Consensus;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>How forks are found, and that <c>kv keep</c> ends each.</summary>
public sealed class ForkTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_that_a_session_has_loaded_finds_a_fork(bool restarts)
    {
        using var stage = new ForkStage();
        stage.Cluster.Kill(stage.Right[0]);
        var loaded = restarts ? stage.Restart(stage.Right[1]) : stage.Right[1];

        stage.Meet();

        loaded.Administration.Rival.ShouldNotBeNull();
        ReplicaCluster.Get(stage.Left[0], "k").ShouldBe("left");
    }

    [Fact]
    public void A_boundary_of_the_other_history_drops_no_write()
    {
        using var stage = new ForkStage();
        stage.Meet();
        stage.Left.ShouldAllBe(static r => r.Status.Counters.Truncated == 0);

        stage.Keep(stage.Left[0]);

        stage.ShouldSettleOn("left");
        stage.Cluster.Replicas.ShouldAllBe(static r => ReplicaCluster.Get(r, "plain") == "left");
    }

    [Fact]
    public void No_registry_is_merged_before_the_terms_of_its_sender_have_come()
    {
        using var stage = new ForkStage();
        var registry = stage.Left[0].Status.Registry.Hash;

        stage.Meet(static (_, _, message) => message is TermHistory or ForkNotice);

        stage.Left[0].Status.Registry.Hash.ShouldBe(registry);
        ReplicaCluster.Get(stage.Left[0], "k").ShouldBe("left");
    }

    [Fact]
    public void A_loading_replica_carries_no_registry_across_a_fork()
    {
        using var stage = new ForkStage();
        var isApart = stage.Cluster.Loses;
        stage.Cluster.Loses = (from, to, message) => message is TransferChunk || isApart(from, to, message);
        stage.Connect([.. stage.Right, stage.Cluster.StartUnseen("n6")]);
        stage.Cluster.Run(1_000);

        stage.Meet(static (_, _, message) => message is TransferChunk);

        stage.Left[0].Status.Registry.Find(stage.Right[1].Status.ReplicaId).ShouldBeNull();
        stage.Right[0].Status.Registry.Find(stage.Left[1].Status.ReplicaId).ShouldBeNull();
        stage.Keep(stage.Left[0]);
        stage.Cluster.Run(1_000);
        stage.Meet();
        stage.ShouldSettleOn("left");
    }

    [Theory]
    [InlineData("left")]
    [InlineData("right")]
    public void Either_of_two_sides_that_have_voted_to_forget_each_other_can_be_kept(string side)
    {
        using var stage = new ForkStage(forgetAfterMs: 10_000);
        var (kept, other) = side == "left" ? (stage.Left, stage.Right) : (stage.Right, stage.Left);
        stage.Meet();
        kept[0].Administration.Rival.ShouldNotBeNull();

        stage.Keep(kept[0]);

        stage.ShouldSettleOn(side);
        other.ShouldAllBe(r => stage.Cluster.SetAside(r).Count == 1);
        stage.Restart(other[0], [other[1], .. kept]);
        stage.ShouldSettleOn(side);
        kept.ShouldAllBe(static r => r.Status.Counters.Rebuilds == 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_kept_side_stays_although_an_operator_has_forgotten_it_at_the_other(bool isOneLate)
    {
        using var stage = new ForkStage();
        stage.Meet();
        var late = stage.Right[1].Incarnation;
        stage.Cluster.Loses = (_, to, message) => isOneLate && to == late && message is ForkNotice;

        stage.Keep(stage.Left[0]);
        Forget(stage, stage.Right[0], "n1");
        stage.Cluster.Run(5_000);
        stage.Meet();

        stage.ShouldSettleOn("left");
        stage.Left.ShouldAllBe(static r => r.Status.Counters.Rebuilds == 0);
    }

    [Fact]
    public void Sides_that_operators_have_forgotten_at_each_other_ask_again()
    {
        using var stage = new ForkStage();
        stage.Cluster.Kill(stage.Right[1]);
        Forget(stage, stage.Left[0], "n3");
        Forget(stage, stage.Right[0], "n1");

        stage.Meet();

        stage.Cluster.Replicas.ShouldAllBe(static r => r.Administration.Rival != null);
        stage.Keep(stage.Left[0]);
        stage.ShouldSettleOn("left");
    }

    [Fact]
    public void One_side_stays_if_both_are_kept_at_once()
    {
        using var stage = new ForkStage();
        stage.Meet();

        stage.Keep(stage.Left[0]);
        stage.Keep(stage.Right[0]);
        stage.Cluster.Run(15_000);

        var side = ReplicaCluster.Get(stage.Left[0], "k").ShouldNotBeNull();
        stage.ShouldSettleOn(side);
        (side == "left" ? stage.Right : stage.Left).ShouldAllBe(r => stage.Cluster.SetAside(r)[0].ContainsKey("k"));
    }

    [Fact]
    public void A_sync_session_ends_when_its_donor_turns_out_to_have_diverged()
    {
        using var stage = ConsensusStage.WithTerm(nodes: 2);
        ReplicaCluster.Plant(stage.N1, "theirs", "v", above: 1);
        stage.Cluster.Turn(stage.N2, static r => r.Administration.Repair());
        stage.N2.Status.CurrentSyncSession.ShouldNotBeNull();

        stage.Cluster.Turn(stage.N2, r => r.Receive(new ForkNotice(stage.N1.Status.ReplicaId, r.Status.ReplicaId, 1)));
        stage.Cluster.DeliverAll();

        ReplicaCluster.Get(stage.N2, "theirs").ShouldBeNull();
    }

    [Fact]
    public void A_position_of_the_other_history_leaves_no_gap()
    {
        using var stage = new ForkStage();
        stage.Meet();
        var position = stage.Right[0].Leadership.Causality.Position();
        stage.Cluster.Turn(stage.Left[0], r => r.Leadership.Causality.Fetch(position));

        stage.Keep(stage.Left[0]);

        stage.ShouldSettleOn("left");
        stage.Left[0].Status.OriginsWithGaps.ShouldBe(0);
    }

    private static void Forget(ForkStage stage, Replica at, string name) => stage.Cluster.Turn(at, r =>
    {
        r.MemberUnreachable(stage.Cluster.Replicas.Single(other => other.Administration.Settings.Name == name).Member);
        r.Administration.Forget(name).ShouldBeNull();
    });
}
