using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.MutationStreams;

public sealed class SessionTests
{
    [Fact]
    public void What_was_written_on_one_node_is_awaited_on_another()
    {
        using var cluster = CollectionTests.Started(3);
        cluster.Turn(cluster.Replicas[0], static r => ReplicaCluster.Set(r, "k", "v"));
        var session = Taken(cluster.Replicas[0]);
        cluster.Replicas[1].Quorum.StandingOf(session).ShouldBe(SessionStanding.Behind);

        cluster.DeliverAll();
        cluster.Replicas[1].Quorum.StandingOf(session).ShouldBe(SessionStanding.Held);
        ReplicaCluster.Get(cluster.Replicas[1], "k").ShouldBe("v");
    }

    [Fact]
    public void What_came_behind_a_gap_was_seen_as_well()
    {
        using var cluster = CollectionTests.Started(3);
        var (writer, reader, other) = (cluster.Replicas[2], cluster.Replicas[1], cluster.Replicas[0]);
        cluster.Loses = (_, to, m) => m is BackfillRequest
            || (m is Mutations { First: 1 } && to == reader.Incarnation)
            || (m is Mutations { First: 2 } && to == other.Incarnation);
        cluster.Turn(writer, static r => ReplicaCluster.Set(r, "one", "1"));
        cluster.Turn(writer, static r => ReplicaCluster.Set(r, "two", "2"));
        cluster.DeliverAll();
        ReplicaCluster.Get(reader, "two").ShouldBe("2");

        other.Quorum.StandingOf(Taken(reader)).ShouldBe(SessionStanding.Behind);
    }

