using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Lifecycle;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>A replica loses its only donor in the middle of a load.</summary>
public sealed class InterruptedLoadTests
{
    private const int Keys = 400;

    private static readonly ReplicaSettings Settings =
        new() { Durable = true, MessageBytes = 512, TransferWindow = 1, ForgetAfterMs = 0 };

    [Fact]
    public void A_new_replica_serves_its_part_only_on_command_and_says_what_it_lacks()
    {
        using var cluster = Filled(replicas: 1);
        var (donor, joiner) = (cluster.Replicas[0], cluster.Start());
        var loaded = LoadSome(cluster, joiner);
        var name = donor.Administration.Settings.Name;

        cluster.Kill(donor);
        cluster.Run(60_000);
        joiner.Ready.ShouldBeFalse();
        joiner.Administration.AwaitedMajority.ShouldBe(
            $"its load from '{name}' was interrupted after {loaded} entries, and no node that it sees has the rest");

        cluster.Turn(joiner, static r => r.Administration.KeepGeneration().ShouldBeNull());
        cluster.Run(5_000);
        joiner.Ready.ShouldBeTrue();
        joiner.Data.Count.ShouldBe(loaded);
    }

    [Fact]
    public void A_half_loaded_replica_that_starts_before_its_donor_finishes_the_load()
    {
        using var cluster = Filled(replicas: 1);
        var joiner = cluster.Start();
        LoadSome(cluster, joiner);
        var stopped = cluster.StopAll();

        var first = cluster.Restart(stopped[1]);
        cluster.Run(60_000);
        first.Ready.ShouldBeFalse();
        // Or it would refuse the operator's kv keep.
        first.Definitions.AreUsersUnknown.ShouldBeFalse();
        cluster.Restart(stopped[0]);
        cluster.Run(10_000);

        cluster.ShouldAllServe("old", Keys);
    }

