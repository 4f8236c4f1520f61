using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>Who is another from now on, and who is not taken in, so that what was given up stays gone.</summary>
public sealed class IdentityTests
{
    [Fact]
    public void A_replica_that_is_forgotten_while_it_loads_goes_on_as_another()
    {
        using var cluster = CollectionTests.Started(1);
        var donor = cluster.Replicas[0];
        var joiner = StartLoading(cluster, donor);
        var (store, start, name) =
            (joiner.Status.ReplicaId, joiner.Incarnation, joiner.Status.NameOf(joiner.Incarnation));
        cluster.Turn(donor, r => r.MemberUnreachable(joiner.Member));
        cluster.Turn(donor, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Turn(donor, r => r.MemberUp(joiner.Member));
        cluster.DeliverFirst<RegistryUpdate>(joiner);
        joiner.Incarnation.ShouldNotBe(start);
        joiner.Status.ReplicaId.ShouldNotBe(store);

        cluster.Loses = static (_, _, _) => false;
        cluster.Run(5_000);
        cluster.Replicas.ShouldAllBe(static r => r.Ready && ReplicaCluster.Get(r, "k") == "v");
    }

    [Fact]
    public void Whoever_was_registered_in_one_generation_begins_the_next_as_another()
    {
        using var cluster = CollectionTests.Started(1, durable: true);
        var donor = cluster.Replicas[0];
        var joiner = StartLoading(cluster, donor);
        donor.Status.Registry.IsCurrent(joiner.Incarnation).ShouldBeTrue();
        cluster.Kill(donor);
        cluster.Run(5_000);
        joiner.Ready.ShouldBeTrue("nobody else is there");
        joiner.Status.Registry.DivergesFrom(donor.Status.Registry.Generation).ShouldBeTrue();
        Mutations? published = null;
        cluster.Published = m => published = m;
        cluster.Turn(joiner, static r => ReplicaCluster.Set(r, "of another generation", "v"));

        var again = cluster.StartAgain(donor.Incarnation);
        cluster.Turn(again, r => r.Receive(published!));
        ReplicaCluster.Get(again, "of another generation").ShouldBeNull();
        again.Status.Counters.Late.ShouldBe(1);
    }

    [Fact]
    public void Who_has_loaded_from_a_replica_that_was_forgotten_meanwhile_is_forgotten_with_it()
    {
        using var cluster = CollectionTests.Started(2);
        var (one, donor) = (cluster.Replicas[0], cluster.Replicas[1]);
        var name = donor.Status.NameOf(donor.Incarnation);
        CollectionTests.SetAndDelete(donor, cluster, "k");
        cluster.Loses = (from, to, _) => from != to && (from == one.Incarnation || to == one.Incarnation);
        cluster.Turn(one, r => r.MemberRemoved(donor.Member));
        cluster.Turn(donor, r => r.MemberRemoved(one.Member));
        var stranger = cluster.StartUnseen();
        cluster.Introduce(stranger, donor);
        cluster.Turn(stranger, static r => r.MemberUp(r.Member));
        cluster.Run(2_000);
        stranger.Ready.ShouldBeTrue();
        cluster.Kill(donor);
        cluster.Turn(one, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Turn(stranger, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Turn(stranger, static r => ReplicaCluster.Set(r, "below the watermark", "v"));
        cluster.Run(5_000);
        one.Data.EntryCount.ShouldBe(0, "it has collected by those it knew");

        cluster.Loses = static (_, _, _) => false;
        cluster.Introduce(one, stranger);
        cluster.Run(10_000);
        (stranger.Ready, stranger.Status.Counters.Rebuilds).ShouldBe((true, 1));
        cluster.CheckIdentical();
        cluster.Replicas.ShouldAllBe(
            static r => r.Status.Counters.Refused == 0 && r.Status.Counters.BelowCollected == 0);
    }

    /// <summary>A new replica that is registered, and to which no entry comes.</summary>
    private static Replica StartLoading(ReplicaCluster cluster, Replica donor)
    {
        cluster.Turn(donor, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Loses = static (_, _, m) => m is TransferRequest;
        var joiner = cluster.Start();
        for (var i = 0; i < 20 && joiner.Status.CurrentSyncSession is null; i++)
            cluster.Run(100);
        joiner.Status.CurrentSyncSession.ShouldNotBeNull();
        joiner.Ready.ShouldBeFalse();
        return joiner;
    }
}
