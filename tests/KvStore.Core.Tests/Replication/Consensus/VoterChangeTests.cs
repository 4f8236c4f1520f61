using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>A change of voters finishes with majorities of the old and the new voters, and not with fewer.</summary>
public sealed class VoterChangeTests
{
    private static readonly ReplicaSettings ThreeVoters = new() { Durable = true, LeastVoters = 3 };

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void The_quorum_survives_a_death_just_after_a_node_has_joined(int victim)
    {
        using var cluster = Formed(3);
        var (dead, writer) = (cluster.Replicas[victim], cluster.Replicas[(victim + 1) % 3]);
        var client = new QuorumClient(cluster);
        client.Set(writer, "k", "1").ShouldBe("OK");
        JoinUntilItTakesTheVote(cluster);
        // The cluster has not noticed, so the others still try to sync with it.
        cluster.Crash(dead);

        foreach (var survivor in cluster.Replicas)
            client.Get(survivor, "k").ShouldBe("1");
        client.Append(cluster.Replicas[^1], "k", "2").ShouldBe("12");
        cluster.Run(3_000);
        writer.Quorum.PendingVoters.ShouldBeNull();
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(0, 3)]
    [InlineData(1, 3)]
    [InlineData(2, 3)]
    public void A_new_cluster_that_is_partitioned_has_a_quorum_on_its_majority_side(int cutOff, int voters)
    {
        using var cluster = new ReplicaCluster(3, ThreeVoters with { LeastVoters = voters });
        RunUntil(cluster, () => cluster.Replicas.All(static r => r.Ready));
        cluster.Run(1_000);
        var (alone, other) = (cluster.Replicas[cutOff], cluster.Replicas[(cutOff + 1) % 3]);
        cluster.Split(alone);
        cluster.Run(2_000);

        new QuorumClient(cluster).Set(other, "k", "1").ShouldBe("OK");
        new QuorumClient(cluster).Set(alone, "k", "2").ShouldStartWith("NOQUORUM 2 of 3");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(3)]
    public void A_replacement_finishes_without_any_one_node_and_keeps_what_was_acknowledged(int victim)
    {
        using var cluster = Formed(4);
        var (first, second, third) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        Change(cluster, first, null, "n4");
        cluster.Run(5_000);
        var client = new QuorumClient(cluster);
        cluster.Split(first, second);
        client.Set(first, "k", "1").ShouldBe("OK");

        cluster.Crash(cluster.Replicas[victim]);
        cluster.Loses = static (_, _, _) => false;
        Change(cluster, third, "n4", "n1");
        client.Get(third, "k").ShouldBe("1");
    }

    [Fact]
    public void A_voter_that_lacks_writes_does_not_complete_a_change()
    {
        using var cluster = Formed(4);
        var (first, behind) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.Loses = (_, to, message) =>
            to == behind.Incarnation && message is not (ReplicaStatus or RegistryUpdate or Promise or ReachReport);
        new QuorumClient(cluster).Set(first, "k", "1").ShouldBe("OK");

        Change(cluster, first, null, "n4");
        cluster.Run(5_000);

        first.Quorum.IsVoting.ShouldBeTrue();
        behind.Quorum.Electorate.Epoch.ShouldBe(first.Quorum.Electorate.Epoch);
        behind.Quorum.IsVoting.ShouldBeFalse();
    }

    [Fact]
    public void Two_halves_that_change_the_voters_differently_do_not_both_get_a_quorum()
    {
        using var cluster = Formed(4);
        var (first, third) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.Split(first, cluster.Replicas[1]);
        Change(cluster, first, null, "n3");
        Change(cluster, third, null, "n1");

        const string pending = "the voters are changing, and n1, n2 must sync with a majority of the old and new "
            + "voters before voting (not reachable: n3, n4)";
        new QuorumClient(cluster).Set(first, "k", "1").ShouldBe($"NOQUORUM 2 of 3 voters, got: none; {pending}");
        new QuorumClient(cluster).Set(third, "k", "2").ShouldStartWith("NOQUORUM");
        first.Quorum.PendingVoters.ShouldBe(pending);
    }

    [Fact]
    public void A_voter_that_missed_a_change_needs_more_than_a_majority_of_the_voters_it_knew()
    {
        using var cluster = Formed(3);
        var (first, behind) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.Loses = (_, to, message) => VoterChanges.Need(message) && to == behind.Incarnation;
        cluster.Start("n4");
        cluster.Start("n5");
        cluster.Run(30_000);
        cluster.Replicas.Count(static r => r.Quorum.IsVoting).ShouldBe(4);

        // n2, n4 and n5 are a majority of the five, and may acknowledge writes that n1 and n3 never see.
        cluster.Split(first, behind);
        Change(cluster, first, null, "n5");
        cluster.Run(30_000);
        (first.Quorum.IsVoting, behind.Quorum.IsVoting).ShouldBe((false, false));
    }

    [Fact]
    public void A_voter_that_lost_data_neither_votes_nor_counts_until_it_has_synced_with_all()
    {
        using var cluster = Formed(3);
        var (first, damaged, third) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        cluster.Split(third);
        cluster.Turn(damaged, static r => r.Persistence.ForgetVote());
        damaged = Restart(cluster, damaged);
        cluster.Loses = (from, to, message) =>
            (from == third.Incarnation || to == third.Incarnation) && VoterChanges.Need(message);
        cluster.Run(30_000);
        damaged.Quorum.IsVoting.ShouldBeFalse();
        first.Quorum.PendingVoters
            .ShouldBe("n2 lost data and must sync with a majority of intact voters before voting");

        Change(cluster, first, null, "n3");
        cluster.Run(30_000);
        first.Quorum.IsVoting.ShouldBeFalse();
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        (first.Quorum.IsVoting, damaged.Quorum.IsVoting).ShouldBe((true, true));
    }

