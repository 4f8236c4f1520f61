using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Watching;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication;

/// <summary>Whether a replica can continue the watch of another process.</summary>
public sealed class WatchResumeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_collected_deletion_beyond_a_gap_is_not_skipped_silently(bool isNewcomer)
    {
        using var cluster = CollectionTests.Started(3, durable: true);
        var (holder, other, dying) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var name = dying.Status.NameOf(dying.Incarnation);
        cluster.Turn(holder, static r => ReplicaCluster.Set(r, "key", "v"));
        cluster.Run(1_000);
        var before = CursorOf(holder);
        cluster.Turn(dying, static r => ReplicaCluster.Set(r, "lost", "v"));
        cluster.UnderWay.Clear();
        cluster.Turn(dying, static r => r.Writes.Delete("key"u8));
        cluster.DeliverFirst<Mutations>(holder);
        cluster.UnderWay.Clear();
        cluster.Kill(dying);
        cluster.Turn(holder, r => r.Administration.Forget(name).ShouldBeNull());
        cluster.Run(15_000);
        (ReplicaCluster.Get(other, "key"), other.Data.Tombstones).ShouldBe((null, 0));
        var after = CursorOf(holder);

        var next = isNewcomer ? cluster.Start() : RestartFromSnapshot(cluster, other);
        cluster.Run(5_000);

        next.Watches.StandingOf(before, isLate: false).ShouldBe(SessionStanding.Lost);
        next.Watches.StandingOf(after, isLate: false).ShouldBe(SessionStanding.Held);
    }

    private static WatchCursor CursorOf(Replica replica) =>
        replica.Watches.Begin(replica.Watches.Mark(), end: default, lists: false);

    private static Replica RestartFromSnapshot(ReplicaCluster cluster, Replica replica)
    {
        do
            cluster.StepSnapshot(replica);
        while (cluster.IsSnapshotting(replica));
        cluster.Kill(replica);
        return cluster.Join(cluster.StartAgain(replica.Incarnation));
    }
}
