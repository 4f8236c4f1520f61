using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Versioning;
using static KvStore.Core.Tests.Replication.Consensus.ConsensusStage;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>When a leader commits, and what its successor does before it serves.</summary>
public sealed class ProposerTests
{
    [Theory]
    [InlineData(3, 2)]
    [InlineData(4, 3)]
    [InlineData(5, 3)]
    public void An_entry_is_in_no_keyspace_until_a_majority_has_stored_it(int voters, int majority)
    {
        using var stage = WithTerm(voters);
        var reached = majority - 1;
        stage.Cluster.Loses = (_, to, message) =>
            message is Accept && stage.Cluster.Replicas.Skip(reached).Any(r => r.Incarnation == to);
        var round = stage.Propose(stage.N1, "v");
        stage.Cluster.Run(1_000);
        round.State.ShouldBe(RoundState.Open);
        stage.Values().ShouldAllBe(static value => value == null);

        reached = majority;
        stage.Cluster.Run(200);
        round.State.ShouldBe(RoundState.Committed);
        stage.Values().ShouldAllBe(static value => value == "v");
    }

    [Fact]
    public void A_write_is_everywhere_only_once_every_voter_has_applied_it()
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = (_, to, message) => Replicates(message) && to == stage.N3.Incarnation;
        var round = stage.Propose(stage.N1, "v");
        stage.N3.Quorum.Sequencer.HasTail.ShouldBeTrue();
        stage.N1.Quorum.Sequencer.IsEverywhere(round).ShouldBeFalse();
        stage.Read(stage.N1);
        stage.N1.Quorum.Sequencer.IsEverywhere(round).ShouldBeFalse();

