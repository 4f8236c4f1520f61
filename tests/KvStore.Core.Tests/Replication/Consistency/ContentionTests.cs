using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consistency;

/// <summary>Without faults, a write that was executed under a ballot is acknowledged, whoever wants its keys.</summary>
public sealed class ContentionTests
{
    [Fact]
    public void A_single_node_does_not_take_a_key_from_its_own_open_ballot()
    {
        using var cluster = new ReplicaCluster(1, new ReplicaSettings { Durable = true });
        cluster.Run(3_000);
        var (node, client) = (cluster.Replicas[0], new BallotClient(cluster));
        var first = Promise(cluster, node, "k");
        var second = Promise(cluster, node, "k");

        client.Finish(node, first, static r => BallotClient.AppendHere(r, "a")).ShouldBe("a");
        node.Quorum.Admit(second, 1, 1).ShouldBeFalse();
        client.Append(node, "b").ShouldBe("ab");
    }

    [Fact]
    public void A_ballot_does_not_claim_a_key_that_another_ballot_of_its_node_has_written()
    {
        using var cluster = LinearizableTests.Formed();
        var node = cluster.Replicas[0];
        var first = Promise(cluster, node, "k");
        var second = Promise(cluster, node, "a", "k", "b");
        Write(cluster, node, first, "k");

        // The command on k was refused, between two that were executed.
        QuorumRound? hold = null;
        cluster.Turn(node, r =>
        {
            (r.Quorum.Admit(second, 1, 1), r.Quorum.Admit(second, 2, 1), r.Quorum.Admit(second, 3, 1))
                .ShouldBe((true, false, true));
            ReplicaCluster.Set(r, "a", "v");
            ReplicaCluster.Set(r, "b", "v");
            hold = r.Quorum.JoinBallotHold(second, 1, 3);
        });

        new BallotClient(cluster).Await(hold!, ConsistencyLevel.Quorum);
        hold!.Failure.ShouldBeNull();
    }

    [Fact]
    public void A_full_table_of_promises_refuses_new_ballots_and_keeps_the_open_ones()
    {
        using var cluster = new ReplicaCluster(1, new ReplicaSettings { Durable = true });
        cluster.Run(3_000);
        var (node, client) = (cluster.Replicas[0], new BallotClient(cluster));
        var first = Promise(cluster, node, "k");
        for (var ballot = 0; ballot < 5; ballot++)
            Ask(cluster, node, [.. Enumerable.Range(0, 16_000).Select(i => $"{ballot}:{i}")]);

        node.Quorum.OpenPromises.ShouldBe(64 * 1024);
        client.Finish(node, first, static r => BallotClient.AppendHere(r, "a")).ShouldBe("a");
    }

    [Fact]
    public void A_voter_reports_no_version_beyond_its_clock_reservation_before_that_is_synced()
    {
        using var cluster = LinearizableTests.Formed();
        var (writer, reader) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(reader, static r => r.Quorum.JoinRead().Add("k"u8.ToArray()));
        var question = cluster.UnderWay.First(m => m.To == writer.Incarnation && m.Message is QuorumRead).Message;

        writer.Advance(cluster.NowMs + 5_000);
        ReplicaCluster.Set(writer, "k", "v");
        writer.Receive(question);

        writer.Persistence.HasUnreservedVersions.ShouldBeTrue();
        writer.Outbox.Effects.Single(static e => e.Message is QuorumReport).AfterWrite.ShouldBeTrue();
    }

