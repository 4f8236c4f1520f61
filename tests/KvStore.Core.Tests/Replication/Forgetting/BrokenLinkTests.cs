using KvStore.Core.Tests.Sharding;

namespace KvStore.Core.Tests.Replication.Forgetting;

/// <summary>Two replicas never hear each other, but both hear the third, so neither is forgotten.</summary>
public sealed class BrokenLinkTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Both_ends_collect_deleted_and_expired_keys(bool restarts)
    {
        using var stage = new AbsenceStage();
        var (cluster, first, last) = (stage.Cluster, stage.Nodes[0].Incarnation, stage.Nodes[2].Incarnation);
        stage.Write(1, "deleted", "v");
        cluster.Run(2_000);
        cluster.Loses = (from, to, _) => (from, to) == (first, last) || (from, to) == (last, first);
        if (restarts)
        {
            cluster.Kill(stage.Nodes[1]);
            cluster.Join(cluster.StartAgain(stage.Nodes[1].Incarnation));
        }

        stage.Write(0, "deleted", null);
        cluster.Turn(stage.Nodes[0], static r => r.Writes.Set("\0expired"u8, "v"u8, r.NowMs + 3_000));
        cluster.Run(20_000);

        cluster.Replicas.Select(static r => (r.Data.Tombstones, r.Status.Counters.Collected))
            .ShouldBe([(0, 2), (0, 2), (0, 2)]);
    }

    [Fact]
    public void An_end_that_restarts_and_writes_nothing_does_not_stop_collection()
    {
        using var stage = new AbsenceStage();
        var (cluster, first, middle) = (stage.Cluster, stage.Nodes[0].Incarnation, stage.Nodes[1].Incarnation);
        stage.Write(1, "deleted", "v");
        cluster.Run(2_000);
        cluster.Loses = (from, to, _) => (from == first && to != middle) || (to == first && from != middle);
        cluster.Kill(stage.Nodes[2]);
        cluster.Join(cluster.StartAgain(stage.Nodes[2].Incarnation));

        stage.Write(0, "deleted", null);
        cluster.Run(20_000);

        cluster.Replicas.Select(static r => (r.Data.Tombstones, r.Status.Counters.Collected))
            .ShouldBe([(0, 1), (0, 1), (0, 1)]);
    }

    [Theory]
    [InlineData("g1-1", "g1-2")]
    [InlineData("g2-1", "g2-3")]
    [InlineData("g1-2", "g1-3")]
    public void Slots_move_from_and_to_their_group(string one, string other)
    {
        using var groups = new GroupCluster(groups: 2);
        var (key, ends) = (GroupCluster.MovingKey(), (groups[one].Incarnation, groups[other].Incarnation));
        groups.Set(key, "v");
        groups.Net.Loses = (from, to, _) => (from, to) == ends || (to, from) == ends;
        groups.Net.Run(2_000);

        groups.Rebalance();

        groups.Serving(key).Select(static r => r.Groups.Name).ShouldBe(["g2", "g2", "g2"]);
    }
}
