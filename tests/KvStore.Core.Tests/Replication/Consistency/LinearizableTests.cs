using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consistency;

/// <summary>
/// Stories of coordinators that want one key: <c>late</c> is promised it, comes to a halt, and writes when others have
/// gone on.
/// </summary>
public sealed class LinearizableTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Each_node_counts_on_from_what_the_others_have_counted(bool isDurable)
    {
        using var cluster = Formed(isDurable);
        var client = new BallotClient(cluster);
        // They learn it from the voters alone.
        cluster.Loses = (_, to, message) => message is Mutations && to == cluster.Replicas[2].Incarnation;
        for (var i = 1; i <= 12; i++)
            client.Increment(cluster.Replicas[i % 3]).ShouldBe($"{i}");
        client.Get(cluster.Replicas[1]).ShouldBe("12");
    }

    [Fact]
    public void What_rests_is_read_in_one_round_that_writes_nothing()
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        client.Append(cluster.Replicas[0], "a").ShouldBe("a");
        cluster.Run(1_000);
        var (holds, number) = (0, cluster.Replicas[1].Status.LastNumber);
        cluster.Loses = (_, _, message) => message is QuorumHold && ++holds < 0;
        client.Get(cluster.Replicas[1]).ShouldBe("a");
        holds.ShouldBe(0);
        cluster.Replicas[1].Status.LastNumber.ShouldBe(number);
    }

    [Fact]
    public void One_that_writes_when_another_was_promised_the_key_does_not_get_a_majority_and_its_write_is_lost()
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        var (late, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var round = client.Promised(late);
        client.Append(other, "other").ShouldBe("other");
        cluster.Loses = static (_, _, _) => false;
        client.Finish(late, round, static r => BallotClient.AppendHere(r, "late"))
            .ShouldStartWith("TIMEOUT needed acknowledgements from 2 of 3");
        client.Get(other).ShouldBe("other");
        client.Append(late, "!").ShouldBe("other!");
    }

    [Fact]
    public void What_was_written_is_not_taken_for_unwritten_when_it_was_replaced_before_the_voters_know()
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        var (writer, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var round = client.Ask(writer, new Contention { AsksForPromise = true })!;
        client.Await(round);
        cluster.AheadMs[other] = 100;
        cluster.Turn(other, static r => ReplicaCluster.Set(r, "k", "newer, at level one"));
        var newer = cluster.UnderWay.Select(static m => m.Message).OfType<Mutations>().First();
        var held = new List<QuorumHold>();
        cluster.Loses = (_, _, message) => message is QuorumHold hold && Note(hold);
        cluster.Turn(writer, r =>
        {
            r.Quorum.Admit(round, 1, 1).ShouldBeTrue();
            BallotClient.AppendHere(r, "v");
            r.Quorum.JoinBallotHold(round, 1, 1).ShouldNotBeNull();
            r.Receive(newer);
        });
        held.ShouldNotBeEmpty();
        held.ShouldAllBe(static hold => hold.Count == 1);

        bool Note(QuorumHold hold)
        {
            held.Add(hold);
            return false;
        }
    }

    [Fact]
    public void One_that_was_promised_the_key_long_ago_asks_again()
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        var (late, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var round = client.Ask(late, new Contention { AsksForPromise = true })!;
        client.Await(round);
        cluster.Run(1_000);
        client.Append(other, "other").ShouldBe("other");
        late.Quorum.Admit(round, 1, 1).ShouldBeFalse();
        client.Append(late, "!").ShouldBe("other!");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void What_was_read_stays_though_a_write_under_way_has_not_seen_it(bool hasSpread, bool restarts)
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        var (late, first, reader) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        // The first has executed, and no other node knows.
        var asked = client.Ask(first, new Contention { AsksForPromise = true })!;
        client.Await(asked);
        var isCutOff = true;
        cluster.Loses = (from, to, _) => isCutOff && (from == first.Incarnation || to == first.Incarnation);
        cluster.Turn(first, r =>
        {
            BallotClient.AppendHere(r, "first");
            r.Quorum.JoinBallotHold(asked, 1, 1);
        });
        var round = client.Promised(late);
        isCutOff = false;
        cluster.Loses = (from, to, _) => from == late.Incarnation || to == late.Incarnation;
        if (hasSpread)
            cluster.Run(5_000);
        if (restarts)
        {
            cluster.Kill(reader);
            reader = cluster.Join(cluster.StartAgain(reader.Incarnation, syncedOnly: true));
            cluster.Run(5_000);
        }
        client.Get(reader).ShouldBe("first");

        cluster.Loses = static (_, _, _) => false;
        client.Finish(late, round, static r => BallotClient.AppendHere(r, "late"))
            .ShouldStartWith("TIMEOUT needed acknowledgements from 2 of 3");
        cluster.Run(5_000);
        client.Get(reader).ShouldBe("first");
    }

    [Fact]
    public void A_voter_that_has_lost_its_power_keeps_what_it_had_promised()
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        var (late, other, voter) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        // Its write will be above what the others write, unless they are told up to where it may.
        cluster.AheadMs[late] = 10_000;
        cluster.Loses = (from, to, _) => from == other.Incarnation || to == other.Incarnation;
        var round = client.Ask(late, new Contention { AsksForPromise = true })!;
        client.Await(round);
        cluster.Loses = (from, to, _) => from == late.Incarnation || to == late.Incarnation;
        cluster.AheadMs[late] = -60_000;
        cluster.Kill(voter);
        cluster.Join(cluster.StartAgain(voter.Incarnation, syncedOnly: true));
        cluster.Run(3_000);
        client.Append(other, "other").ShouldBe("other");

        cluster.Loses = static (_, _, _) => false;
        client.Finish(late, round, static r => BallotClient.AppendHere(r, "late"))
            .ShouldStartWith("TIMEOUT needed acknowledgements from 2 of 3");
        client.Get(other).ShouldBe("other");
    }

    [Fact]
    public void A_ballot_that_replaces_another_begins_above_its_limit()
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        var (late, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.AheadMs[late] = 10_000;
        var beginMs = cluster.NowMs + 10_000;
        var round = client.Promised(late);
        // The voter's timer runs out, so only the clocks protect the promise.
        cluster.Run(1_000);
        client.Append(other, "other").ShouldBe("other");

        // It writes near the end of its ballot.
        cluster.AheadMs[late] = beginMs + 300 - cluster.NowMs;
        cluster.Loses = static (_, _, _) => false;
        client.Finish(late, round, static r => BallotClient.AppendHere(r, "late"))
            .ShouldStartWith("TIMEOUT needed acknowledgements from 2 of 3");
        client.Get(other).ShouldBe("other");
    }

    [Fact]
    public void A_change_of_voters_forgets_no_promise_to_a_node_without_a_vote()
    {
        using var cluster = new ReplicaCluster(
            5, new ReplicaSettings { Durable = true, TakesVote = false, LeastVoters = 3 });
        cluster.Run(10_000);
        var (node, late) = (cluster.Replicas[0], cluster.Replicas[3]);
        Change("n2", null);
        Change("n3", null);
        var client = new BallotClient(cluster);
        cluster.AheadMs[late] = 40_000;
        cluster.Loses = (from, _, message) => message is ReplicaStatus && from == late.Incarnation;
        var round = client.Ask(late, new Contention { AsksForPromise = true })!;
        client.Await(round);
        cluster.Loses = (from, to, _) => from == late.Incarnation || to == late.Incarnation;
        cluster.AheadMs[late] = -60_000;
        client.Finish(late, round, static r => BallotClient.AppendHere(r, "late"))
            .ShouldStartWith("TIMEOUT needed acknowledgements from 2 of 3");
        Change("n5", "n3");
        client.Append(node, "other").ShouldBe("other");

        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        client.Get(node).ShouldBe("other");

        void Change(string added, string? removed)
        {
            cluster.Turn(node, r => r.Administration.ChangeVoters(added, removed).ShouldBeNull());
            cluster.Run(7_000);
        }
    }

    [Fact]
    public void Who_reads_that_all_was_flushed_has_a_majority_know_it()
    {
        using var cluster = new ReplicaCluster(5, new ReplicaSettings { Durable = true });
        cluster.Run(10_000);
        var client = new BallotClient(cluster);
        var (reader, other, flusher) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[4]);
        client.Append(other, "5").ShouldBe("5");
        cluster.Run(1_000);
        cluster.Loses = (from, to, _) => from == flusher.Incarnation && to != reader.Incarnation;
        cluster.Turn(flusher, static r => r.Data.FlushAll());
        cluster.DeliverAll();
        cluster.Loses = (from, to, _) => from == flusher.Incarnation || to == flusher.Incarnation;
        client.Get(reader).ShouldBe("(nil)");
        cluster.Loses = (from, to, _) =>
            from == flusher.Incarnation || to == flusher.Incarnation || from == reader.Incarnation
                || to == reader.Incarnation;
        client.Get(other).ShouldBe("(nil)");
    }

    [Fact]
    public void Every_command_that_tries_again_is_asked_about_however_many_there_are()
    {
        using var cluster = Formed();
        var node = cluster.Replicas[0];
        // Those that were refused often enough wait for one question, until that is full.
        var first = TryAgain(node);
        for (var i = 0; !first.IsFull; i++)
            first.Add(BitConverter.GetBytes(i));
        var second = TryAgain(node);
        second.ShouldNotBeSameAs(first);
        cluster.Run(1_000);
        (first.IsOver(ConsistencyLevel.Linearizable), second.IsOver(ConsistencyLevel.Linearizable))
            .ShouldBe((true, true));
    }

    [Fact]
    public void A_write_that_takes_long_to_reach_the_disks_is_answered_though_another_was_promised_the_key_since()
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        var (slow, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var round = client.Ask(slow, new Contention { AsksForPromise = true })!;
        client.Await(round);
        // What the voters say of the write is lost, and it asks again after another has built on it.
        cluster.Loses = (_, to, message) => message is QuorumHeld && to == slow.Incarnation;
        QuorumRound? hold = null;
        cluster.Turn(slow, r =>
        {
            BallotClient.AppendHere(r, "slow");
            hold = r.Quorum.JoinBallotHold(round, 1, 1);
        });
        cluster.DeliverAll();
        client.Append(other, "!").ShouldBe("slow!");
        cluster.Loses = static (_, _, _) => false;
        client.Await(hold!, ConsistencyLevel.Quorum);
        hold!.Failure.ShouldBeNull();
    }

    [Fact]
    public void What_one_node_has_said_to_have_expired_is_gone_for_all()
    {
        using var cluster = Formed();
        var client = new BallotClient(cluster);
        var (ahead, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(other, r => ReplicaCluster.Set(r, "k", "v", r.NowMs + 20_000));
        cluster.Run(5_000);
        client.Get(ahead).ShouldBe("v");
        cluster.AheadMs[ahead] = 30_000;
        cluster.Tick();
        client.Get(ahead).ShouldBe("(nil)");
        client.Get(other).ShouldBe("(nil)");
        client.Append(other, "new").ShouldBe("new");
    }

    private static QuorumRound TryAgain(Replica node)
    {
        var contention = new Contention { AsksForPromise = true };
        for (var refusals = 0; refusals < 5; refusals++)
            node.Quorum.GiveUp(node.Quorum.JoinBallot(contention)!, contention);
        var round = node.Quorum.JoinBallot(contention)!;
        round.Raise(ConsistencyLevel.Linearizable);
        return round;
    }

    internal static ReplicaCluster Formed(bool isDurable = true)
    {
        var cluster = new ReplicaCluster(3, new ReplicaSettings { Durable = isDurable });
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
        return cluster;
    }
}