    [Fact]
    public void What_was_lost_with_its_node_is_said_to_be()
    {
        using var cluster = CollectionTests.Started(3);
        var (dead, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(dead, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.DeliverAll();
        cluster.Loses = (from, _, m) => from == dead.Incarnation && m is Mutations;
        cluster.Turn(dead, static r => ReplicaCluster.Set(r, "k", "w"));
        var session = Taken(dead);
        cluster.Kill(dead);
        cluster.Run(2_000);
        other.Quorum.StandingOf(session).ShouldBe(SessionStanding.Behind, "it may come back");

        cluster.Turn(other, r => r.Administration.Forget(r.Status.NameOf(dead.Incarnation)).ShouldBeNull());
        cluster.Run(5_000);
        other.Quorum.StandingOf(session).ShouldBe(SessionStanding.Lost);
    }

    [Fact]
    public void What_lies_behind_a_hole_does_not_stand_for_what_was_lost_in_it()
    {
        using var cluster = CollectionTests.Started(3);
        var (dead, holder, other) = (cluster.Replicas[2], cluster.Replicas[1], cluster.Replicas[0]);
        cluster.Turn(dead, static r => ReplicaCluster.Set(r, "one", "1"));
        cluster.DeliverAll();
        cluster.Loses = (from, to, m) => from == dead.Incarnation
            && !(to == holder.Incarnation && m is Mutations { First: 3 });
        cluster.Turn(dead, static r => ReplicaCluster.Set(r, "two", "2"));
        cluster.DeliverAll();
        cluster.Turn(dead, static r => ReplicaCluster.Set(r, "three", "3"));
        cluster.DeliverAll();
        var (writer, reader) = (Taken(dead), Taken(holder));
        ReplicaCluster.Get(holder, "three").ShouldBe("3");
        cluster.Kill(dead);
        cluster.Turn(holder, r => r.Administration.Forget(r.Status.NameOf(dead.Incarnation)).ShouldBeNull());
        cluster.Run(10_000);

        ReplicaCluster.Get(other, "three").ShouldBe("3");
        cluster.Replicas.Where(r => r != dead).ShouldAllBe(
            r => r.Quorum.StandingOf(writer, true) == SessionStanding.Lost);
        cluster.Replicas.Where(r => r != dead).ShouldAllBe(
            r => r.Quorum.StandingOf(reader, true) == SessionStanding.Held);
    }

    [Fact]
    public void A_write_beyond_a_gap_is_lost_with_its_only_holder_although_a_later_one_survives()
    {
        using var cluster = CollectionTests.Started(3);
        var (writer, holder, other) = (cluster.Replicas[2], cluster.Replicas[1], cluster.Replicas[0]);
        cluster.Loses = (_, to, m) => m is BackfillRequest
            || (m is Mutations { First: var number } && number != (to == holder.Incarnation ? 2 : 3));
        foreach (var key in (string[])["one", "two", "three"])
            cluster.Turn(writer, r => ReplicaCluster.Set(r, key, "v"));
        cluster.DeliverAll();
        var token = Taken(holder);
        holder.Quorum.StandingOf(token).ShouldBe(SessionStanding.Held, "it has shown that write itself");

        foreach (var dead in (Replica[])[writer, holder])
            cluster.Kill(dead);
        foreach (var name in (string[])["n3", "n2"])
            cluster.Turn(other, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Run(10_000);

        (ReplicaCluster.Get(other, "two"), ReplicaCluster.Get(other, "three")).ShouldBe((null, "v"));
        other.Quorum.StandingOf(token, isLate: true).ShouldBe(SessionStanding.Lost);
    }

    [Fact]
    public void Of_a_node_that_is_gone_and_has_left_nothing_all_is_lost()
    {
        using var cluster = CollectionTests.Started(3);
        var (dead, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Loses = (from, _, m) => from == dead.Incarnation && m is Mutations;
        cluster.Turn(dead, static r => ReplicaCluster.Set(r, "k", "v"));
        var session = Taken(dead);
        cluster.Kill(dead);
        cluster.Turn(other, r => r.Administration.Forget(r.Status.NameOf(dead.Incarnation)).ShouldBeNull());
        cluster.Run(5_000);
        other.Quorum.StandingOf(session, isLate: true).ShouldBe(SessionStanding.Lost);
    }

    [Fact]
    public void A_replica_that_was_forgotten_and_does_not_know_it_has_not_what_all_others_had()
    {
        using var cluster = CollectionTests.Started(3);
        var (writer, reader, away) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        cluster.Loses = (from, to, _) => from == away.Incarnation || to == away.Incarnation;
        foreach (var other in (Replica[])[writer, reader])
            cluster.Turn(other, r => r.MemberUnreachable(away.Member));
        cluster.Turn(writer, static r => ReplicaCluster.Set(r, "k", "v"));
        // Tombstones, so that there is something to collect.
        cluster.Turn(writer, static r => ReplicaCluster.Set(r, "gone", "v"));
        cluster.Turn(writer, static r => r.Writes.Delete("gone"u8));
        cluster.Turn(reader, r => r.Administration.Forget(r.Status.NameOf(away.Incarnation)).ShouldBeNull());
        cluster.Run(10_000);

        var session = Taken(reader);
        session.Seen.ShouldNotContain(s => s.Origin == writer.Incarnation, "both have it");
        away.Quorum.StandingOf(session).ShouldBe(SessionStanding.Behind);
        writer.Quorum.StandingOf(session).ShouldBe(SessionStanding.Held);
    }

    [Fact]
    public void What_was_seen_in_another_cluster_is_awaited_and_then_lost()
    {
        using var cluster = CollectionTests.Started(2);
        var session = Taken(cluster.Replicas[0]);
        session = session with { Generation = session.Generation + 1 };
        cluster.Replicas[0].Quorum.StandingOf(session).ShouldBe(SessionStanding.Behind);
        cluster.Replicas[0].Quorum.StandingOf(session, isLate: true).ShouldBe(SessionStanding.Lost);
    }

    [Theory]
    [InlineData("")]
    [InlineData("x")]
    [InlineData("no token")]
    [InlineData("AQEA")]
    [InlineData("AgAA")]
    public void What_is_no_token_is_none(string text) =>
        SessionToken.Parse(Encoding.UTF8.GetBytes(text)).ShouldBeNull();

    // As a client carries it.
    private static SessionToken Taken(Replica replica) =>
        SessionToken.Parse(Encoding.ASCII.GetBytes(replica.Quorum.Session().ToString()))!;
}