    [Fact]
    public void An_empty_replica_founds_no_database_beside_a_part()
    {
        using var cluster = Filled(replicas: 1);
        var (donor, joiner) = (cluster.Replicas[0], cluster.Start());
        LoadSome(cluster, joiner);

        cluster.Kill(donor);
        cluster.Start();
        cluster.Run(60_000);

        cluster.Replicas.ShouldAllBe(r => !r.Ready);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_replica_goes_back_to_the_keyspace_that_the_load_replaced(bool restarts)
    {
        using var cluster = Filled(replicas: 2);
        var (donor, returning) = Reload(cluster);

        cluster.Kill(donor);
        if (restarts)
            returning = cluster.Restart(cluster.StopAll()[0]);
        cluster.Run(30_000);

        returning.Administration.RebuildCause.ShouldBe(DiscardCause.InterruptedLoad);
        ShouldHaveOldKeys(returning);
    }

    [Fact]
    public void A_crash_in_any_turn_of_the_rollback_leaves_the_old_keyspace()
    {
        for (var (ticks, wasRolledBack) = (0, false); !wasRolledBack; ticks++)
        {
            using var cluster = Filled(replicas: 2);
            var (donor, returning) = Reload(cluster);
            cluster.Kill(donor);
            for (var i = 0; i < ticks; i++)
                cluster.Tick();
            wasRolledBack = returning.Ready;
            ticks.ShouldBeLessThan(200);

            var restarted = cluster.Restart(cluster.StopAll()[0]);
            cluster.Run(30_000);

            ShouldHaveOldKeys(restarted);
        }
    }

    [Fact]
    public void A_donor_that_returns_during_the_rollback_is_loaded_from()
    {
        using var cluster = Filled(replicas: 2);
        var (donor, returning) = Reload(cluster);
        cluster.Kill(donor);
        for (var i = 0; i < 200 && returning.Administration.RebuildCause != DiscardCause.InterruptedLoad; i++)
            cluster.Tick();
        returning.Persistence.Rollback.IsRunning.ShouldBeTrue();

        cluster.Stalled = returning;
        cluster.Restart(donor.Incarnation);
        cluster.Run(30_000);
        cluster.Stalled = null;
        cluster.Run(30_000);

        cluster.ShouldAllServe("new", 2 * Keys);
    }

    [Fact]
    public void A_whole_keyspace_is_preferred_to_a_larger_part()
    {
        using var cluster = Filled(replicas: 2);
        var (donor, returning) = Reload(cluster);
        cluster.Loses = (from, to, _) => from == donor.Incarnation && to == returning.Incarnation;
        var joiner = cluster.Start();
        LoadSome(cluster, joiner, entries: Keys + 100);

        cluster.Kill(donor);
        cluster.Run(60_000);

        cluster.ShouldAllServe("old", Keys);
    }

    [Fact]
    public void Only_the_last_complete_keyspace_is_restored()
    {
        using var cluster = Filled(replicas: 2);
        var (donor, first) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Write(donor, "deleted", keys: 1);
        cluster.Kill(first);
        cluster.Turn(donor, static r => r.Writes.Delete("deleted:0"u8));
        cluster.Turn(donor, r => r.Administration.Forget(first.Administration.Settings.Name).ShouldBeNull());
        cluster.Run(60_000);
        cluster.Restart(first.Incarnation);
        cluster.Run(10_000);
        cluster.ShouldAllServe("old", Keys);
        var (_, returning) = Reload(cluster);

        cluster.Kill(donor);
        cluster.Run(30_000);

        ShouldHaveOldKeys(returning);
    }

    [Fact]
    public void The_old_keyspace_is_set_aside_before_another_database_is_loaded()
    {
        using var cluster = Filled(replicas: 2);
        var (donor, returning) = Reload(cluster);
        var backups = cluster.SetAside(returning).Count;
        cluster.Kill(donor);
        // It would otherwise found a database itself.
        cluster.Turn(returning, static r => r.Persistence.ReportOutsideCopy("donor:1"));
        var stranger = cluster.StartUnseen();
        cluster.Turn(stranger, static r => r.MemberUp(r.Member));
        cluster.Run(2_000);
        cluster.Write(stranger, "other", keys: 1);

        cluster.Introduce(stranger, returning);
        cluster.Run(30_000);

        cluster.ShouldAllServe("other", keys: 1);
        cluster.SetAside(returning).Skip(backups).Select(static backup => backup.Count).ShouldContain(Keys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_rollback_without_room_touches_nothing_until_there_is_room_or_a_donor(bool donorReturns)
    {
        using var cluster = Filled(replicas: 2);
        var (donor, returning) = Reload(cluster);
        cluster.FreeBytes = 1_000;

        cluster.Kill(donor);
        cluster.Run(30_000);
        returning.Administration.RebuildCause.ShouldBe(DiscardCause.Forgotten);
        returning.Administration.AwaitsConsent.ShouldBeTrue();
        returning.Administration.AwaitedMajority.ShouldEndWith("more bytes of free disk space");

        if (donorReturns)
            cluster.Restart(donor.Incarnation);
        else
            cluster.FreeBytes = 1_000_000;
        cluster.Run(30_000);
        cluster.ShouldAllServe("old", donorReturns ? 2 * Keys : Keys);
    }

    [Fact]
    public void The_larger_of_two_old_keyspaces_is_served_although_it_takes_longer_to_restore()
    {
        using var cluster = new ReplicaCluster(3, Settings);
        cluster.Run(2_000);
        var (donor, stale) = (cluster.Replicas[0], cluster.Replicas[2]);
        cluster.Write(donor, "old", keys: 100);
        cluster.Kill(stale);
        cluster.Turn(donor, r => r.Administration.Forget(stale.Administration.Settings.Name).ShouldBeNull());
        cluster.Write(donor, "old", Keys);
        var (_, returning) = Reload(cluster);
        cluster.Loses = (_, to, message) =>
            to == returning.Incarnation || message is not (RegistryUpdate or ReplicaStatus or TermHistory);
        var forgotten = cluster.Restart(stale.Incarnation);
        cluster.DeliverAll();
        forgotten.Status.IsComplete.ShouldBeFalse();

        cluster.Kill(donor);
        cluster.Loses = static (_, _, _) => false;
        cluster.Run(60_000);

        cluster.ShouldAllServe("old", Keys);
    }

    [Fact]
    public void Without_its_old_files_a_replica_asks_an_operator()
    {
        using var cluster = Filled(replicas: 2);
        var (donor, returning) = Reload(cluster);
        returning.Persistence.Rollback.NeedsOldFiles.ShouldBeTrue();
        cluster.Loses = static (_, _, _) => true;
        do
            cluster.StepSnapshot(returning);
        while (cluster.IsSnapshotting(returning));
        cluster.Written(returning).OfType<ReadyItem>().ShouldBeEmpty();

        cluster.Kill(donor);
        cluster.Run(60_000);

        returning.Ready.ShouldBeFalse();
        returning.Administration.AwaitsConsent.ShouldBeTrue();
    }

    private static ReplicaCluster Filled(int replicas)
    {
        var cluster = new ReplicaCluster(replicas, Settings);
        cluster.Run(2_000);
        cluster.Write(cluster.Replicas[0], "old", Keys);
        return cluster;
    }

    // An operator forgets the second replica while the first takes more keys. It returns, and loads a few of them.
    private static (Replica Donor, Replica Returning) Reload(ReplicaCluster cluster)
    {
        var (donor, away) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Kill(away);
        cluster.Write(donor, "new", Keys);
        cluster.Turn(donor, r => r.Administration.Forget(away.Administration.Settings.Name).ShouldBeNull());
        var returning = cluster.Restart(away.Incarnation);
        LoadSome(cluster, returning);
        return (donor, returning);
    }

    private static long LoadSome(ReplicaCluster cluster, Replica replica, int entries = 20)
    {
        for (var i = 0; i < 100_000; i++)
        {
            var hasBegun = cluster.Written(replica).LastOrDefault(static item => item is LoadingItem or ReadyItem);
            if (hasBegun is LoadingItem && replica.Data.Count >= entries)
                return replica.Data.Count;
            if (cluster.UnderWay.Count == 0)
                cluster.Tick();
            else
                cluster.Deliver(0);
        }
        throw new InvalidOperationException("The load did not begin.");
    }

    private static void ShouldHaveOldKeys(Replica replica)
    {
        replica.Ready.ShouldBeTrue();
        replica.Data.Count.ShouldBe(Keys);
        Enumerable.Range(0, Keys).ShouldAllBe(i => ReplicaCluster.Get(replica, $"old:{i}") == "v");
    }
}
