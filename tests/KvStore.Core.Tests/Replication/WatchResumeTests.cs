using KvStore.Core.Replication;
using KvStore.Core.Replication.Consistency;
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
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_collected_deletion_beyond_a_gap_is_not_skipped_silently(bool isNewcomer, bool writesBeforeGap)
    {
        using var cluster = CollectionTests.Started(3, durable: true);
        var (holder, other, dying) = (cluster.Replicas[0], cluster.Replicas[1], cluster.Replicas[2]);
        var name = dying.Status.NameOf(dying.Incarnation);
        cluster.Turn(writesBeforeGap ? dying : holder, static r => ReplicaCluster.Set(r, "key", "v"));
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

    [Theory]
    [InlineData(1, 0, false, false)]
    [InlineData(2, 1, false, true)]
    [InlineData(3, 1, false, false)]
    [InlineData(3, 2, true, true)]
    public void A_replica_is_cut_off_by_its_level_and_the_absent_voters(int nodes, int dead, bool atOne, bool atQuorum)
    {
        using var cluster = CollectionTests.Started(nodes, durable: true);
        cluster.Run(5_000);
        foreach (var replica in cluster.Replicas.TakeLast(dead))
            cluster.Crash(replica);
        cluster.Run(3_000);

        cluster.Replicas[0].Watches.IsCutOff(ConsistencyLevel.One).ShouldBe(atOne);
        cluster.Replicas[0].Watches.IsCutOff(ConsistencyLevel.Quorum).ShouldBe(atQuorum);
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
