using KvStore.Core.Replication.Context;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>Each replica judges expiry by its own wall clock, which may be wrong, and may be set.</summary>
public sealed class ExpiryTests
{
    private const long AheadMs = 60_000;

    [Fact]
    public void What_a_client_was_told_to_be_gone_stays_gone_when_the_clock_is_set_back()
    {
        using var cluster = Started(1);
        var replica = cluster.Replicas[0];
        cluster.Turn(replica, r => ReplicaCluster.Set(r, "k", "v", cluster.NowMs + 30_000));
        cluster.AheadMs[replica] = AheadMs;
        cluster.Turn(replica, static r => ReplicaCluster.Get(r, "k").ShouldBeNull());
        replica.Status.Counters.Expired.ShouldBe(1);

        cluster.AheadMs[replica] = 0;
        cluster.Turn(replica, static r => ReplicaCluster.Get(r, "k").ShouldBeNull());
        replica.Data.Count.ShouldBe(0);
    }

    [Fact]
    public void What_expired_by_one_clock_is_collected_when_all_clocks_have_reached_its_expiry()
    {
        using var cluster = Started(2);
        var (ahead, other) = (cluster.Replicas[0], cluster.Replicas[1]);
        cluster.Turn(other, r => ReplicaCluster.Set(r, "k", "v", cluster.NowMs + 30_000));
        cluster.DeliverAll();
        cluster.AheadMs[ahead] = AheadMs / 2;
        cluster.Run(15_000);
        ahead.Data.Tombstones.ShouldBe(1, "the other shows the value");
        ReplicaCluster.Get(other, "k").ShouldBe("v");

        cluster.AheadMs[ahead] = 0;
        cluster.Run(5_000);
        cluster.Turn(ahead, static r => ReplicaCluster.Get(r, "k").ShouldBe("v"));
        cluster.Run(20_000);
        cluster.CheckIdentical();
        cluster.Replicas.ShouldAllBe(static r => r.Data.EntryCount == 0);
    }

    [Fact]
    public void What_was_found_expired_stays_gone_after_a_start_with_a_clock_that_lost_time()
    {
        using var cluster = Started(1, durable: true);
        var replica = cluster.Replicas[0];
        cluster.Turn(replica, r => ReplicaCluster.Set(r, "k", "v", cluster.NowMs + 30_000));
        cluster.AheadMs[replica] = AheadMs;
        cluster.Turn(replica, static r => ReplicaCluster.Get(r, "k").ShouldBeNull());
        cluster.Turn(replica, r => ReplicaCluster.Set(r, "later", "v", cluster.NowMs + 40_000));
        cluster.Kill(replica);

        var again = cluster.StartAgain(replica.Incarnation);
        cluster.Join(again);
        cluster.Run(5_000);
        again.Ready.ShouldBeTrue();
        cluster.Turn(again, static r => ReplicaCluster.Get(r, "k").ShouldBeNull());
        cluster.Turn(
            again, static r => ReplicaCluster.Get(r, "later").ShouldBe("v", "no client was told that it had expired"));
    }

    private static ReplicaCluster Started(int replicas, bool durable = false)
    {
        var cluster = new ReplicaCluster(replicas, new ReplicaSettings { Durable = durable });
        cluster.Run(5_000);
        return cluster;
    }
}
