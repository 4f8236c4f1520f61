using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication.MutationStreams;

/// <summary>
/// What comes from a replica that is not registered stays out, and who is not registered any more comes back as
/// another.
/// </summary>
public sealed class OriginFilterTests
{
    [Fact]
    public void Mutations_of_a_live_peer_that_is_not_registered_are_taken_only_of_a_registered_one_that_holds_them()
    {
        using var cluster = CollectionTests.Started(2);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        var stranger = new Mutations(new(0x999), 1, 1, Record("k", new(0x999)));
        cluster.Turn(one, static r => r.MemberUp("stranger#1"));
        cluster.Turn(
            one,
            static r =>
                r.Receive(
                    new ReplicaStatus(new(0x999), "stranger#1", "stranger", Ready: true, 1, VersionVector.Empty)));
        cluster.Turn(one, r => r.Receive(stranger));
        (ReplicaCluster.Get(one, "k"), one.Status.Counters.Late).ShouldBe((null, 1));

        var says = cluster.Replicas[1].Status.Vector().Append(new(new(0x999), new OriginMark(1, 0)));
        var status = new ReplicaStatus(other.Incarnation, other.Member, "n2", Ready: true, 1, new VersionVector(says))
        {
            ReplicaId = other.Status.ReplicaId,
            Registry = one.Status.Registry.Hash + 1,
            Generation = one.Status.Registry.Generation,
        };
        cluster.Turn(one, r => r.Receive(status));
        cluster.Turn(one, r => r.Receive(stranger));
        ReplicaCluster.Get(one, "k").ShouldBeNull("that one knows another registry, in which it may not be gone");
        cluster.Turn(one, r => r.Receive(status with { Registry = one.Status.Registry.Hash }));
        cluster.Turn(one, r => r.Receive(stranger));
        ReplicaCluster.Get(one, "k").ShouldBe("v");
    }

