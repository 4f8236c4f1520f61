using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consensus;

public sealed class QuorumTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Each_node_builds_on_what_the_others_have_acknowledged_though_nothing_was_published(bool isDurable)
    {
        using var cluster = Formed(3, isDurable);
        var client = new QuorumClient(cluster);
        cluster.Loses = (_, to, message) => message is Mutations && to == cluster.Replicas[2].Incarnation;
        for (var i = 1; i <= 6; i++)
            client.Append(cluster.Replicas[i % 3], "k", "x").ShouldBe(new string('x', i));
        client.Get(cluster.Replicas[2], "k").ShouldBe("xxxxxx");
    }

    [Fact]
    public void A_later_write_wins_though_the_clock_of_its_leader_is_behind()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        var first = cluster.Replicas[0];
        cluster.AheadMs[first] = 30_000;
        cluster.Run(2_000);
        client.Set(first, "k", "earlier").ShouldBe("OK");
        cluster.Loses = (from, to, _) => from == first.Incarnation || to == first.Incarnation;
        cluster.Run(3_000);
        client.Set(cluster.Replicas[2], "k", "later").ShouldBe("OK");
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        cluster.CheckIdentical();
        ReplicaCluster.Get(first, "k").ShouldBe("later");
    }

    [Fact]
    public void A_string_takes_the_place_of_the_hash_that_the_voters_have_whatever_their_clocks()
    {
        using var cluster = Formed(3);
        var (ahead, setter) = (cluster.Replicas[2], cluster.Replicas[1]);
        cluster.Turn(setter, static r => r.Writes.Set(new StorageKey(0, "k"u8, KeyType.Hash, "g"u8).ToArray(), "v"u8));
        cluster.DeliverAll();
        cluster.AheadMs[ahead] = 30_000;
        cluster.Loses = (_, to, message) => message is Mutations && to == setter.Incarnation;
        cluster.Turn(ahead, static r => r.Writes.Set(new StorageKey(0, "k"u8, KeyType.Hash, "f"u8).ToArray(), "v"u8));
        cluster.DeliverAll();
        Elect(cluster, setter);
        new QuorumClient(cluster).Set(setter, "k", "string").ShouldBe("OK");
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        cluster.CheckIdentical();
        ahead.Data.CountMembers("k"u8).Live.ShouldBe(0);
    }

    [Fact]
    public void A_hash_is_deleted_for_all_by_a_node_that_has_nothing_of_it()
    {
        using var cluster = Formed(3);
        var (writer, deleter) = (cluster.Replicas[2], cluster.Replicas[1]);
        cluster.AheadMs[writer] = 30_000;
        cluster.Loses = (_, to, message) => message is Mutations && to == deleter.Incarnation;
        cluster.Turn(writer, static r => r.Writes.Set(new StorageKey(0, "k"u8, KeyType.Hash, "f"u8).ToArray(), "v"u8));
        cluster.DeliverAll();
        Elect(cluster, deleter);
        new QuorumClient(cluster).Delete(deleter, "k").ShouldBe("1");
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        cluster.CheckIdentical();
        writer.Data.CountMembers("k"u8).Live.ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void What_was_read_once_is_read_again_though_its_writer_is_gone(bool flushes)
    {
        using var cluster = Formed(5);
        var client = new QuorumClient(cluster);
        var (writer, reader) = (cluster.Replicas[1], cluster.Replicas[0]);
        client.Set(writer, "k", "old").ShouldBe("OK");
        cluster.Run(1_000);
        // At level one, and only the leader gets it.
        cluster.Loses = (from, to, _) => from == writer.Incarnation && to != reader.Incarnation;
        cluster.Turn(writer, flushes ? static r => r.Writes.FlushAll() : static r => ReplicaCluster.Set(r, "k", "new"));
        cluster.DeliverAll();
        var expected = flushes ? "(nil)" : "new";
        client.Get(reader, "k").ShouldBe(expected);
        cluster.Kill(writer);
        cluster.Kill(reader);
        client.Get(cluster.Replicas[0], "k").ShouldBe(expected);
    }

    [Fact]
    public void The_minority_says_that_nothing_was_applied_and_the_majority_goes_on()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        var (alone, second) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Loses = (from, to, _) => from == alone.Incarnation || to == alone.Incarnation;
        foreach (var other in cluster.Replicas.Skip(1).ToList())
            cluster.Turn(alone, r => r.MemberUnreachable(other.Member));
        cluster.Run(2_000);
        client.Set(alone, "k", "1").ShouldBe("NOQUORUM 2 of 3 voters, got: n1");
        ReplicaCluster.Get(alone, "k").ShouldBeNull();
        client.Set(second, "k", "2").ShouldBe("OK");
        new QuorumClient(cluster, ConsistencyLevel.All).Get(second, "k").ShouldStartWith("NOQUORUM 3 of 3");
    }

    [Fact]
    public void A_write_whose_majority_went_away_may_or_may_not_have_been_applied()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        client.Get(cluster.Replicas[0], "k").ShouldBe("(nil)");
        cluster.Loses = static (_, _, message) => message is Accept;
        client.Set(cluster.Replicas[0], "k", "1").ShouldBe("TIMEOUT 2 of 3 voters, got: n1");
    }

    [Fact]
    public void A_read_of_what_the_voters_have_on_disk_writes_no_log()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        client.Set(cluster.Replicas[0], "k", "1").ShouldBe("OK");
        cluster.Run(1_000);
        var items = 0;
        cluster.Logged = (_, _) => items++;
        client.Get(cluster.Replicas[1], "k").ShouldBe("1");
        items.ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_voter_that_has_lost_its_data_votes_again_when_it_has_compared_itself_with_all_others(bool hearsAll)
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        var (writer, emptied, behind) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        cluster.Loses = (from, to, _) => from == behind.Incarnation || to == behind.Incarnation;
        client.Set(writer, "k", "1").ShouldBe("OK");

        // Where it hears that all voters are there it takes the vote, and must not use it yet.
        cluster.Loses = (from, to, message) => (from == writer.Incarnation || to == writer.Incarnation)
            && !(hearsAll && message is ReplicaStatus or RegistryUpdate);
        cluster.Kill(emptied);
        var another = cluster.Start("n2");
        cluster.Turn(behind, static r => r.Administration.Forget("n2").ShouldBeNull());
        cluster.Run(30_000);
        another.Ready.ShouldBeTrue();
        client.Get(behind, "k").ShouldStartWith(
            hearsAll ? "NOQUORUM 2 of 3" : "NOQUORUM 2 of 2");

        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
        client.Get(behind, "k").ShouldBe("1");
    }

    [Fact]
    public void The_answer_of_a_voter_that_has_lost_its_data_since_does_not_count()
    {
        using var stage = ConsensusStage.WithTerm(5);
        var asked = stage.N2.Incarnation;
        stage.Cluster.Loses = (_, to, message) => message is Accept && to != asked;
        var round = stage.Propose(stage.N1, "v");

        stage.Cluster.Kill(stage.N2);
        stage.Cluster.Start("n2");
        stage.Cluster.Turn(stage.N1, static r => r.Administration.Forget("n2").ShouldBeNull());
        asked = stage.N3.Incarnation;
        stage.Cluster.Run(10_000);

        round.State.ShouldBe(RoundState.InDoubt);
        stage.Values().ShouldAllBe(static value => value == null);
    }

    [Fact]
    public void A_voter_that_was_started_again_from_its_disk_votes_though_another_is_away()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        client.Set(cluster.Replicas[0], "k", "1").ShouldBe("OK");
        var (restarted, away) = (cluster.Replicas[1], cluster.Replicas[2]);
        cluster.Kill(away);
        cluster.Kill(restarted);
        cluster.Join(cluster.StartAgain(restarted.Incarnation, syncedOnly: true));
        cluster.Run(5_000);
        client.Get(cluster.Replicas[0], "k").ShouldBe("1");
        client.Set(cluster.Replicas[1], "k", "2").ShouldBe("OK");
    }

    [Fact]
    public void Voters_that_are_those_of_before_again_compare_themselves_before_they_vote()
    {
        using var cluster = Formed(3);
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
        var away = cluster.Replicas[2];
        var fourth = cluster.Start("n4");
        cluster.Run(10_000);
        fourth.Quorum.IsVoting.ShouldBeTrue();
        cluster.Loses = (from, to, _) => from == away.Incarnation || to == away.Incarnation;
        cluster.Kill(fourth);
        cluster.Turn(cluster.Replicas[0], static r => r.Administration.Forget("n4").ShouldBeNull());

        // It has missed what the four decided.
        cluster.Loses = (_, to, message) => VoterChanges.Need(message) && to == away.Incarnation;
        cluster.Run(10_000);
        away.Quorum.IsVoting.ShouldBeFalse();
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
    }

    private static void Elect(ReplicaCluster cluster, Replica successor)
    {
        cluster.Turn(successor, static r => r.Leadership.MoveTo(r.Administration.Settings.Name).ShouldBeNull());
        cluster.Run(2_500);
        successor.Leadership.IsLeading.ShouldBeTrue();
    }

    private static ReplicaCluster Formed(int nodes, bool isDurable = true)
    {
        var cluster = new ReplicaCluster(nodes, new ReplicaSettings { Durable = isDurable });
        cluster.Run(3_000);
        cluster.Replicas.ShouldAllBe(static r => r.Ready);
        return cluster;
    }
}
