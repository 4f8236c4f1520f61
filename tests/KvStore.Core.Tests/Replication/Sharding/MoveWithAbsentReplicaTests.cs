using KvStore.Core.Replication.Context;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Sharding;

namespace KvStore.Core.Tests.Replication.Sharding;

/// <summary>Slots move while a minority of a group is cut off.</summary>
[Trait("Category", "Gate")]
public sealed class MoveWithAbsentReplicaTests
{
    private static readonly ReplicaSettings Forgetting = new() { ForgetAfterMs = 3_600_000, SilenceMs = 10_000 };

    [Theory]
    [InlineData("g1-3")]
    [InlineData("g2-2")]
    public void The_slots_move_and_the_absent_replicas_writes_are_set_aside(string name)
    {
        using var groups = new GroupCluster(2, settings: Forgetting);
        var (net, absent) = (groups.Net, groups[name]);
        var (kept, own) = (GroupCluster.MovingKey("kept"), GroupCluster.MovingKey("own"));
        groups.Set(kept, "v");
        net.Run(5_000);
        var cutOff = absent.Incarnation;
        net.Loses = (from, to, _) => from == cutOff || to == cutOff;
        string[] written = groups.Serving(own).Contains(absent) ? [own] : [];
        foreach (var key in written)
            net.Turn(absent, r => ReplicaCluster.Set(r, key, "v"));

        groups.Plan();
        groups.RunUntil(() => groups.Map is { Plan.Number: > 0, IsRebalancing: false });
        net.Loses = static (_, _, _) => false;
        net.Run(15_000);

        groups.Serving(kept).ShouldBe(groups.Of("g2"));
        groups.Of("g2").Select(r => ReplicaCluster.Get(r, kept)).ShouldBe(["v", "v", "v"]);
        groups.Of("g1").ShouldAllBe(static r => r.Ready && r.Data.Count == 0);
        net.SetAside(absent).SelectMany(static file => file.Keys).ShouldBe(written);
    }

    [Fact]
    public void The_donors_deletion_of_a_moved_key_is_not_set_aside()
    {
        using var groups = new GroupCluster(2, settings: Forgetting);
        var (net, key) = (groups.Net, GroupCluster.MovingKey());
        groups.Set(key, "v");
        net.Run(5_000);
        groups.Plan();
        groups.RunUntil(() => groups.Of("g1").Any(static r => r.Data.Tombstones > 0));
        var dropper = groups.Of("g1").Single(static r => r.Data.Tombstones > 0);
        net.UnderWay.Clear();
        net.Loses = (from, to, _) => from == dropper.Incarnation || to == dropper.Incarnation;
        groups.RunUntil(() => !groups.Map.IsRebalancing);

        net.Loses = static (_, _, _) => false;
        net.Run(15_000);

        dropper.Status.Counters.Rebuilds.ShouldBe(1);
        net.SetAside(dropper).ShouldBeEmpty();
    }
}