    [Fact]
    public void A_change_finishes_without_a_dead_voter_after_the_others_have_restarted_from_snapshots()
    {
        using var cluster = Formed(3);
        var (first, second, third) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var fourth = JoinUntilItTakesTheVote(cluster);
        cluster.Loses = static (_, _, message) => VoterChanges.Need(message);
        cluster.Kill(third);
        cluster.Run(1_000);
        first.Quorum.IsVoting.ShouldBeFalse();
        Restart(cluster, first);
        Restart(cluster, second);

        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        new QuorumClient(cluster).Set(fourth, "k", "1").ShouldBe("OK");
    }

    [Fact]
    public void A_change_of_voters_ends_the_term_and_the_next_one_decides_its_entry()
    {
        using var stage = ConsensusStage.WithTerm(4);
        var term = stage.N1.Quorum.Sequencer.Term;
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        var round = stage.Propose(stage.N1, "v");
        stage.ChangeVoters(stage.N1, null, "n4");
        round.State.ShouldBe(RoundState.InDoubt);

        stage.Heal();
        stage.N1.Quorum.Sequencer.Term.ShouldBeGreaterThan(term);
        stage.Values().ShouldBe(["v", "v", "v", "v"]);
    }

    [Fact]
    public void New_voters_commit_an_acknowledged_entry_that_only_removed_and_dead_voters_had_stored()
    {
        using var stage = WithSpare();
        stage.Client.Get(stage.N1, "k").ShouldBe("(nil)");
        stage.Isolate(stage.N3, static (_, message) => message is Mutations);
        stage.Propose(stage.N1, "v").State.ShouldBe(RoundState.Committed);
        stage.Cluster.Crash(stage.N1);

        // No term begins while n2 lives.
        stage.Cluster.Loses = static (_, _, message) => message is Prepare { Term.Clock: > 0 };
        stage.ChangeVoters(stage.N3, "n4", "n2", runMs: 10_000);
        stage.Cluster.Kill(stage.N2);
        stage.Heal();
        stage.Client.Get(stage.N3, "k").ShouldBe("v");
    }

    [Fact]
    public void The_terms_of_new_voters_are_above_one_that_only_removed_and_dead_voters_had_promised()
    {
        using var stage = WithSpare();
        stage.Isolate(stage.N3, static (_, message) => message is Accept);
        // It takes that for a pause, and asks for a new term.
        stage.Cluster.AheadMs[stage.N1] = 50_000;
        var old = Enumerable.Range(0, 10).SelectMany(_ => stage.CollectPromises()).First().Term;

        // No term begins while n2 lives. An entry of that term would tell n3 of it.
        stage.Cluster.Loses = static (_, _, message) => message is Prepare { Term.Clock: > 0 } or Accept;
        stage.Cluster.Run(500);
        stage.Cluster.Crash(stage.N1);
        stage.ChangeVoters(stage.N3, "n4", "n2", runMs: 10_000);
        stage.Cluster.Kill(stage.N2);
        stage.Heal();
        stage.Client.Set(stage.N3, "k", "v").ShouldBe("OK");
        stage.N3.Quorum.Sequencer.Term.ShouldBeGreaterThan(old);
    }

    /// <summary>Four nodes, of which n4 has never voted.</summary>
    private static ConsensusStage WithSpare()
    {
        var stage = new ConsensusStage(4, ThreeVoters with { TakesVote = false }, hasMajority: false);
        stage.ChangeVoters(stage.N1, "n2", null);
        stage.ChangeVoters(stage.N1, "n3", null);
        return stage;
    }

    private static ReplicaCluster Formed(int nodes)
    {
        var cluster = new ReplicaCluster(nodes, ThreeVoters);
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
        return cluster;
    }

    /// <summary>Starts n4, and stops at the message after which it has taken the vote.</summary>
    private static Replica JoinUntilItTakesTheVote(ReplicaCluster cluster)
    {
        var fourth = cluster.Start("n4");
        RunUntil(cluster, () => fourth.Status.Registry.Find(fourth.Status.ReplicaId) is { Votes: true });
        return fourth;
    }

    private static void RunUntil(ReplicaCluster cluster, Func<bool> condition)
    {
        for (var steps = 0; !condition(); steps++)
        {
            steps.ShouldBeLessThan(100_000);
            if (cluster.UnderWay.Count > 0)
                cluster.Deliver(0);
            else
                cluster.Tick();
        }
    }

    private static void Change(ReplicaCluster cluster, Replica at, string? added, string? removed) =>
        cluster.Turn(at, r => r.Administration.ChangeVoters(added, removed).ShouldBeNull());

    /// <summary>Replaces the log by a snapshot, and starts the process again from that, without a power cut.</summary>
    private static Replica Restart(ReplicaCluster cluster, Replica replica)
    {
        do
            cluster.StepSnapshot(replica);
        while (cluster.IsSnapshotting(replica));
        cluster.Kill(replica);
        var restarted = cluster.StartAgain(replica.Incarnation);
        restarted.Persistence.Boot = replica.Persistence.Boot;
        cluster.Join(restarted);
        cluster.Run(2_000);
        return restarted;
    }
}
