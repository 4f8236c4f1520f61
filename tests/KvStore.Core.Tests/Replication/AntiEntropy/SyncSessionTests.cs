using System.Text;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.AntiEntropy;

/// <summary>Two keyspaces are compared, and what differs is exchanged.</summary>
public sealed class SyncSessionTests
{
    [Fact]
    public void One_entry_that_differs_among_ten_thousand_is_found_and_its_slot_alone_is_moved()
    {
        using var cluster = ReplicaCluster.Filled(2, 10_000);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        ReplicaCluster.Plant(one, "key:77", "newer", 1 << 20);
        cluster.Turn(other, static r => r.Administration.Repair().ShouldBe(1));
        var seen = cluster.DeliverSeen();
        ReplicaCluster.Get(other, "key:77").ShouldBe("newer");
        cluster.CheckIdentical();
        seen.OfType<TransferRequest>().Select(static m => m.Step).ShouldBe([TransferStep.List, TransferStep.Wanted]);
        seen.OfType<TransferRequest>().ShouldAllBe(static m => m.Slots.Count == 1);
        seen.OfType<DigestRequest>()
            .Count()
            .ShouldBe(3, "the partitions, then the slots of one, then once more the slot that differed");
        seen.OfType<DigestReply>().Last().Digests.Length.ShouldBe(1);
        seen.OfType<TransferChunk>().First().Count.ShouldBeLessThan(10);
        seen.OfType<TransferChunk>().Last().Count.ShouldBe(1);
        seen.OfType<RepairInvite>().ShouldBeEmpty();
        (other.Status.Counters.SlotsDiffering, other.Status.Counters.RepairedEntries).ShouldBe((1, 1));
    }

    [Fact]
    public void What_only_the_receiver_has_comes_to_the_donor_by_an_invitation_and_there_it_ends()
    {
        using var cluster = ReplicaCluster.Filled(2, 1_000);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        ReplicaCluster.Plant(one, "from one", "1", 1);
        ReplicaCluster.Plant(other, "from other", "2", 2);
        cluster.Turn(other, static r => r.Administration.Repair());
        var seen = cluster.DeliverSeen();
        ReplicaCluster.Get(one, "from other").ShouldBe("2");
        ReplicaCluster.Get(other, "from one").ShouldBe("1");
        cluster.CheckIdentical();
        seen.OfType<RepairInvite>().ShouldHaveSingleItem();
        (one.Status.Counters.RepairedEntries, other.Status.Counters.RepairedEntries).ShouldBe((1, 1));
    }

    [Fact]
    public void An_invited_replica_does_not_invite_whatever_it_has_by_then()
    {
        using var cluster = ReplicaCluster.Filled(2, 100);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        ReplicaCluster.Plant(other, "from other", "2", 2);
        cluster.Turn(other, static r => r.Administration.Repair());
        while (one.Status.CurrentSyncSession is not { Reason: SyncSessionReason.Invited })
            cluster.Deliver(0);
        // In the slot that is being received, so that it differs afterwards.
        for (var more = 0; one.Status.CurrentSyncSession is not null; more++)
        {
            ReplicaCluster.Plant(one, "{from other}" + more, "v", more);
            cluster.Deliver(0);
        }
        cluster.DeliverSeen().ShouldNotContain(static m => m is RepairInvite);
    }

    [Fact]
    public void A_flush_version_that_one_of_them_lacks_crosses_either_way()
    {
        foreach (var (receiver, keys) in new[] { (0, 100), (1, 100), (0, 0), (1, 0) })
        {
            using var cluster = ReplicaCluster.Filled(2, keys);
            cluster.Replicas[0].Persistence.Restore(new FlushVersionItem(new VersionStamp(ulong.MaxValue / 2, new(1))));
            cluster.Turn(cluster.Replicas[receiver], static r => r.Administration.Repair());
            cluster.DeliverSeen();
            cluster.Replicas.ShouldAllBe(static r => r.Data.Count == 0);
            cluster.CheckIdentical();
        }
    }

    [Fact]
    public void Equal_versions_with_unequal_contents_are_found_counted_and_evened_out_from_either_side()
    {
        foreach (var receiver in new[] { 0, 1 })
        {
            using var cluster = ReplicaCluster.Filled(2, 1_000);
            ReplicaCluster.Plant(cluster.Replicas[0], "rotten", "one", 5);
            ReplicaCluster.Plant(cluster.Replicas[1], "rotten", "other", 5);
            cluster.Turn(cluster.Replicas[receiver], static r => r.Administration.Repair());
            cluster.DeliverSeen();
            cluster.CheckIdentical();
            ReplicaCluster.Get(cluster.Replicas[0], "rotten")
                .ShouldBe(ReplicaCluster.Get(cluster.Replicas[1], "rotten"));
            cluster.Replicas.Sum(static r => r.Status.Counters.Diverged).ShouldBeGreaterThan(0);
        }
    }

