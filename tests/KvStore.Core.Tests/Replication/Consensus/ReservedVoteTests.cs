using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Tests.Replication.Forgetting;
using static KvStore.Core.Tests.Replication.Forgetting.AbsenceStage;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>Forgetting a voter never leaves fewer working majorities than waiting for it.</summary>
[Trait("Category", "Gate")]
public sealed class ReservedVoteTests
{
    [Theory]
    [InlineData(3, new[] { 2 }, new[] { 1 })]
    [InlineData(3, new[] { 2 }, new[] { 0 })]
    [InlineData(3, new[] { 0 }, new[] { 1 })]
    [InlineData(5, new[] { 3, 4 }, new[] { 0, 1 })]
    public void Forgotten_voters_that_return_complete_a_majority(int size, int[] away, int[] dead)
    {
        using var stage = new AbsenceStage(size);
        var client = new QuorumClient(stage.Cluster);
        client.Set(stage.Nodes[0], "k", "a").ShouldBe("OK");
        stage.Outvote(away);
        client.Append(stage.Nodes[dead[0]], "k", "b").ShouldBe("ab");
        stage.Write(away[0], "own", "v");
        foreach (var node in dead)
            stage.Cluster.Kill(stage.Nodes[node]);

        stage.Cut();
        stage.Cluster.Run(3_000);

        stage.Cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
        client.Append(stage.Nodes[away[0]], "k", "c").ShouldBe("abc");
        client.Get(stage.Nodes[away[0]], "own").ShouldBe("v");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_crash_during_the_return_keeps_the_vote(bool takesSnapshot)
    {
        using var stage = new AbsenceStage();
        var (cluster, returning) = (stage.Cluster, stage.Nodes[2]);
        stage.Outvote(2);
        cluster.Kill(stage.Nodes[1]);
        stage.Cut();
        stage.StepUntil(() => !returning.Ready);
        for (var isDue = takesSnapshot; isDue; isDue = cluster.IsSnapshotting(returning))
            cluster.StepSnapshot(returning);

        cluster.Kill(returning);
        var back = cluster.Join(cluster.StartAgain(returning.Incarnation));
        stage.Heal();

        new QuorumClient(cluster).Set(back, "k", "v").ShouldBe("OK");
    }

    [Fact]
    public void A_voter_does_not_vote_again_without_an_entry_that_it_had_acknowledged()
    {
        using var stage = new AbsenceStage();
        var (cluster, client, stale) = (stage.Cluster, new QuorumClient(stage.Cluster), stage.Nodes[1]);
        stage.Cut(1);
        client.Set(stage.Nodes[0], "k", "committed").ShouldBe("OK");
        cluster.Run(1_000);
        cluster.Kill(stage.Nodes[0]);

        // Safety must not depend on how the decision was made, so the stale node makes one alone.
        var entry = stale.Status.Registry.Find(stage.Nodes[2].Status.ReplicaId)!;
        var registry = stale.Status.Registry.With(
            entry with { Forgotten = true, KeepsVote = true, Cutoff = new(1, entry.Incarnation) });
        cluster.Turn(stale, r => r.Persistence.Restore(new RegistryItem(registry.Bytes)));
        stage.Heal();

        stage.Nodes[2].Status.Counters.Rebuilds.ShouldBe(1);
        client.Get(stale, "k").ShouldStartWith("NOQUORUM");
        cluster.Join(cluster.StartAgain(stage.Nodes[0].Incarnation));
        stage.Heal();
        client.Get(stale, "k").ShouldBe("committed");
        stage.Nodes[2].Quorum.IsVoting.ShouldBeTrue();
    }

    [Fact]
    public void A_vote_is_taken_back_only_once_the_loaded_data_is_on_disk()
    {
        using var stage = new AbsenceStage();
        var returning = stage.Nodes[2];
        stage.Outvote(2);
        stage.Cut();
        stage.StepUntil(() => !returning.Ready);
        stage.StepUntil(() => returning.Ready);
        stage.Cluster.Stalled = returning;

        stage.Cluster.Run(5_000);
        (returning.Ready, Voters(returning)).ShouldBe((true, 2));

        stage.Cluster.Stalled = null;
        stage.Cluster.Run(3_000);
        returning.Quorum.IsVoting.ShouldBeTrue();
    }

    // The first node is the oldest, so when it is away it returns as a rival for the role of leader.
    [Theory]
    [InlineData(2, 0)]
    [InlineData(2, 1)]
    [InlineData(0, 1)]
    [InlineData(0, 2)]
    public void A_voter_may_die_after_any_message_of_a_vote_to_forget(int away, int dying)
    {
        for (var (messages, isDecided) = (0, false); !isDecided; messages++)
        {
            using var stage = new AbsenceStage(with: static s => s with { ForgetAfterMs = 4_000 });
            var (cluster, client) = (stage.Cluster, new QuorumClient(stage.Cluster));
            client.Set(stage.Nodes[0], "k", "a").ShouldBe("OK");
            stage.Cut(away);
            stage.StepUntil(() => cluster.UnderWay.Exists(static sent => sent.Message is ForgetVote));
            var left = messages;
            stage.StepUntil(() => left-- == 0);
            isDecided = stage.Nodes.Count(static r => Voters(r) == 2) == 2;

            stage.Cut(dying);
            cluster.UnderWay.Clear();
            cluster.Run(12_000);
            client.Append(stage.Nodes[away], "k", "b").ShouldBe("ab", $"after {messages} messages");
            Reserved(stage.Nodes[away]).ShouldBe([stage.Nodes[dying].Administration.Settings.Name]);

            var rebuilds = stage.Nodes[away].Status.Counters.Rebuilds;
            stage.Cut();
            cluster.Run(5_000);
            stage.Nodes[away].Status.Counters.Rebuilds.ShouldBe(rebuilds, $"after {messages} messages");
            stage.Nodes.ShouldAllBe(static r => r.Quorum.IsVoting && Voters(r) == 3);
        }
    }

    [Fact]
    public void Disks_may_be_replaced_as_soon_as_the_last_replacement_awaits_no_vote()
    {
        using var stage = new AbsenceStage();
        var client = new QuorumClient(stage.Cluster);
        client.Set(stage.Nodes[0], "k", "v").ShouldBe("OK");

        foreach (var node in stage.Nodes)
        {
            stage.Cluster.Kill(node);
            var next = stage.Cluster.Start(node.Administration.Settings.Name);
            stage.StepUntil(() => next.Ready && !next.Quorum.AwaitsVote);
        }

        client.Get(stage.Cluster.Replicas[0], "k").ShouldBe("v");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_disk_of_five_is_replaced_while_another_voter_is_down(bool isForgottenByOperator)
    {
        using var stage = new AbsenceStage(replicas: 5);
        stage.Cluster.Kill(stage.Nodes[4]);
        stage.Cluster.Kill(stage.Nodes[3]);
        if (isForgottenByOperator)
            stage.Cluster.Turn(stage.Nodes[0], static r => r.Administration.Forget("n4").ShouldBeNull());

        var next = stage.Cluster.Start(stage.Nodes[3].Administration.Settings.Name);
        stage.Cluster.Run(8_000);
        stage.Cluster.Kill(stage.Nodes[0]);

        new QuorumClient(stage.Cluster).Set(next, "k", "v").ShouldBe("OK");
    }

    [Theory]
    [InlineData("n3")]
    [InlineData("n2")]
    public void An_operator_who_forgets_a_voter_releases_the_reserved_vote(string name)
    {
        using var stage = new AbsenceStage();
        stage.Outvote(2);
        stage.Cluster.Kill(stage.Nodes[1]);
        Reserved(stage.Nodes[0]).ShouldBe(["n3"]);

        stage.Cluster.Turn(stage.Nodes[0], r => r.Administration.Forget(name).ShouldBeNull());

        Reserved(stage.Nodes[0]).ShouldBeEmpty();
    }

    [Fact]
    public void A_node_on_a_new_disk_leaves_another_nodes_reserved_vote_alone()
    {
        using var stage = new AbsenceStage(replicas: 5);
        stage.Outvote(3);
        stage.Cluster.Kill(stage.Nodes[4]);

        var next = stage.Cluster.Start("n5");
        stage.Cluster.Run(8_000);

        next.Quorum.IsVoting.ShouldBeTrue();
        Reserved(next).ShouldBe(["n4"]);
    }

    [Fact]
    public void A_minority_does_not_give_away_a_vote_whose_owner_may_have_returned_elsewhere()
    {
        using var stage = new AbsenceStage();
        var client = new QuorumClient(stage.Cluster);
        stage.Outvote(2);
        stage.Cut(0);
        stage.Cluster.Run(5_000);
        client.Set(stage.Nodes[2], "k", "committed").ShouldBe("OK");

        stage.Cluster.Kill(stage.Nodes[1]);
        stage.Cut(2);
        stage.Cluster.Start("n2");
        stage.Cluster.Run(10_000);

        client.Get(stage.Nodes[0], "k").ShouldStartWith("NOQUORUM");
        stage.Heal();
        client.Get(stage.Nodes[0], "k").ShouldBe("committed");
    }

    [Fact]
    public void A_damaged_voter_of_five_votes_again_while_another_is_away()
    {
        using var stage = new AbsenceStage(replicas: 5);
        stage.Outvote(4);

        stage.Cluster.Turn(stage.Nodes[1], static r => r.Persistence.ForgetVote());
        stage.Cluster.Run(3_000);

        stage.Nodes[1].Quorum.IsVoting.ShouldBeTrue();
    }

    [Theory]
    [InlineData(4, 0)]
    [InlineData(5, 1)]
    public void Without_one_forgotten_voter_the_rest_survive_another_death(int size, int reserved)
    {
        using var stage = new AbsenceStage(size);
        stage.Outvote(size - 1);
        stage.Cluster.Run(3_000);
        Reserved(stage.Nodes[0]).Count().ShouldBe(reserved);

        stage.Cluster.Kill(stage.Nodes[1]);
        new QuorumClient(stage.Cluster).Set(stage.Nodes[0], "k", "v").ShouldBe("OK");
        stage.Heal();
        stage.Nodes[^1].Ready.ShouldBeTrue();
    }

    [Fact]
    public void A_fourth_voter_whose_vote_was_dropped_gets_another_when_it_returns()
    {
        using var stage = new AbsenceStage(replicas: 4);
        stage.Outvote(3);
        stage.Cluster.Run(3_000);

        stage.Heal();

        stage.Nodes.ShouldAllBe(static node => node.Quorum.IsVoting && Voters(node) == 4);
    }

    [Fact]
    public void A_dropped_vote_resumes_if_another_voter_died_before_the_change_was_installed()
    {
        using var stage = new AbsenceStage(replicas: 4);
        stage.Cut(3);
        stage.StepUntil(() => Reserved(stage.Nodes[0]).Any());
        stage.StepUntil(() => !Reserved(stage.Nodes[0]).Any());
        stage.Cluster.Kill(stage.Nodes[2]);
        stage.Cluster.Run(5_000);
        stage.Nodes[0].Quorum.PendingVoters.ShouldNotBeNull();

        stage.Heal();

        new QuorumClient(stage.Cluster).Set(stage.Nodes[0], "k", "v").ShouldBe("OK");
    }

    [Fact]
    public void Level_all_does_not_wait_for_a_forgotten_voter()
    {
        using var stage = new AbsenceStage();
        stage.Outvote(2);

        new QuorumClient(stage.Cluster, Core.Replication.Consistency.ConsistencyLevel.All)
            .Set(stage.Nodes[0], "k", "v").ShouldBe("OK");
    }

    [Fact]
    public void A_registry_with_a_reserved_vote_has_version_6()
    {
        const string stored = "06" + "0100000000000000" + "0200000000000000" + "0100"
            + "0300000000000000" + "0400000000000000" + "0500000000000000" + "0000000000000000" + "0f" + "0100" + "016e"
            + "0600000000000000" + "0400000000000000" + "0700000000000000";

        var registry = ReplicaRegistry.Decode(Convert.FromHexString(stored));

        registry.ReservedVotes.ShouldHaveSingleItem().VoterId.Value.ShouldBe(7UL);
        Convert.ToHexStringLower(registry.Bytes.Span).ShouldBe(stored);
    }

    [Fact]
    public void The_stored_state_of_a_suspended_voter_is_read() =>
        LogItemCodec.ReadAll(Convert.FromHexString("1a" + "0300000000000000" + "00000000" + "01" + "00"))
            .ShouldBe([new AcknowledgedItem(new(3), VersionVector.Empty, NeedsValues: true, Tail: null)]);

    private static IEnumerable<string> Reserved(Replica replica) =>
        replica.Status.Registry.ReservedVotes.Select(static e => e.Name);
}
