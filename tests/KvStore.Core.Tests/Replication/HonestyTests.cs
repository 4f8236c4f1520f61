using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;
using KvStore.Core.Versioning;

namespace KvStore.Core.Tests.Replication;

/// <summary>
/// What a replica has said that it holds, it holds after a restart, and nothing that was deleted comes back with it.
/// </summary>
public sealed class HonestyTests
{
    [Fact]
    public void What_lay_beyond_a_gap_when_a_snapshot_was_taken_is_still_held_after_a_restart()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        for (var i = 0; i < 3; i++)
            cluster.Turn(one, r => ReplicaCluster.Set(r, "key:" + i, "v"));
        var mutations = cluster.UnderWay.Where(m => m.Message is Mutations && m.To == other.Incarnation)
            .Select(static m => m.Message)
            .ToList();
        cluster.UnderWay.Clear();
        cluster.Turn(other, r => r.Receive(mutations[0]));
        cluster.Turn(other, r => r.Receive(mutations[2]));
        Snapshot(cluster, other);
        cluster.Turn(other, r => r.Receive(mutations[1]));
        other.Status.Synced[one.Incarnation].Number.ShouldBe(3);
        cluster.Kill(other);
        cluster.StartAgain(other.Incarnation).Status.Vector()[one.Incarnation].Number.ShouldBe(3);
    }

    [Fact]
    public void An_old_value_in_the_log_behind_a_snapshot_does_not_outlive_its_deletion()
    {
        using var cluster = CollectionTests.Started(3, durable: true);
        var (one, other, third) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        for (var i = 0; i < 2_000; i++)
            cluster.Turn(one, r => ReplicaCluster.Set(r, "key:" + i, "v"));
        cluster.Run(1_000);
        // What a snapshot comes to last.
        var key = Enumerable.Range(0, 10_000)
            .Select(static i => "k" + i)
            .First(
                static k => Slot.Of(Encoding.UTF8.GetBytes(k)) / Keyspace.SlotsPerPartition == Keyspace.Partitions - 1);
        cluster.Loses = (_, to, m) =>
            to == other.Incarnation
                && (m is BackfillEnd || m is Mutations { Origin: var origin } && origin == one.Incarnation);
        cluster.Turn(one, r => ReplicaCluster.Set(r, key, "old"));
        cluster.DeliverAll();
        cluster.Turn(third, r => r.Writes.Delete(Encoding.UTF8.GetBytes(key)));
        cluster.DeliverAll();
        other.Data.Tombstones.ShouldBe(1);
        cluster.StepSnapshot(other);
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(10_000);
        third.Data.Tombstones.ShouldBe(0);
        while (cluster.IsSnapshotting(other))
            cluster.StepSnapshot(other);
        cluster.Kill(other);
        ReplicaCluster.Get(cluster.StartAgain(other.Incarnation), key).ShouldBeNull();
        cluster.Run(5_000);
    }

    [Fact]
    public void A_snapshot_that_began_before_a_flush_is_void_since_its_chunks_lack_what_its_claims_cover()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var one = cluster.Replicas[0];
        cluster.Turn(one, static r => ReplicaCluster.Set(r, "k", "v"));
        one.Persistence.BeginSnapshot();
        one.Persistence.IsSnapshotVoid.ShouldBeFalse();
        cluster.Turn(one, static r => r.Writes.FlushAll());
        one.Persistence.IsSnapshotVoid.ShouldBeTrue(
            "a power cut may leave the snapshot and not the log that says what was flushed");
    }

    [Fact]
    public void A_donor_gives_nothing_that_its_own_log_does_not_have()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var (donor, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Run(1_000);
        cluster.Turn(donor, r =>
        {
            ReplicaCluster.Set(r, "k", "v");
            r.Receive(new TransferRequest(other.Incarnation, 1, 0, Keyspace.Partitions - 1, SlotSet.All));
            r.Persistence.HasUnwritten.ShouldBeFalse(
                "what was executed goes into the log with the chunk that shows it");
            r.Outbox.Effects.Single(static e => e.Message is TransferChunk).AfterWrite.ShouldBeTrue();
        });
    }

    [Fact]
    public void A_snapshot_that_began_before_the_keyspace_was_given_up_is_void()
    {
        using var cluster = CollectionTests.Started(3, durable: true);
        var (one, lost) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.Turn(lost, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        lost.Persistence.BeginSnapshot().ShouldNotBeEmpty();
        lost.Persistence.IsSnapshotVoid.ShouldBeFalse();
        cluster.Turn(one, r => r.MemberUnreachable(lost.Member));
        cluster.Turn(one, r => r.Administration.Forget(lost.Status.NameOf(lost.Incarnation)).ShouldBeNull());
        cluster.Turn(one, r => r.MemberUp(lost.Member));
        cluster.Run(5_000);
        (lost.Status.Counters.Rebuilds, lost.Persistence.IsSnapshotVoid).ShouldBe((1, true));
        lost.Persistence.BeginSnapshot();
        lost.Persistence.IsSnapshotVoid.ShouldBeFalse();
    }

    [Fact]
    public void The_clock_that_a_replica_has_synced_ends_where_its_next_start_begins()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var (one, slow) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Stalled = slow;
        // Its wall clock is right, and another's is ahead by half a minute.
        cluster.AheadMs[one] = 30_000;
        CollectionTests.SetAndDelete(one, cluster, "k");
        cluster.Run(3_000);
        slow.Status.Vector()[slow.Incarnation].Clock.ShouldBeGreaterThan(slow.Status.Synced[slow.Incarnation].Clock);
        cluster.Kill(slow);
        var again = cluster.StartAgain(slow.Incarnation, syncedOnly: true);
        again.Status.Vector()[again.Incarnation].Clock.ShouldBeGreaterThanOrEqualTo(
            slow.Status.Synced[slow.Incarnation].Clock);
        cluster.Stalled = null;
        cluster.Join(again);
        cluster.Run(40_000);
        cluster.Replicas.ShouldAllBe(static r => r.Ready && r.Data.EntryCount == 0);
    }

    [Fact]
    public void A_keyspace_that_is_not_complete_yet_is_not_said_to_be_synced()
    {
        using var cluster = CollectionTests.Started(2, new ReplicaSettings { MessageBytes = 300 }, durable: true);
        var (fresh, donor) = (cluster.Replicas[0], cluster.Replicas[1]);
        for (var i = 0; i < 100; i++)
            cluster.Turn(donor, r => ReplicaCluster.Set(r, "key:" + i, "v"));
        cluster.Run(1_000);
        var joiner = cluster.Start();
        while (joiner.Status.Counters.TransferredEntries < 20)
            cluster.Deliver(0);
        cluster.Turn(fresh, static r => ReplicaCluster.Set(r, "first", "v"));
        while (joiner.Status.Vector()[fresh.Incarnation].Number == 0)
            cluster.DeliverFirst<Mutations>(joiner);
        // It has synced what it has, and not yet that this is a complete keyspace.
        joiner.Ready.ShouldBeFalse();
        cluster.Stalled = joiner;
        cluster.Run(1_000);
        joiner.Ready.ShouldBeTrue();
        joiner.Status.Synced[fresh.Incarnation].Number.ShouldBe(0);
        cluster.Stalled = null;
        cluster.Run(1_000);
        joiner.Status.Synced[fresh.Incarnation].Number.ShouldBe(1);
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(0)]
    public void A_forgotten_replica_that_is_started_again_begins_anew_and_brings_nothing_back(int backlogBytes)
    {
        using var cluster =
            CollectionTests.Started(3, new ReplicaSettings { BacklogBytes = backlogBytes }, durable: true);
        var (one, lost) = (cluster.Replicas[0], cluster.Replicas[2]);
        var name = lost.Status.NameOf(lost.Incarnation);
        cluster.Turn(one, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        cluster.Kill(lost);
        cluster.Turn(one, static r => r.Writes.Delete("k"u8));
        cluster.Run(5_000);
        cluster.Turn(one, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Run(5_000);
        one.Data.EntryCount.ShouldBe(0);
        var again = cluster.StartAgain(lost.Incarnation);
        ReplicaCluster.Get(again, "k").ShouldBe("v");
        cluster.Join(again);
        cluster.Run(10_000);
        (again.Ready, again.Status.Counters.Rebuilds).ShouldBe((true, 1));
        cluster.Replicas.ShouldAllBe(static r => ReplicaCluster.Get(r, "k") == null);
        cluster.CheckIdentical();
    }

    [Fact]
    public void Between_two_donors_a_joiner_takes_nothing_that_they_have_deleted()
    {
        using var cluster = CollectionTests.Started(3, new ReplicaSettings { MessageBytes = 300 });
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        Mutations? old = null;
        cluster.Published = m => old ??= m;
        CollectionTests.SetAndDelete(cluster.Replicas[2], cluster, "k");
        for (var i = 0; i < 100; i++)
            cluster.Turn(other, r => ReplicaCluster.Set(r, "key:" + i, new string('v', 50)));
        cluster.Run(5_000);
        one.Data.Tombstones.ShouldBe(0);
        var joiner = cluster.Start();
        while (joiner.Status.Counters.TransferredEntries < 20)
            cluster.Deliver(0);
        cluster.Kill(cluster.Replicas.Single(r => r.Incarnation == joiner.Status.CurrentSyncSession!.Replica));
        cluster.UnderWay.Clear();
        cluster.Tick();
        joiner.Status.IsComplete.ShouldBeFalse();
        cluster.Turn(joiner, r => r.Receive(old!));
        cluster.Run(5_000);
        joiner.Ready.ShouldBeTrue();
        cluster.Replicas.ShouldAllBe(static r => ReplicaCluster.Get(r, "k") == null);
        cluster.CheckIdentical();
    }

    [Fact]
    public void What_others_say_while_the_disk_is_read_does_not_touch_what_is_read()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var (one, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        Snapshot(cluster, other);
        Mutations? live = null;
        cluster.Published = m => live ??= m;
        cluster.Turn(one, static r => ReplicaCluster.Set(r, "k", "v"));
        CollectionTests.SetAndDelete(one, cluster, "deleted");
        cluster.Run(5_000);
        one.Status.CollectedClock.ShouldBeGreaterThan(0UL);
        cluster.Kill(other);
        var again = cluster.StartUnseen("n2", other.Status.ReplicaId);
        again.Persistence.IsRecovering = true;
        again.Persistence.Restore(new RegistryItem(one.Status.Registry.Bytes));
        again.Persistence.Restore(new ReadyItem());
        cluster.Introduce(again, one);
        cluster.Run(5_000);
        again.Persistence.Restore(new MutationsItem(live!));
        ReplicaCluster.Get(again, "k").ShouldBe("v");
        again.Status.Counters.Rebuilds.ShouldBe(0);
        again.Persistence.IsRecovering = false;
        cluster.Join(again);
        cluster.Run(5_000);
        cluster.CheckIdentical();
    }

    [Fact]
    public void An_entry_beyond_what_is_numbered_of_the_dead_is_remembered_as_one_after_a_restart()
    {
        using var cluster = CollectionTests.Started(2, durable: true);
        var holder = cluster.Replicas[1];
        var bytes = new byte[100];
        var record = new EntryRecord(
            RecordKind.Value, new((ulong)holder.NowMs << HybridClock.CounterBits, new(7)), default, 0, "k"u8, "v"u8);
        holder.Persistence.Restore(new EntriesItem(1, bytes.AsMemory(0, record.Write(bytes, IncarnationId.None))));
        Snapshot(cluster, holder);
        cluster.Kill(holder);
        var again = cluster.StartAgain(holder.Incarnation);
        again.Status.OpenOrigins.ShouldBe([new IncarnationId(7UL)]);
        cluster.Join(again);
        cluster.Run(5_000);
        again.Ready.ShouldBeTrue();
        again.Status.OpenOrigins.ShouldBeEmpty("all have it, and have closed its origin");
        cluster.Replicas.ShouldAllBe(
            static r => ReplicaCluster.Get(r, "k") == "v" && r.Status.Vector()[new(7)].IsClosed);
    }

    private static void Snapshot(ReplicaCluster cluster, Replica replica)
    {
        do
            cluster.StepSnapshot(replica);
        while (cluster.IsSnapshotting(replica));
    }
}