        stage.Heal();
        stage.N1.Quorum.Sequencer.IsEverywhere(round).ShouldBeTrue();
        stage.N1.Quorum.Sequencer.IsEverywhere(stage.Read(stage.N1)).ShouldBeTrue();
    }

    [Fact]
    public void A_new_leader_commits_the_acknowledged_entry_that_only_another_voter_stores()
    {
        using var stage = WithTerm();
        stage.Isolate(stage.N2, static (_, message) => Replicates(message));
        stage.Propose(stage.N1, "v").State.ShouldBe(RoundState.Committed);
        stage.Cluster.Kill(stage.N1);
        stage.Heal(runMs: 0);

        stage.Client.Append(stage.N2, "k", "!").ShouldBe("v!");
    }

    [Theory]
    [InlineData(ProtocolVersion.Oldest)]
    [InlineData(ProtocolVersion.Newest)]
    public void A_tail_that_a_lost_leader_has_left_is_decided_without_a_request(byte protocol)
    {
        using var stage = WithTerm(settings: new() { NewestProtocol = protocol });
        stage.Isolate(stage.N2, static (_, message) => Replicates(message));
        stage.Propose(stage.N1, "v");
        stage.Cluster.Kill(stage.N1);
        stage.Heal();

        stage.Values().ShouldBe(["v", "v"]);
        stage.Cluster.Replicas.ShouldAllBe(static r => !r.Quorum.Sequencer.HasTail);
    }

    [Fact]
    public void Of_two_tails_with_one_number_that_of_the_higher_term_is_committed()
    {
        using var stage = WithTerm();
        stage.Isolate(stage.N1, static (_, message) => Replicates(message));
        stage.Propose(stage.N1, "lost");
        stage.Cluster.Run(3_000);
        // n2 has committed the record of its term, which is still a tail on n3.
        stage.Client.IsPrepared(stage.N2).ShouldBeTrue();
        stage.N3.Quorum.Sequencer.HasTail.ShouldBeTrue();
        stage.Cluster.Kill(stage.N2);
        stage.Heal();

        stage.Client.Get(stage.N3, "k").ShouldBe("(nil)");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_that_a_later_leader_has_not_found_is_never_committed(bool recoversAnother)
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = (_, _, message) => recoversAnother && Replicates(message);
        stage.Client.Set(stage.N1, "other", "v").ShouldBe("OK");
        stage.Isolate(stage.N1);
        stage.Propose(stage.N1, "lost");
        stage.Cluster.Run(3_000);
        stage.Client.Get(stage.N2, "k").ShouldBe("(nil)");
        stage.Cluster.Kill(stage.N2);
        stage.Heal();

        stage.Client.Get(stage.N3, "k").ShouldBe("(nil)");
        stage.Client.Get(stage.N3, "other").ShouldBe("v");
    }

    [Fact]
    public void A_term_begins_with_all_that_a_majority_has_applied()
    {
        using var stage = new ConsensusStage();
        stage.Nominate(3);
        stage.Cluster.Loses = (_, to, message) => message is Mutations && to == stage.N3.Incarnation;
        stage.Cluster.Turn(stage.N2, static r => ReplicaCluster.Set(r, "k", "v"));
        stage.Cluster.DeliverAll();

        stage.Client.Get(stage.N3, "k").ShouldBe("v");
    }

    // The read repair of earlier releases stored what it had read without its number.
    [Fact]
    public void The_first_term_begins_with_the_unnumbered_entries_of_a_majority()
    {
        using var stage = new ConsensusStage();
        stage.Cluster.Loses = static (_, _, message) => message is DigestReply;
        ReplicaCluster.Plant(stage.N2, "k", "v", above: 0);
        ReplicaCluster.Plant(stage.N3, "k", "v", above: 0);
        stage.Restart(1);
        stage.Cluster.Run(2_000);
        stage.Cluster.Turn(stage.N1, static r => r.Leadership.MoveTo("n1").ShouldBeNull());
        stage.Cluster.Run(1_000);
        (stage.N1.Leadership.IsClaiming, stage.N1.Leadership.IsLeading).ShouldBe((true, false));
        stage.Heal(runMs: 0);

        stage.Client.Get(stage.N1, "k").ShouldBe("v");
    }

    [Fact]
    public void A_successor_has_the_receipts_of_entries_that_a_sync_session_has_covered()
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = (_, to, message) => message is Mutations && to == stage.N2.Incarnation;
        long[] missed = [stage.Propose(stage.N1, "a").Entry!.First, stage.Propose(stage.N1, "b").Entry!.First];
        stage.Heal(runMs: 0);
        ReplicaCluster.Get(stage.N2, "k").ShouldBeNull();
        stage.Cluster.Turn(stage.N2, static r => r.Administration.Repair());
        stage.Cluster.DeliverAll();
        ReplicaCluster.Get(stage.N2, "k").ShouldBe("b");
        stage.Cluster.Kill(stage.N1);

        stage.Client.Get(stage.N2, "k").ShouldBe("b");
        missed.ShouldBeSubsetOf(stage.N2.Quorum.Sequencer.RecentEntries().Select(static entry => entry.First));
    }

    [Fact]
    public void An_entry_is_stamped_above_a_receipt_that_a_sync_session_has_covered()
    {
        using var stage = WithTerm();
        stage.Cluster.AheadMs[stage.N1] = 30_000;
        stage.Cluster.Loses = (_, to, message) => message is Mutations or Accept && to == stage.N2.Incarnation;
        stage.Cluster.Run(1_000);
        stage.Cluster.Turn(stage.N1, static r =>
        {
            r.Quorum.Sequencer.BeginDraft(mayWrite: false);
            r.Quorum.Sequencer.Propose(ReadOnlyMemory<byte>.Empty, static _ => { });
        });
        stage.Cluster.Run(5_000);
        var origin = stage.N2.Quorum.Sequencer.Origin;
        var last = stage.N2.Status.Vector()[origin];
        last.ShouldBe(stage.N1.Status.Vector()[origin]);
        stage.Cluster.Kill(stage.N1);

        stage.Client.Set(stage.N2, "k", "v").ShouldBe("OK");
        stage.N2.Data.Live.TryGet("k"u8, out var entry).ShouldBeTrue();
        entry.Version.Clock.ShouldBeGreaterThan(last.Clock);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deposed_leader_neither_commits_nor_confirms_a_read(bool writes)
    {
        using var stage = WithTerm();
        stage.Isolate(stage.N1);
        var round = writes ? stage.Propose(stage.N1, "old") : stage.Read(stage.N1);
        stage.Cluster.Run(3_000);
        stage.Client.Set(stage.N2, "k", "new").ShouldBe("OK");

        stage.Cluster.Loses = (from, to, message) =>
            (from == stage.N1.Incarnation || to == stage.N1.Incarnation) && message is not QuorumMessage;
        stage.Cluster.Run(500);
        round.State.ShouldBe(RoundState.InDoubt);
        stage.Heal();
        stage.Values().ShouldBe(["new", "new", "new"]);
    }

    [Fact]
    public void An_acknowledgement_does_not_count_after_its_voter_has_restarted()
    {
        using var stage = WithTerm(5);
        var asked = stage.N2.Incarnation;
        stage.Cluster.Loses = (_, to, message) => message is Accept && to != asked;
        var round = stage.Propose(stage.N1, "v");
        stage.Restart(2);
        stage.Cluster.Run(2_000);
        asked = stage.N3.Incarnation;
        stage.Cluster.Run(1_000);
        round.State.ShouldBe(RoundState.Open);

        asked = stage.N2.Incarnation;
        stage.Cluster.Run(1_000);
        round.State.ShouldBe(RoundState.Committed);
    }

    [Fact]
    public void A_leader_without_a_vote_stores_its_entry_and_needs_a_majority_of_the_others()
    {
        using var stage = new ConsensusStage(4);
        stage.ChangeVoters(stage.N1, null, "n1");
        stage.Client.Get(stage.N1, "k").ShouldBe("(nil)");
        stage.Cluster.Loses = (_, to, message) => message is Accept && to != stage.N2.Incarnation;
        var round = stage.Propose(stage.N1, "v");
        (round.State, stage.N1.Quorum.Sequencer.HasTail).ShouldBe((RoundState.Open, true));

        stage.Heal();
        round.State.ShouldBe(RoundState.Committed);
    }

    [Fact]
    public void A_leader_stores_its_entry_while_its_registry_is_not_yet_on_disk()
    {
        using var stage = WithTerm();
        stage.Cluster.Stalled = stage.N1;
        stage.Restart(3);
        stage.Cluster.Run(1_000);
        stage.N1.Quorum.Electorate.Registry.ShouldBe(0UL);
        stage.Propose(stage.N1, "v");

        stage.N1.Quorum.Sequencer.HasTail.ShouldBeTrue();
    }

    [Fact]
    public void The_term_of_the_election_serves_the_commands_of_all_nodes()
    {
        using var stage = new ConsensusStage();
        var term = stage.N1.Quorum.Sequencer.Term;
        stage.Cluster.Turn(stage.N1, static r => ReplicaCluster.Set(r, "k", "v"));

        stage.Client.Append(stage.N2, "k", "1").ShouldBe("v1");
        stage.Client.Append(stage.N3, "k", "2").ShouldBe("v12");
        stage.N1.Quorum.Sequencer.Term.ShouldBe(term);
    }

    [Fact]
    public void No_term_is_asked_for_until_a_command_needs_one()
    {
        using var stage = new ConsensusStage(settings: new() { NewestProtocol = ProtocolVersion.Oldest });
        stage.Cluster.Turn(stage.N1, static r => ReplicaCluster.Set(r, "k", "v"));
        stage.Cluster.Run(5_000);
        stage.N1.Quorum.Sequencer.Term.ShouldBe(VersionStamp.None);

        stage.Client.Append(stage.N2, "k", "1").ShouldBe("v1");
        stage.Client.Append(stage.N3, "k", "2").ShouldBe("v12");
        stage.Cluster.Replicas.Select(static r => r.Status.Counters.Terms).ShouldBe([1L, 0L, 0L]);
    }

    [Fact]
    public void An_entry_that_a_forgotten_leader_publishes_is_not_applied()
    {
        using var stage = WithTerm();
        stage.Isolate(stage.N3, static (_, message) => Replicates(message));
        Mutations? published = null;
        stage.Cluster.Published = message => published = message;
        stage.Propose(stage.N1, "v");
        stage.Cluster.Kill(stage.N1);
        stage.Cluster.Turn(stage.N3, static r => r.Administration.Forget("n1").ShouldBeNull());

        stage.Cluster.Turn(stage.N3, r => r.Receive(published.ShouldNotBeNull()));
        ReplicaCluster.Get(stage.N3, "k").ShouldBeNull();
    }
}