    [Fact]
    public void A_write_at_the_end_of_its_ballot_has_time_to_reach_the_voters()
    {
        using var cluster = LinearizableTests.Formed();
        var (writer, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var round = Promise(cluster, writer, "k");
        cluster.Run(300);
        cluster.Loses = (from, _, message) => from == writer.Incarnation && message is Mutations or QuorumHold;
        var hold = Write(cluster, writer, round, "k");
        cluster.Run(200);
        var rival = Promise(cluster, other, "k");
        cluster.Loses = static (_, _, _) => false;

        new BallotClient(cluster).Await(hold, ConsistencyLevel.Quorum);
        hold.Failure.ShouldBeNull();
        other.Quorum.Admit(rival, 1, 1).ShouldBeFalse();
    }

    [Fact]
    public void The_keys_of_one_ballot_may_be_promised_by_different_majorities()
    {
        using var cluster = LinearizableTests.Formed();
        var (writer, second, third) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        // Each of the others has promised one of the keys to itself.
        cluster.Loses = static (_, _, message) => message is QuorumRead;
        Ask(cluster, second, "a");
        Ask(cluster, third, "b");
        cluster.Loses = static (_, _, _) => false;

        var hold = Write(cluster, writer, Promise(cluster, writer, "a", "b"), "a", "b");
        new BallotClient(cluster).Await(hold, ConsistencyLevel.Quorum);
        hold.Failure.ShouldBeNull();
    }

    [Fact]
    public void A_ballot_fails_when_one_of_its_keys_was_taken_by_another()
    {
        using var cluster = LinearizableTests.Formed();
        var (late, other, client) = (cluster.Replicas[0], cluster.Replicas[1], new BallotClient(cluster));
        var round = Promise(cluster, late, "a", "k");
        cluster.AheadMs[late] = -60_000;
        cluster.Loses = (from, to, _) => from == late.Incarnation || to == late.Incarnation;
        client.Append(other, "other").ShouldBe("other");
        cluster.Loses = static (_, _, _) => false;

        var hold = Write(cluster, late, round, "a", "k");
        client.Await(hold, ConsistencyLevel.Quorum);
        hold.Failure.ShouldStartWith("TIMEOUT needed acknowledgements from 2 of 3");
    }

    [Fact]
    public void A_write_is_acknowledged_after_a_slow_sync_though_the_key_has_changed_hands_twice()
    {
        using var cluster = LinearizableTests.Formed();
        var writer = cluster.Replicas[0];
        var round = Promise(cluster, writer, "k");
        cluster.Syncs = static _ => false;
        var hold = Write(cluster, writer, round, "k");
        foreach (var other in cluster.Replicas.Skip(1).Append(cluster.Replicas[1]))
            Write(cluster, other, Promise(cluster, other, "k"), "k");
        var repeated = new List<long>();
        cluster.Loses = (from, _, message) =>
        {
            if (from == writer.Incarnation && message is QuorumHold again)
                repeated.Add(again.Round);
            return false;
        };
        cluster.Run(300);
        repeated.ShouldNotBeEmpty();

        // Answers may overtake each other, so none of them may be a refusal.
        cluster.Syncs = static _ => true;
        cluster.Tick();
        cluster.UnderWay.Reverse();
        new BallotClient(cluster).Await(hold, ConsistencyLevel.Quorum);
        hold.Failure.ShouldBeNull();
    }

    private static QuorumRound Ask(ReplicaCluster cluster, Replica replica, params string[] keys)
    {
        var round = replica.Quorum.JoinBallot(new Contention { AsksForPromise = true })!;
        foreach (var key in keys)
            round.Add(System.Text.Encoding.UTF8.GetBytes(key));
        round.Raise(ConsistencyLevel.Linearizable);
        cluster.Turn(replica, static _ => { });
        return round;
    }

    private static QuorumRound Promise(ReplicaCluster cluster, Replica replica, params string[] keys)
    {
        var round = Ask(cluster, replica, keys);
        new BallotClient(cluster).Await(round);
        return round;
    }

    private static QuorumRound Write(ReplicaCluster cluster, Replica replica, QuorumRound round, params string[] keys)
    {
        QuorumRound? hold = null;
        cluster.Turn(replica, r =>
        {
            r.Quorum.Admit(round, 1, keys.Length).ShouldBeTrue();
            foreach (var key in keys)
                ReplicaCluster.Set(r, key, "v");
            hold = r.Quorum.JoinBallotHold(round, 1, keys.Length);
        });
        cluster.DeliverAll();
        return hold.ShouldNotBeNull();
    }
}
