using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Versioning;
using static KvStore.Core.Tests.Replication.Consensus.ConsensusStage;

namespace KvStore.Core.Tests.Replication.Consensus;

/// <summary>What a voter promises and acknowledges, and that it remembers both.</summary>
public sealed class VoterTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void An_entry_is_acknowledged_only_once_it_is_on_disk(int slow)
    {
        using var stage = WithTerm();
        stage.Isolate(stage.N3);
        stage.Cluster.Stalled = stage[slow];
        var round = stage.Propose(stage.N1, "v");
        stage.Cluster.Run(500);
        (round.State, stage[slow].Quorum.AwaitsSync).ShouldBe((RoundState.Open, true));

        stage.Cluster.Stalled = null;
        stage.Cluster.Run(100);
        (round.State, stage[slow].Quorum.AwaitsSync).ShouldBe((RoundState.Committed, false));
    }

    [Fact]
    public void A_sync_that_began_before_an_entry_arrived_does_not_acknowledge_it()
    {
        using var stage = WithTerm();
        stage.Isolate(stage.N3);
        stage.Cluster.Stalled = stage.N2;
        stage.N2.Persistence.SyncStarting();
        var round = stage.Propose(stage.N1, "v");
        stage.Cluster.Turn(stage.N2, static r =>
        {
            r.Persistence.SyncDone();
            r.Persistence.SyncClaimed();
        });
        stage.Cluster.DeliverAll();

        round.State.ShouldBe(RoundState.Open);
    }

    [Fact]
    public void A_promise_is_given_only_once_it_is_on_disk()
    {
        using var stage = new ConsensusStage();
        stage.Nominate(3);
        stage.Cluster.Stalled = stage.N2;
        stage.Heal(runMs: 0);
        stage.CollectPromises().Select(static p => p.Replica).ShouldBe([stage.N1.Incarnation]);

        stage.Cluster.Stalled = null;
        stage.CollectPromises().Select(static p => p.Replica).ShouldBe([stage.N2.Incarnation]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_round_is_acknowledged_only_with_all_that_the_leader_had_applied(bool writes)
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = static (_, _, message) => Replicates(message);
        stage.Cluster.Turn(stage.N1, static r => ReplicaCluster.Set(r, "other", "v"));
        var round = writes ? stage.Propose(stage.N1, "v") : stage.Read(stage.N1);
        stage.Cluster.Run(1_000);
        round.State.ShouldBe(RoundState.Open);

        stage.Heal();
        round.State.ShouldBe(RoundState.Committed);
    }

    [Fact]
    public void A_read_of_a_write_beyond_a_gap_waits_until_a_majority_has_that_write()
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = static (_, _, message) => Replicates(message);
        stage.Cluster.Turn(stage.N3, static r => ReplicaCluster.Set(r, "lost", "v"));
        stage.Cluster.DeliverAll();
        stage.Heal(runMs: 0);
        stage.Cluster.Turn(stage.N3, static r => ReplicaCluster.Set(r, "k", "v"));
        var second = stage.Cluster.UnderWay.First(static sent => sent.Message is Mutations).Message;
        stage.Cluster.Crash(stage.N3);
        stage.Cluster.UnderWay.Clear();
        stage.Cluster.Turn(stage.N1, r => r.Receive(second));

        stage.Client.Get(stage.N1, "k").ShouldBe("v");

        stage.Values().ShouldBe(["v", "v"]);
    }

    [Fact]
    public void A_read_waits_until_what_it_has_seen_is_on_disk()
    {
        using var stage = WithTerm();
        stage.Isolate(stage.N3);
        stage.Cluster.Stalled = stage.N2;
        stage.Read(stage.N1).State.ShouldBe(RoundState.Committed);

        stage.Cluster.Turn(stage.N1, static r => ReplicaCluster.Set(r, "k", "v"));
        var round = stage.Read(stage.N1);
        round.State.ShouldBe(RoundState.Open);
        stage.Cluster.Stalled = null;
        stage.Cluster.Run(100);
        round.State.ShouldBe(RoundState.Committed);
    }

    [Fact]
    public void A_commit_notice_does_not_apply_another_terms_entry_of_the_same_number()
    {
        using var stage = WithTerm(settings: new() { MessageBytes = 100 });
        var old = stage.N1.Incarnation;
        stage.Isolate(stage.N1);
        var number = stage.Propose(stage.N1, new string('a', 200)).Entry!.First;
        var term = stage.N1.Quorum.Sequencer.Term;
        var later = new Decided(stage.N2.Incarnation, 0, new(term.Clock + 1, old), number, VersionVector.Empty);

        stage.Cluster.Turn(stage.N1, r => r.Receive(later));
        stage.Values()[0].ShouldBeNull();

        stage.Cluster.Turn(stage.N1, r => r.Receive(later with { Term = term }));
        stage.Values()[0].ShouldNotBeNull();
    }

    [Fact]
    public void A_node_that_cannot_hear_the_leader_gets_no_promise_from_its_followers()
    {
        using var stage = WithTerm();
        var term = stage.N1.Quorum.Sequencer.Term;
        stage.Cluster.Loses = (from, to, message) =>
            message is ReachReport || (from == stage.N1.Incarnation && to == stage.N3.Incarnation);
        stage.Cluster.Run(6_000);
        (stage.N3.Leadership.IsClaiming, stage.N3.Leadership.IsLeading).ShouldBe((true, false));

        var higher = new VersionStamp(term.Clock + 1, stage.N3.Incarnation);
        var question = new Prepare(stage.N3.Incarnation, stage.N2.Quorum.Electorate.Registry, higher);
        stage.Cluster.Turn(stage.N2, r => r.Receive(question));
        stage.CollectPromises().ShouldBeEmpty();
        stage.Client.Set(stage.N3, "k", "3").ShouldStartWith("NOQUORUM");
        stage.Client.Set(stage.N1, "k", "1").ShouldBe("OK");
        stage.N1.Quorum.Sequencer.Term.ShouldBe(term);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_tail_survives_a_power_cut(bool fromSnapshot)
    {
        using var stage = WithTerm();
        stage.Isolate(stage.N3, static (_, message) => Replicates(message));
        stage.Propose(stage.N1, "v").State.ShouldBe(RoundState.Committed);
        stage.Cluster.Kill(stage.N1);
        // A minority that has lost power would wait for n1.
        stage.Restart(2, fromSnapshot);
        stage.Restart(3);
        ReplicaCluster.Get(stage.N2, "k").ShouldBeNull();
        stage.Heal();

        stage.Client.Get(stage.N3, "k").ShouldBe("v");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_promise_survives_a_power_cut(bool fromSnapshot)
    {
        using var stage = new ConsensusStage();
        stage.Nominate(3);
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        var term = stage.CollectPromises()[0].Term;
        stage.Cluster.Loses = static (_, _, message) => message is Accept or Prepare;
        stage.Restart(2, fromSnapshot);
        stage.Cluster.Run(3_000);

        Ask(stage, stage.N2, term with { Clock = term.Clock - 1 }, entry: null).ShouldBeOfType<Outbid>()
            .Term.ShouldBe(term);
    }

    [Fact]
    public void A_voter_that_has_accepted_an_entry_refuses_lower_terms_without_having_been_asked_for_a_promise()
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        var (entry, term) = (stage.Propose(stage.N1, "v").Entry, stage.N1.Quorum.Sequencer.Term);

        Ask(stage, stage.N2, term with { Clock = term.Clock + 1 }, entry).ShouldBeOfType<Accepted>();
        Ask(stage, stage.N2, term, entry).ShouldBeOfType<Outbid>();
    }

    [Fact]
    public void A_status_names_the_clock_of_a_replaced_tail_because_another_voter_may_still_have_it()
    {
        using var stage = WithTerm();
        stage.Cluster.Loses = static (_, _, message) => message is Accept;
        var (first, term) = (stage.Propose(stage.N1, "v").Entry!, stage.N1.Quorum.Sequencer.Term);
        Ask(stage, stage.N2, term, first);
        var before = Reported(stage, stage.N2);
        var (later, records) = (new VersionStamp(before.Clock + 100, first.Origin), new byte[100]);
        var length = EntryRecord.OfReceipt(later, []).Write(records, first.Origin);
        var higher = term with { Clock = term.Clock + 1 };
        Ask(stage, stage.N2, higher, first with { Count = 1, Records = records.AsMemory(0, length) });

        Reported(stage, stage.N2).ShouldBe(before with { Term = higher });
    }

    /// <summary>Hands a voter a round in n1's name, and takes its answer.</summary>
    private static QuorumMessage Ask(ConsensusStage stage, Replica voter, VersionStamp term, Mutations? entry)
    {
        var registry = voter.Quorum.Electorate.Registry;
        stage.Cluster.Turn(
            voter, r => r.Receive(new Accept(stage.N1.Incarnation, registry, term, 1, VersionVector.Empty, entry)));
        var answer = stage.Cluster.UnderWay.Select(static m => m.Message).OfType<QuorumMessage>().Single();
        stage.Cluster.UnderWay.Clear();
        return answer;
    }

    private static UndecidedEntry Reported(ConsensusStage stage, Replica voter)
    {
        for (var ticks = 0; ticks < 5; ticks++)
            stage.Cluster.Tick();
        return stage.Cluster.DeliverSeen().OfType<ReplicaStatus>().First(s => s.Replica == voter.Incarnation)
            .Vote.Undecided;
    }
}
