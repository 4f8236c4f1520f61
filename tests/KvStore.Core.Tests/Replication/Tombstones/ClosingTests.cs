using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Tombstones;

/// <summary>
/// An origin that is gone has left something behind a gap that no replica can fill: who may say that all there is of it
/// is here, and when.
/// </summary>
public sealed class ClosingTests
{
    private const string Beyond = "beyond";

    [Fact]
    public void What_another_has_closed_is_closed_here_only_once_its_keyspace_was_compared()
    {
        using var cluster = CollectionTests.Started(3);
        var (holder, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var dead = LeaveBeyond(cluster, holder);
        cluster.Loses = (from, _, m) => from == other.Incarnation && m is DigestRequest;
        cluster.Turn(holder, r => r.Administration.Forget(dead.Name).ShouldBeNull());
        cluster.Run(5_000);
        holder.Status.Vector()[dead.Incarnation].IsClosed.ShouldBeTrue();
        other.Status.Vector()[dead.Incarnation].IsClosed.ShouldBeFalse();
        ReplicaCluster.Get(other, Beyond).ShouldBeNull();

        ShouldCloseWithAll(cluster, dead.Incarnation);
    }

    [Fact]
    public void A_replica_that_holds_something_beyond_the_gap_is_asked_before_the_origin_is_closed()
    {
        using var cluster = CollectionTests.Started(3);
        var dead = LeaveBeyond(cluster, cluster.Replicas[0]);
        cluster.Loses = static (_, _, m) => m is DigestRequest;
        cluster.Turn(cluster.Replicas[0], r => r.Administration.Forget(dead.Name).ShouldBeNull());
        cluster.Run(5_000);
        cluster.Replicas[1].Status.Vector()[dead.Incarnation].IsClosed.ShouldBeFalse();

        ShouldCloseWithAll(cluster, dead.Incarnation);
    }

    [Fact]
    public void That_an_origin_is_closed_is_told_as_synced_when_it_is_on_disk()
    {
        using var cluster = CollectionTests.Started(3, durable: true);
        var (holder, slow) = (cluster.Replicas[0], cluster.Replicas[1]);
        var dead = LeaveBeyond(cluster, holder);
        cluster.Stalled = slow;
        cluster.Turn(holder, r => r.Administration.Forget(dead.Name).ShouldBeNull());
        cluster.Run(5_000);
        slow.Status.Vector()[dead.Incarnation].IsClosed.ShouldBeTrue();
        slow.Status.Synced[dead.Incarnation].IsClosed.ShouldBeFalse();

        cluster.Stalled = null;
        cluster.Run(1_000);
        slow.Status.Synced[dead.Incarnation].IsClosed.ShouldBeTrue();
    }

    [Fact]
    public void A_session_that_began_before_the_origin_was_known_to_be_gone_closes_nothing()
    {
        using var cluster = CollectionTests.Started(3);
        var (donor, receiver, dying) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var name = dying.Status.NameOf(dying.Incarnation);
        cluster.Turn(donor, static r => ReplicaCluster.Set(r, "differs", "v"));
        cluster.UnderWay.Clear();
        cluster.Turn(receiver, r => r.Receive(new RepairInvite(donor.Incarnation)));
        while (!cluster.UnderWay.Exists(static m => m.Message is DigestRequest { Partition: not DigestRequest.Root }))
            cluster.Deliver(0);
        // The partitions are compared; what the donor takes now shows in one that was equal.
        var late = WriteBeyond(cluster, dying, donor);
        cluster.Turn(donor, r => r.Receive(late));
        cluster.Kill(dying);
        cluster.Turn(donor, r => r.Administration.Forget(name).ShouldBeNull());
        while (cluster.UnderWay.FindIndex(static m => m.Message is not DigestRequest) is var other and >= 0)
            cluster.Deliver(other);
        receiver.Status.Registry.Hash.ShouldBe(donor.Status.Registry.Hash);
        receiver.Status.CurrentSyncSession.ShouldNotBeNull();
        cluster.Loses = (from, _, m) =>
            from == receiver.Incarnation && m is DigestRequest { Partition: DigestRequest.Root };
        cluster.Run(3_000);
        receiver.Status.Counters.SyncSessionsCompleted.ShouldBeGreaterThan(0);
        ReplicaCluster.Get(receiver, "differs").ShouldBe("v");
        receiver.Status.Vector()[dying.Incarnation].IsClosed.ShouldBeFalse(
            "the donor had more of it when the session ended than when it began");

        ShouldCloseWithAll(cluster, dying.Incarnation);
    }

    [Fact]
    public void No_session_begins_with_a_replica_that_does_not_know_yet_who_is_gone()
    {
        using var cluster = CollectionTests.Started(3);
        var (donor, receiver, dying) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var name = dying.Status.NameOf(dying.Incarnation);
        var late = WriteBeyond(cluster, dying, donor);
        cluster.Kill(dying);
        cluster.Loses = (_, to, m) => to == donor.Incarnation && m is RegistryUpdate;
        cluster.Turn(receiver, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Turn(receiver, r => r.Receive(new RepairInvite(donor.Incarnation)));
        cluster.DeliverAll();
        // Under way since before its origin was gone, and taken by one who has not heard of that.
        cluster.Turn(donor, r => r.Receive(late));
        ReplicaCluster.Get(donor, Beyond).ShouldBe("v");
        cluster.Loses = (from, _, m) => from == receiver.Incarnation && m is DigestRequest;
        cluster.Run(3_000);
        receiver.Status.Registry.Hash.ShouldBe(donor.Status.Registry.Hash);
        receiver.Status.Vector()[dying.Incarnation].IsClosed.ShouldBeFalse(
            "the donor has more of it than when it was asked");

        ShouldCloseWithAll(cluster, dying.Incarnation);
    }

    [Fact]
    public void Nothing_is_closed_by_what_was_said_before_its_sayer_knew_who_is_gone()
    {
        using var cluster = CollectionTests.Started(3);
        var (holder, other, dying) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var name = dying.Status.NameOf(dying.Incarnation);
        cluster.Turn(dying, static r => ReplicaCluster.Set(r, "known", "v"));
        cluster.Run(1_000);
        var late = WriteBeyond(cluster, dying, holder);
        cluster.Kill(dying);
        cluster.Loses = (_, to, m) => to == holder.Incarnation && m is RegistryUpdate;
        cluster.Turn(other, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Run(3_000);
        other.Status.Vector()[dying.Incarnation].IsClosed.ShouldBeFalse(
            "one has not heard yet, and takes what is still under way");
        cluster.Turn(holder, r => r.Receive(late));
        ReplicaCluster.Get(holder, Beyond).ShouldBe("v");

        ShouldCloseWithAll(cluster, dying.Incarnation);
    }

    [Theory]
    [InlineData(ProtocolVersion.Oldest)]
    [InlineData(ProtocolVersion.Newest)]
    public void A_replica_that_has_lost_what_it_had_closed_gives_up_what_it_has_though_it_holds_every_number(
        byte protocol)
    {
        using var cluster = CollectionTests.Started(3, new() { NewestProtocol = protocol }, durable: true);
        var (holder, loser, dying) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var name = dying.Status.NameOf(dying.Incarnation);
        List<LogItem> written = [.. cluster.Written(loser).OfType<MutationsItem>()];
        cluster.Logged = (replica, item) =>
        {
            if (replica == loser)
                written.Add(item);
        };
        var known = loser.Status.Registry;
        cluster.Turn(holder, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        var (before, clock) = (written.ToList(), holder.Status.Vector());
        cluster.Turn(dying, static r => ReplicaCluster.Set(r, "lost", "v"));
        cluster.UnderWay.Clear();
        cluster.Turn(dying, static r => r.Writes.Delete("k"u8).ShouldBeTrue());
        cluster.DeliverFirst<Mutations>(holder);
        cluster.Kill(dying);
        cluster.Turn(holder, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Run(10_000);
        cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 0);

        // At protocol 21 the forgetting takes numbers of consensus, whose lack alone would show the loss.
        var commits = holder.Quorum.Sequencer.Origin;
        before.AddRange(written[before.Count..].OfType<MutationsItem>().Where(item => item.Message.Origin == commits));
        cluster.Kill(loser);
        var again = cluster.StartUnseen("n2", loser.Status.ReplicaId);
        again.Persistence.Restore(new RegistryItem(known.Bytes));
        again.Persistence.Restore(new ReadyItem());
        foreach (var item in before)
            again.Persistence.Restore(item);
        ReplicaCluster.Get(again, "k").ShouldBe("v");
        again.Status.Vector().Covers(clock).ShouldBeTrue();
        cluster.Join(again);
        cluster.Run(10_000);
        (again.Ready, again.Status.Counters.Rebuilds).ShouldBe((true, 1));
        cluster.Replicas.ShouldAllBe(static r => ReplicaCluster.Get(r, "k") == null);
        cluster.CheckIdentical();
    }

    /// <summary>The last replica dies, having left to one what no replica can number.</summary>
    private static (IncarnationId Incarnation, string Name) LeaveBeyond(ReplicaCluster cluster, Replica holder)
    {
        var dying = cluster.Replicas[^1];
        var name = dying.Status.NameOf(dying.Incarnation);
        cluster.Turn(holder, r => r.Receive(WriteBeyond(cluster, dying, holder)));
        cluster.Kill(dying);
        ReplicaCluster.Get(holder, Beyond).ShouldBe("v");
        return (dying.Incarnation, name);
    }

    /// <summary>A write that is lost, and another behind it, which no replica has received yet.</summary>
    private static Mutations WriteBeyond(ReplicaCluster cluster, Replica dying, Replica to)
    {
        cluster.Turn(dying, static r => ReplicaCluster.Set(r, "lost", "v"));
        cluster.UnderWay.RemoveAll(m => m.From == dying.Incarnation);
        cluster.Turn(dying, static r => ReplicaCluster.Set(r, Beyond, "v"));
        var message = cluster.UnderWay.First(
            m => m.From == dying.Incarnation && m.To == to.Incarnation && m.Message is Mutations).Message;
        cluster.UnderWay.RemoveAll(m => m.From == dying.Incarnation);
        return (Mutations)message;
    }

    private static void ShouldCloseWithAll(ReplicaCluster cluster, IncarnationId origin)
    {
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        cluster.Replicas.ShouldAllBe(r => r.Status.Vector()[origin].IsClosed && ReplicaCluster.Get(r, Beyond) == "v");
        cluster.CheckIdentical();
    }
}
