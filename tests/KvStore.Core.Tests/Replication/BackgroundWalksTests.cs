using KvStore.Core.Replication;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication;

public sealed class BackgroundWalksTests
{
    private const int Keys = 40_000;

    [Fact]
    public void Slices_between_two_ticks_do_the_work_of_the_second()
    {
        using var cluster = new ReplicaCluster(1);
        cluster.Run(1_000);
        var replica = cluster.Replicas[0];
        cluster.Turn(replica, _ =>
        {
            for (var i = 0; i < Keys; i++)
                ReplicaCluster.Set(replica, $"k{i}", "v", cluster.NowMs + 101);
        });
        cluster.Tick();

        List<long> slices = [];
        for (var ms = 0; ms < 99; ms++)
        {
            cluster.NowMs++;
            cluster.Turn(replica, _ => NoteSlice(replica, slices));
        }
        var beforeTick = replica.Status.Counters.Expired;
        cluster.Tick();

        slices.Count.ShouldBe(20);
        slices.ShouldAllBe(static expired => expired > 0 && expired < Keys / 50);
        replica.Status.Counters.Expired.ShouldBe(beforeTick);
    }

    private static void NoteSlice(Replica replica, List<long> slices)
    {
        if (!replica.HasSliceDue)
            return;
        var before = replica.Status.Counters.Expired;
        replica.RunSlice();
        slices.Add(replica.Status.Counters.Expired - before);
    }
}
