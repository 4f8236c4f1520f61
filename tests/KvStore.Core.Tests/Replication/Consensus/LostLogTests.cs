using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>n1 and n2 commit without n3. Then n2 loses that, and starts beside n3 while n1 is down.</summary>
public sealed class LostLogTests
{
    private const int LostWrites = 5;

    private static readonly ReplicaSettings Settings = new() { LeastVoters = 3 };

    [Fact]
    public void A_voter_that_kept_only_its_identity_does_not_count_until_it_has_synced_with_all()
    {
        using var stage = AfterLoss(Settings, keepsCopy: false);
        stage.Client.Get(stage.N3, "k").ShouldStartWith("NOQUORUM");
        stage.Restart(2);
        stage.Cluster.Run(5_000);
        stage.Client.Get(stage.N3, "k").ShouldStartWith("NOQUORUM");

        Start(stage, 1);

        stage.Client.Get(stage.N3, "k").ShouldBe("old");
        stage.N2.Quorum.IsVoting.ShouldBeTrue();
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Administration.Forks.Count == 0);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(LostWrites)]
    [InlineData(4 * LostWrites)]
    public void Commits_that_were_decided_again_stay_until_an_operator_chooses(int writes)
    {
        using var stage = AfterFork(Settings, writes);

        Start(stage, 1);

        ShouldAskAndSetAside(stage);
        stage.Cluster.NowMs += 3_600_000;
        stage.Cluster.Run(1_000);
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Administration.Forks.Count == 0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_fork_is_found_after_the_majority_has_restarted(bool fromSnapshot)
    {
        using var stage = AfterFork(Settings, 4 * LostWrites);
        stage.Restart(2, fromSnapshot);
        stage.Restart(3, fromSnapshot);

        Start(stage, 1);

        ShouldAskAndSetAside(stage);
    }

    [Fact]
    public void A_replica_that_the_voters_forgot_keeps_its_lost_commits_too()
    {
        using var stage = AfterFork(Settings with { ForgetAfterMs = 30_000 }, 4 * LostWrites);
        stage.Cluster.Run(40_000);
        stage.N2.Status.Counters.ForgottenByVote.ShouldBe(1);
        stage.Cluster.Loses = static (_, _, message) => message is ForkNotice;

        Start(stage, 1);
        stage.Heal(10_000);

        ShouldAskAndSetAside(stage);
    }

    [Fact]
    public void Being_forgotten_while_it_asks_costs_a_replica_no_commit()
    {
        using var stage = AfterFork(Settings with { ForgetAfterMs = 30_000 }, 4 * LostWrites);
        Start(stage, 1);

        stage.Cluster.Run(40_000);
        // Any later change of the registry is broadcast like this.
        var update = new RegistryUpdate(stage.N2.Incarnation, stage.N2.Status.Registry);
        stage.Cluster.Turn(stage.N1, r => r.Receive(update));

        stage.N2.Status.Counters.ForgottenByVote.ShouldBe(1);
        ShouldAskAndSetAside(stage);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(30_000)]
    public void An_operator_can_keep_the_commits_of_the_single_intact_voter(int forgetAfterMs)
    {
        using var stage = AfterFork(Settings with { ForgetAfterMs = forgetAfterMs }, writes: 1);
        stage.Cluster.Run(forgetAfterMs * 4 / 3);
        stage.N2.Status.Counters.ForgottenByVote.ShouldBe(Math.Sign(forgetAfterMs));
        Start(stage, 1);

        stage.Cluster.Turn(stage.N1, static r => r.Administration.KeepGeneration().ShouldBeNull());
        stage.Cluster.Run(15_000);

        stage.Client.Get(stage.N3, "k").ShouldBe("old");
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting && r.Data.Count == LostWrites + 1);
        stage.Cluster.SetAside(stage.N3).ShouldHaveSingleItem().Keys.ShouldBe(["k"]);
    }

    [Fact]
    public void The_later_history_takes_nothing_of_the_earlier_while_notices_are_lost()
    {
        using var stage = AfterFork(Settings, writes: 1);
        stage.Cluster.Loses = static (_, _, message) => message is ForkNotice;

        Start(stage, 1);

        stage.Client.Get(stage.N2, $"lost{LostWrites}").ShouldBe("(nil)");
        stage.Heal(10_000);
        ShouldAskAndSetAside(stage);
    }

    [Fact]
    public void The_notices_of_one_node_discard_nothing()
    {
        using var stage = ConsensusStage.WithTerm(settings: Settings);
        var notice = new ForkNotice(stage.N1.Status.ReplicaId, stage.N2.Status.ReplicaId, 1);

        stage.Cluster.Turn(stage.N2, r => r.Receive(notice));
        stage.Cluster.Turn(stage.N2, r => r.Receive(notice));

        (stage.N2.Status.Counters.Rebuilds, stage.N2.Administration.Forks.Count).ShouldBe((0, 1));
    }

    private static void ShouldAskAndSetAside(ConsensusStage stage)
    {
        stage.N1.Administration.Forks.ShouldHaveSingleItem().Node.ShouldBe("n1");
        stage.N2.Administration.Forks.Concat(stage.N3.Administration.Forks).ShouldNotBeEmpty();
        (stage.N1.Status.Counters.Rebuilds, stage.N1.Data.Count).ShouldBe((0, LostWrites + 1));
        stage.N1.Administration.Rival.ShouldNotBeNull().IsPreferred.ShouldBeTrue();
        stage.Client.Get(stage.N3, "k").ShouldBe("new");

        stage.Cluster.Turn(stage.N2, static r => r.Administration.KeepGeneration().ShouldBeNull());
        stage.Cluster.Run(10_000);

        stage.Cluster.SetAside(stage.N1).ShouldHaveSingleItem().Count.ShouldBe(LostWrites + 1);
        stage.Values().ShouldAllBe(static value => value == "new");
        stage.Cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting && r.Data.Count == 1);
    }

    private static ConsensusStage AfterFork(ReplicaSettings settings, int writes)
    {
        var stage = AfterLoss(settings, keepsCopy: true);
        for (var i = 0; i < writes; i++)
            stage.Client.Set(stage.N3, "k", "new").ShouldBe("OK");
        stage.Cluster.Run(1_000);
        return stage;
    }

    private static ConsensusStage AfterLoss(ReplicaSettings settings, bool keepsCopy)
    {
        var stage = ConsensusStage.WithTerm(settings: settings);
        var copy = stage.Cluster.Written(stage.N2).ToList();
        stage.Cluster.Kill(stage.N3);
        stage.Client.Set(stage.N1, "k", "old").ShouldBe("OK");
        for (var i = 1; i <= LostWrites; i++)
            stage.Client.Set(stage.N1, $"lost{i}", "v").ShouldBe("OK");
        stage.Cluster.Kill(stage.N1);
        stage.Cluster.Kill(stage.N2);
        stage.Cluster.RestoreCopy(stage.N2.Incarnation, keepsCopy ? copy : []);
        stage.StartAgain(3);
        Start(stage, 2);
        return stage;
    }

    private static void Start(ConsensusStage stage, int number)
    {
        stage.StartAgain(number);
        stage.Cluster.Run(10_000);
    }
}