    [Fact]
    public void A_replica_that_is_forgotten_while_it_loads_loads_again_as_another()
    {
        using var cluster = CollectionTests.Started(2, new ReplicaSettings { MessageBytes = 300 });
        var (donor, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        for (var i = 0; i < 100; i++)
            cluster.Turn(donor, r => ReplicaCluster.Set(r, "key:" + i, new string('v', 50)));
        cluster.Run(1_000);
        var loader = cluster.Start();
        while (loader.Status.Counters.TransferredEntries < 20)
            cluster.Deliver(0);
        var (start, store) = (loader.Incarnation, loader.Status.ReplicaId);
        cluster.Turn(other, r => r.MemberUnreachable(loader.Member));
        cluster.Turn(other, r => r.Administration.Forget(loader.Status.NameOf(loader.Incarnation)).ShouldBeNull());
        cluster.Turn(other, r => r.MemberUp(loader.Member));
        cluster.Run(5_000);
        loader.Ready.ShouldBeTrue();
        loader.Incarnation.ShouldNotBe(start);
        loader.Status.ReplicaId.ShouldNotBe(store);
        cluster.Replicas.ShouldAllBe(
            r => !r.Status.Registry.IsCurrent(start) && r.Status.Registry.Find(store)!.Forgotten);
        cluster.CheckIdentical();
    }

    [Fact]
    public void One_that_only_a_forgotten_replica_knew_is_forgotten_as_well()
    {
        using var cluster = CollectionTests.Started(3);
        var (one, other, donor) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        cluster.Turn(one, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        var name = donor.Status.NameOf(donor.Incarnation);
        cluster.Loses = (from, to, _) =>
            from == one.Incarnation || to == one.Incarnation || from == other.Incarnation || to == other.Incarnation;
        foreach (var replica in new[] { one, other })
        {
            cluster.Turn(replica, r => r.MemberRemoved(donor.Member));
            cluster.Turn(donor, r => r.MemberRemoved(replica.Member));
        }
        var stranger = cluster.StartUnseen();
        cluster.Introduce(stranger, donor);
        cluster.Turn(stranger, static r => r.MemberUp(r.Member));
        cluster.Run(3_000);
        stranger.Ready.ShouldBeTrue();
        cluster.Turn(stranger, static r => ReplicaCluster.Set(r, "k", "of the stranger"));
        cluster.Run(1_000);
        cluster.Kill(donor);

        // One and the other forget the donor, delete, and collect: nothing that they know of held the watermark back.
        cluster.Loses = (from, to, _) => from == stranger.Incarnation || to == stranger.Incarnation;
        cluster.Turn(one, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Turn(one, static r => r.Writes.Delete("k"u8));
        cluster.Run(5_000);
        one.Data.EntryCount.ShouldBe(0);

        cluster.Loses = static (_, _, _) => false;
        cluster.Introduce(stranger, one);
        cluster.Introduce(stranger, other);
        cluster.Run(5_000);
        stranger.Status.Counters.Rebuilds.ShouldBe(1);
        cluster.Replicas.ShouldAllBe(
            static r => r.Ready && r.Data.EntryCount == 0 && r.Status.Counters.BelowCollected == 0);
        cluster.CheckIdentical();
    }

    [Fact]
    public void A_late_acknowledgement_is_of_the_origin_that_it_names()
    {
        using var cluster = CollectionTests.Started(2);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        for (var i = 0; i < 5; i++)
            cluster.Turn(one, r => ReplicaCluster.Set(r, "key:" + i, "v"));
        cluster.Run(1_000);
        var before = one.Incarnation;
        cluster.Turn(other, r => r.MemberUnreachable(one.Member));
        cluster.Turn(other, r => r.Administration.Forget(one.Status.NameOf(before)).ShouldBeNull());
        cluster.Turn(other, r => r.MemberUp(one.Member));
        cluster.Run(3_000);
        (one.Ready, one.Incarnation == before).ShouldBe((true, false));
        cluster.Loses = static (_, _, m) => m is Mutations;
        for (var i = 0; i < 5; i++)
            cluster.Turn(one, r => ReplicaCluster.Set(r, "again:" + i, "v"));
        cluster.Turn(one, r => r.Receive(new Acknowledge(other.Incarnation, before, 5)));
        one.Status.Peers.Single().Acknowledged.ShouldBe(0, "no other has anything of the new origin");
        cluster.Turn(one, r => r.Receive(new Acknowledge(other.Incarnation, one.Incarnation, 5)));
        one.Status.Peers.Single().Acknowledged.ShouldBe(5);
    }

    [Fact]
    public void The_late_end_of_a_backfill_that_was_asked_for_before_starts_no_session()
    {
        using var cluster = CollectionTests.Started(2);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(one, static r => ReplicaCluster.Set(r, "a", "1"));
        cluster.DeliverAll();
        cluster.Loses = static (_, _, m) => m is Mutations { First: 2 } or BackfillRequest;
        cluster.Turn(one, static r => ReplicaCluster.Set(r, "b", "2"));
        cluster.Turn(one, static r => ReplicaCluster.Set(r, "c", "3"));
        cluster.DeliverAll();
        other.Status.OriginsWithGaps.ShouldBe(1);
        var end = new BackfillEnd(one.Incarnation, one.Incarnation, From: 1, Sent: 0, Applied: 3);
        cluster.Turn(other, r => r.Receive(end));
        (other.Status.CurrentSyncSession, other.Status.SyncSessionsDue).ShouldBe((null, 0));
        end = new BackfillEnd(one.Incarnation, one.Incarnation, From: 2, Sent: 0, Applied: 3);
        cluster.Turn(other, r => r.Receive(end));
        other.Status.CurrentSyncSession.ShouldNotBeNull().Reason.ShouldBe(SyncSessionReason.Gap);
    }

    [Fact]
    public void Nobody_acts_on_what_a_replica_has_learned_of_the_registry_and_not_synced()
    {
        using var cluster = CollectionTests.Started(3, durable: true);
        var (one, other, gone) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        cluster.Turn(gone, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        var name = gone.Status.NameOf(gone.Incarnation);
        cluster.Kill(gone);
        cluster.Stalled = one;
        cluster.Turn(other, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Run(5_000);
        one.Status.Registry.Hash.ShouldBe(other.Status.Registry.Hash);
        other.Status.OpenOrigins.ShouldBe(
            [gone.Incarnation], "the next process of that one may know it as current, and take more of it");
        var joiner = cluster.Start();
        cluster.Run(3_000);
        one.Status.Registry.IsCurrent(joiner.Incarnation).ShouldBeTrue();
        joiner.Status.CurrentSyncSession.ShouldBeNull();
        cluster.Turn(one, r => r.Receive(new DigestRequest(joiner.Incarnation, 1, DigestRequest.Root)));
        cluster.UnderWay.ShouldContain(
            m => m.From == one.Incarnation && m.Message is TransferRefused, "collection would not wait for it");

        cluster.Stalled = null;
        cluster.Run(5_000);
        cluster.Replicas.ShouldAllBe(static r => r.Ready && r.Status.OpenOrigins.Count == 0);
        cluster.CheckIdentical();
    }

    [Fact]
    public void One_that_knows_nobody_of_those_that_are_registered_gives_up_and_forgets_no_other()
    {
        using var cluster = CollectionTests.Started(2);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(other, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        var later = new RegisteredReplica(
            new(0x7001), "later", new(0x7002), 1, Donor: new(0x7000), Durable: true, Complete: true, Forgotten: false);
        cluster.Turn(one, r => r.Receive(new RegistryUpdate(other.Incarnation, r.Status.Registry.With(later))));
        one.Status.Counters.Rebuilds.ShouldBe(1);
        one.Status.Registry.IsCurrent(later.Incarnation).ShouldBeTrue();
    }

    [Fact]
    public void A_full_registry_lets_no_further_replica_in_and_says_what_to_do()
    {
        using var cluster = CollectionTests.Started(1);
        var one = cluster.Replicas[0];
        var registry = one.Status.Registry;
        for (var i = 1UL; i < ReplicaRegistry.MaxEntries; i++)
            registry = registry.With(
                new RegisteredReplica(
                    new(0x10000 + i),
                    $"away{i}",
                    new(100_000 + i),
                    1,
                    one.Status.ReplicaId,
                    Durable: true,
                    Complete: true,
                    Forgotten: false));
        cluster.Turn(one, r => r.Receive(new RegistryUpdate(one.Incarnation, registry)));
        one.Status.Registry.Current.Count().ShouldBe(ReplicaRegistry.MaxEntries);
        var late = cluster.Start();
        cluster.Run(2_000);
        late.Ready.ShouldBeFalse();
        late.Status.Refusal!.ShouldContain("kv forget");
        one.Status.Registry.Current.Count().ShouldBe(ReplicaRegistry.MaxEntries);

        cluster.Turn(one, static r => r.Administration.Forget("away7").ShouldBeNull());
        cluster.Run(2_000);
        (late.Ready, late.Status.Refusal).ShouldBe((true, null));
    }

    [Fact]
    public void A_registration_is_stamped_below_a_clock_reservation_that_is_on_disk()
    {
        using var cluster = CollectionTests.Started(1, durable: true);
        var joiner = cluster.StartUnseen();
        cluster.Stalled = joiner;
        cluster.Join(joiner);
        cluster.Run(2_000);
        joiner.Status.Registry.IsCurrent(joiner.Incarnation).ShouldBeFalse("it has synced no clock reservation");
        cluster.Stalled = null;
        cluster.Run(1_000);
        joiner.Ready.ShouldBeTrue();
    }

    [Fact]
    public void A_complete_keyspace_is_read_though_no_registration_can_be_stamped_and_takes_no_write()
    {
        using var cluster = CollectionTests.Started(1, durable: true);
        var one = cluster.Replicas[0];
        cluster.Turn(one, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        cluster.Kill(one);
        var again = cluster.StartAgain(one.Incarnation);
        cluster.Stalled = again;
        cluster.Join(again);
        cluster.Run(1_000);
        again.Ready.ShouldBeFalse("the disk may only be slow");
        cluster.Run(2_000);
        (again.Ready, ReplicaCluster.Get(again, "k"), again.Status.Registry.IsCurrent(again.Incarnation))
            .ShouldBe((true, "v", false));
        again.Status.Refusal!.ShouldContain("not registered");

        cluster.Stalled = null;
        cluster.Run(500);
        (again.Status.Refusal, again.Status.Registry.IsCurrent(again.Incarnation)).ShouldBe((null, true));
    }

    [Fact]
    public void A_complete_replica_does_not_wait_for_ever_for_one_that_serves_and_can_not_register()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var (full, behind) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(full, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        cluster.Kill(behind);
        cluster.Turn(full, static r => ReplicaCluster.Set(r, "missed", "v"));
        cluster.Run(1_000);
        cluster.Kill(full);
        var again = cluster.StartAgain(full.Incarnation);
        cluster.Stalled = again;
        cluster.Join(again);
        cluster.Run(3_000);
        again.Ready.ShouldBeTrue("it is read from");

        var other = cluster.Join(cluster.StartAgain(behind.Incarnation));
        cluster.Run(2_000);
        other.Ready.ShouldBeFalse("the registration of the one that serves may be on its way");
        cluster.Run(new ReplicaSettings().SilenceMs);
        (other.Ready, other.Status.Refusal).ShouldBe((true, null));
        cluster.Turn(other, static r => ReplicaCluster.Set(r, "meanwhile", "v"));

        cluster.Stalled = null;
        cluster.Run(5_000);
        ReplicaCluster.Get(other, "missed").ShouldBe("v");
        cluster.CheckIdentical();
    }

    [Fact]
    public void A_restored_mutation_beyond_too_many_gaps_is_known_to_be_held()
    {
        using var replica =
            new Replica(new ReplicaSettings { Durable = true }, incarnation: new(1), hashSeed: 1, member: "n1#1");
        replica.Advance(1_000_000);
        for (var i = 0; i <= OriginProgress.MaxRanges; i++)
            replica.Persistence.Restore(
                new MutationsItem(
                    new Mutations(new(7), 2 + (2 * i), 1, Record("key:" + i, new(7), clock: 10UL + (ulong)i))));
        replica.Persistence.Restore(
            new CoveredItem(
                new VersionVector(
                    [
                        new(new(7), new OriginMark(1 + (2 * OriginProgress.MaxRanges), 9UL + OriginProgress.MaxRanges)),
                    ])));
        ReplicaCluster.Get(replica, "key:" + OriginProgress.MaxRanges).ShouldBe("v");
        replica.Status.OpenOrigins.ShouldBe([new IncarnationId(7UL)]);
        replica.Status.OriginsWithGaps.ShouldBe(1);
    }

    private static ReadOnlyMemory<byte> Record(string key, IncarnationId origin, ulong clock = 1)
    {
        var bytes = new byte[100];
        var record = new EntryRecord(
            RecordKind.Value,
            new VersionStamp(clock, origin),
            default,
            0,
            System.Text.Encoding.UTF8.GetBytes(key),
            "v"u8);
        return bytes.AsMemory(0, record.Write(bytes, origin));
    }
}