    [Fact]
    public void A_session_under_writes_that_never_pause_ends()
    {
        using var cluster =
            ReplicaCluster.Filled(2, 2_000, new ReplicaSettings { MessageBytes = 512, RepairPauseMs = 0 });
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var random = new Random(4);
        for (var i = 0; i < 300; i++)
            ReplicaCluster.Plant(one, "more:" + i, "v", i);
        cluster.Turn(other, static r => r.Administration.Repair());
        var deliveries = 0;
        while (other.Status.CurrentSyncSession is not null)
        {
            deliveries++.ShouldBeLessThan(20_000);
            foreach (var replica in cluster.Replicas)
                cluster.Turn(replica, r => ReplicaCluster.Set(r, "key:" + random.Next(2_000), "w"));
            // Sessions make headway beside a stream that is always three messages late.
            cluster.Deliver(0);
            cluster.Deliver(
                cluster.UnderWay.FindIndex(static m => m.Message is not Mutations) is >= 0 and var at ? at : 0);
        }
        cluster.Run(2_000);
        cluster.CheckIdentical();
        cluster.Replicas.Sum(static r => r.Status.Counters.SyncSessionsCompleted).ShouldBeLessThan(12);
    }

    [Fact]
    public void What_a_session_changed_is_written_before_what_it_claims_and_one_that_changed_nothing_writes_nothing()
    {
        using var cluster =
            ReplicaCluster.Filled(2, 1_000, new ReplicaSettings { Durable = true, BacklogBytes = 2_000 });
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var written = new List<LogItem>();
        cluster.Logged = (replica, item) =>
        {
            if (replica == other && item is not (ClockReservationItem or VoterItem))
                written.Add(item);
        };
        cluster.Turn(other, static r => r.Administration.Repair());
        cluster.DeliverSeen();
        written.ShouldBeEmpty();

        cluster.Loses = static (_, _, m) => m is Mutations;
        for (var i = 0; i < 100; i++)
            cluster.Turn(one, r => ReplicaCluster.Set(r, "key:" + i, "again"));
        cluster.Loses = static (_, _, _) => false;
        var repaired = other.Status.Counters.RepairedEntries;
        cluster.Run(2_000);
        cluster.CheckIdentical();
        other.Status.Counters.RepairedEntries.ShouldBe(repaired + 100);
        written[..^1].ShouldAllBe(static i => i is EntriesItem);
        written.OfType<EntriesItem>().Sum(static i => i.Count).ShouldBe(100, "no more than what was new");
        written[^1].ShouldBeOfType<CoveredItem>().Vector[one.Incarnation].Number.ShouldBe(one.Status.LastNumber);
    }

    [Fact]
    public void Answers_that_overtake_each_other_claim_no_more_than_the_earliest_of_them()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.Run(1_500);
        var donor = cluster.Replicas[0];
        for (var i = 0; i < 200; i++)
            cluster.Turn(donor, r => ReplicaCluster.Set(r, "key:" + i, "v"));
        var joiner = cluster.Start();
        cluster.DeliverUntil<TransferRequest>();
        cluster.UnderWay.Count(static m => m.Message is TransferRequest).ShouldBe(4);
        cluster.DeliverFirst<TransferRequest>(donor);
        // This lies in what the first answer has passed, and the joiner never hears of it but by its number.
        var first = Enumerable.Range(0, 200)
            .First(static i => Slot.Of(Encoding.UTF8.GetBytes("key:" + i)) < Slot.Count / 4);
        cluster.Turn(donor, r => ReplicaCluster.Set(r, "key:" + first, "later"));
        cluster.UnderWay.RemoveAll(static m => m.Message is Mutations);
        for (var i = 0; i < 3; i++)
            cluster.DeliverFirst<TransferRequest>(donor);
        while (cluster.UnderWay.FindLastIndex(static m => m.Message is TransferChunk) is >= 0 and var at)
            cluster.Deliver(at);
        joiner.Ready.ShouldBeTrue();
        ReplicaCluster.Get(joiner, "key:" + first).ShouldBe("v");
        joiner.Status.Vector()[donor.Incarnation].Number.ShouldBe(200);
        cluster.Run(2_000);
        cluster.CheckIdentical();
    }

    [Fact]
    public void What_lies_beyond_a_hole_reaches_all_and_the_hole_is_filled_when_its_origin_is_back()
    {
        using var cluster = ReplicaCluster.Filled(3, 10);
        var (away, lucky, unlucky) = (cluster.Replicas[2], cluster.Replicas[1], cluster.Replicas[0]);
        var before = away.Status.LastNumber;
        cluster.Turn(away, static r => ReplicaCluster.Set(r, "lost", "to all"));
        cluster.UnderWay.Clear();
        cluster.Turn(away, static r => ReplicaCluster.Set(r, "reaches", "one"));
        cluster.UnderWay.RemoveAll(m => m.To != lucky.Incarnation);
        cluster.DeliverFirst<Mutations>(lucky);
        cluster.Loses = (from, to, _) => from == away.Incarnation || to == away.Incarnation;
        cluster.Remove(away.Member);
        cluster.Run(3_000);
        ReplicaCluster.Get(unlucky, "reaches").ShouldBe("one");
        lucky.Status.Vector()[away.Incarnation].Number.ShouldBe(before, "it may not claim what it does not hold");

        cluster.Loses = static (_, _, _) => false;
        cluster.Join(away);
        cluster.Run(3_000);
        cluster.Replicas.ShouldAllBe(r => ReplicaCluster.Get(r, "lost") == "to all");
        cluster.Replicas.ShouldAllBe(r => r.Status.Vector()[away.Incarnation].Number == before + 2);
        cluster.CheckIdentical();
    }
}
