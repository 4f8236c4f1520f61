using System.Text;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Consistency;

public sealed class QuorumTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void What_one_node_has_acknowledged_another_reads_though_nothing_was_published(bool isDurable)
    {
        using var cluster = Formed(3, isDurable);
        var client = new QuorumClient(cluster);
        cluster.Loses = (_, to, message) => message is Mutations && to == cluster.Replicas[2].Incarnation;
        client.Set(cluster.Replicas[0], "k", "1").ShouldBe("OK");
        ReplicaCluster.Get(cluster.Replicas[2], "k").ShouldBeNull();
        client.Get(cluster.Replicas[2], "k").ShouldBe("1");
    }

    [Fact]
    public void A_later_write_wins_though_the_clock_of_its_node_is_behind()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        cluster.AheadMs[cluster.Replicas[0]] = 30_000;
        cluster.Loses = (_, to, message) => message is Mutations && to == cluster.Replicas[2].Incarnation;
        client.Set(cluster.Replicas[0], "k", "earlier").ShouldBe("OK");
        client.Set(cluster.Replicas[2], "k", "later").ShouldBe("OK");
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        cluster.CheckIdentical();
        ReplicaCluster.Get(cluster.Replicas[0], "k").ShouldBe("later");
    }

    [Fact]
    public void A_string_takes_the_place_of_the_hash_that_the_voters_have_whatever_their_clocks()
    {
        using var cluster = Formed(3);
        var (ahead, setter) = (cluster.Replicas[0], cluster.Replicas[2]);
        // It knows of the hash, so the voters send it no field: only their clocks tell of the newer one.
        cluster.Turn(setter, static r => r.Data.Set(new StorageKey(0, "k"u8, KeyType.Hash, "g"u8).ToArray(), "v"u8));
        cluster.DeliverAll();
        cluster.AheadMs[ahead] = 30_000;
        cluster.Loses = (_, to, message) => message is Mutations && to == setter.Incarnation;
        cluster.Turn(ahead, static r => r.Data.Set(new StorageKey(0, "k"u8, KeyType.Hash, "f"u8).ToArray(), "v"u8));
        cluster.DeliverAll();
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
        var (writer, deleter) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.AheadMs[writer] = 30_000;
        cluster.Loses = (_, to, message) => message is Mutations && to == deleter.Incarnation;
        cluster.Turn(writer, static r => r.Data.Set(new StorageKey(0, "k"u8, KeyType.Hash, "f"u8).ToArray(), "v"u8));
        cluster.DeliverAll();
        new QuorumClient(cluster).Delete(deleter, "k").ShouldBe("1");
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        cluster.CheckIdentical();
        writer.Data.CountMembers("k"u8).Live.ShouldBe(0);
    }

    [Fact]
    public void A_node_that_may_delete_the_string_under_a_hash_knows_another_field_of_it()
    {
        using var cluster = Formed(3);
        var (deleter, writer) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Loses = static (_, _, message) => message is Mutations;
        ReplicaCluster.Set(deleter, "k", "string");
        cluster.AheadMs[writer] = 1_000;
        cluster.Turn(writer, static r => r.Data.Set(Field("f1"), "v"u8));
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        cluster.Loses = (_, to, message) => message is Mutations && to == deleter.Incarnation;
        cluster.Turn(writer, static r => r.Data.Set(Field("f2"), "v"u8));
        cluster.DeliverAll();
        deleter.Data.CountMembers("k"u8).Live.ShouldBe(1);
        var client = new QuorumClient(cluster);
        client.Await(client.Ask(deleter, "k", Field("f1")));
        deleter.Data.CountMembers("k"u8).Live.ShouldBe(2);

        static byte[] Field(string name) =>
            new StorageKey(0, "k"u8, KeyType.Hash, Encoding.UTF8.GetBytes(name)).ToArray();
    }

    [Fact]
    public void What_was_read_once_is_read_again_though_its_writer_is_gone()
    {
        using var cluster = Formed(5);
        var client = new QuorumClient(cluster);
        var (writer, reader) = (cluster.Replicas[0], cluster.Replicas[1]);
        client.Set(writer, "k", "old").ShouldBe("OK");
        // At level one, and one other node alone has it.
        cluster.Loses = (_, to, message) => message is Mutations or ReplicaStatus && to != reader.Incarnation;
        cluster.Turn(writer, static r => ReplicaCluster.Set(r, "k", "new"));
        cluster.DeliverAll();
        client.Get(reader, "k").ShouldBe("new");
        cluster.Kill(writer);
        cluster.Kill(reader);
        client.Get(cluster.Replicas[0], "k").ShouldBe("new");
    }

    [Fact]
    public void The_minority_says_that_nothing_was_applied_and_the_majority_goes_on()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        var alone = cluster.Replicas[0];
        cluster.Loses = (from, to, _) => from == alone.Incarnation || to == alone.Incarnation;
        foreach (var other in cluster.Replicas.Skip(1).ToList())
            cluster.Turn(alone, r => r.MemberUnreachable(other.Member));
        client.Set(alone, "k", "1").ShouldBe(
            "NOQUORUM needed replies from 2 of 3 voters, got: n1; not applied");
        ReplicaCluster.Get(alone, "k").ShouldBeNull();
        client.Set(cluster.Replicas[1], "k", "2").ShouldBe("OK");
        new QuorumClient(cluster, ConsistencyLevel.All)
            .Get(cluster.Replicas[1], "k")
            .ShouldStartWith("NOQUORUM needed replies from 3 of 3");
    }

    [Fact]
    public void A_write_whose_majority_went_away_may_or_may_not_have_been_applied()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        cluster.Loses = static (_, _, message) => message is QuorumHold;
        client.Set(cluster.Replicas[0], "k", "1").ShouldBe(
            "TIMEOUT needed acknowledgements from 2 of 3 voters, got: n1; it may or may not have been applied");
    }

    [Fact]
    public void What_a_majority_has_on_disk_is_read_without_a_second_round()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        client.Set(cluster.Replicas[0], "k", "1").ShouldBe("OK");
        cluster.Run(1_000);
        var holds = 0;
        cluster.Loses = (_, _, message) => message is QuorumHold && ++holds < 0;
        client.Get(cluster.Replicas[1], "k").ShouldBe("1");
        holds.ShouldBe(0);
    }

    [Fact]
    public void A_deletion_and_a_flush_are_read_as_any_write()
    {
        using var cluster = Formed(3);
        var client = new QuorumClient(cluster);
        client.Set(cluster.Replicas[0], "k", "1").ShouldBe("OK");
        client.Set(cluster.Replicas[0], "l", "1").ShouldBe("OK");
        cluster.Run(1_000);
        cluster.Loses = (_, to, message) => message is Mutations && to == cluster.Replicas[2].Incarnation;
        client.Delete(cluster.Replicas[0], "k").ShouldBe("1");
        client.Get(cluster.Replicas[2], "k").ShouldBe("(nil)");
        cluster.Turn(cluster.Replicas[0], static r => r.Data.FlushAll());
        cluster.DeliverAll();
        client.Get(cluster.Replicas[2], "l").ShouldBe("(nil)");
    }

    [Fact]
    public void A_write_is_acknowledged_when_it_has_come_and_not_when_it_was_sent()
    {
        using var cluster = Formed(3);
        // A session brings it at last.
        cluster.Loses = static (_, _, message) => message is Mutations;
        new QuorumClient(cluster).Set(cluster.Replicas[0], "k", "1").ShouldBe("OK");
        cluster.Replicas.Count(static r => ReplicaCluster.Get(r, "k") == "1").ShouldBeGreaterThanOrEqualTo(2);
    }

    [Fact]
    public void What_a_power_cut_would_take_from_the_voters_is_synced_before_it_is_shown()
    {
        using var cluster = Formed(3);
        var holds = 0;
        cluster.Loses = (_, _, message) => message is QuorumHold && ++holds < 0;
        cluster.Syncs = static _ => false;
        cluster.Turn(cluster.Replicas[0], static r => ReplicaCluster.Set(r, "k", "new"));
        cluster.DeliverAll();
        cluster.Syncs = static _ => true;
        new QuorumClient(cluster).Get(cluster.Replicas[1], "k").ShouldBe("new");
        holds.ShouldBeGreaterThan(0);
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
            hearsAll ? "NOQUORUM needed replies from 2 of 3" : "NOQUORUM needed replies from 2 of 2");

        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
        client.Get(behind, "k").ShouldBe("1");
    }

    [Fact]
    public void The_answer_of_a_voter_that_has_lost_its_data_since_does_not_count()
    {
        using var cluster = new ReplicaCluster(5, new ReplicaSettings { Durable = true, QuorumTimeoutMs = 15_000 });
        cluster.Run(10_000);
        var client = new QuorumClient(cluster);
        var (writer, emptied, late) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var read = client.Ask(writer, "k");
        client.Await(read);
        var asked = emptied.Incarnation;
        cluster.Loses = (_, to, message) => message is QuorumHold && to != asked;
        QuorumRound hold = null!;
        cluster.Turn(writer, r =>
        {
            ReplicaCluster.Set(r, "k", "1");
            hold = r.Quorum.JoinHold(read, 1, 1, ConsistencyLevel.Quorum, hasWritten: true)!;
        });
        cluster.Run(500);

        cluster.Kill(emptied);
        cluster.Start("n2");
        cluster.Turn(writer, static r => r.Administration.Forget("n2").ShouldBeNull());
        cluster.Run(500);
        asked = late.Incarnation;
        client.Await(hold);

        hold.Failure.ShouldNotBeNull()
            .ShouldStartWith("TIMEOUT needed acknowledgements from 3 of 5 voters, got: n1, n3;");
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
        cluster.Loses = (_, to, message) => message is DigestReply && to == away.Incarnation;
        cluster.Run(10_000);
        away.Quorum.IsVoting.ShouldBeFalse();
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Quorum.IsVoting);
    }

    [Fact]
    public void What_is_read_often_goes_to_the_voters_once_and_too_much_at_once_is_refused()
    {
        using var cluster = new ReplicaCluster(
            3, new ReplicaSettings { Durable = true, LongestMessageBytes = 10_000 });
        cluster.Run(3_000);
        var (writer, reader) = (cluster.Replicas[0], cluster.Replicas[1]);
        // One other replica alone has them.
        cluster.Loses = (_, to, message) => message is Mutations && to != reader.Incarnation;
        cluster.Turn(writer, static r => ReplicaCluster.Set(r, "k", new string('x', 6_000)));
        cluster.Turn(writer, static r => ReplicaCluster.Set(r, "l", new string('y', 6_000)));
        cluster.DeliverAll();
        cluster.Loses = (from, to, _) => from == writer.Incarnation || to == writer.Incarnation;
        Hold("k", "k", "k").ShouldBeNull();
        Hold("k", "l").ShouldNotBeNull().ShouldStartWith("ERR read repair of 12002 bytes exceeds the message size");

        string? Hold(params string[] keys)
        {
            var client = new QuorumClient(cluster);
            var read = reader.Quorum.JoinRead();
            foreach (var key in keys)
                read.Add(Encoding.UTF8.GetBytes(key));
            read.Raise(ConsistencyLevel.Quorum);
            cluster.Turn(reader, static _ => { });
            client.Await(read);
            QuorumRound? hold = null;
            cluster.Turn(
                reader,
                r => hold = r.Quorum.JoinHold(read, 1, keys.Length, ConsistencyLevel.Quorum, hasWritten: false));
            client.Await(hold!);
            return hold!.Failure;
        }
    }

    private static ReplicaCluster Formed(int nodes, bool isDurable = true)
    {
        var cluster = new ReplicaCluster(nodes, new ReplicaSettings { Durable = isDurable });
        cluster.Run(3_000);
        cluster.Replicas.ShouldAllBe(static r => r.Ready);
        return cluster;
    }
}
