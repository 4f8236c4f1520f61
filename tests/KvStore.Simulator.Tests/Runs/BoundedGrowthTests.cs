using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>A fault that only an operator can end lets neither the log nor the tombstones grow for ever.</summary>
[Trait("Category", "Gate")]
public sealed class BoundedGrowthTests
{
    private const int SnapshotAfterBytes = 1 << 20;

    private static readonly string Value = new('x', 32 * 1024);

    [Theory]
    [InlineData(SnapshotAfterBytes, long.MaxValue)]
    [InlineData(64 << 20, 8 << 20)]
    public void A_cold_value_that_no_peer_has_stops_the_log_until_its_key_is_deleted(long afterBytes, long diskBytes)
    {
        using var stage = new FaultyDiskStage(1, valuesInMemoryBytes: 100_000, vary: plan =>
            plan with { Durability = plan.Durability! with { SnapshotAfterBytes = afterBytes } });
        var node = stage.Leader;
        node.Disk!.Capacity = diskBytes;
        stage.Ask(node, [.. Enumerable.Range(0, 10).Select(static i => $"SET k{i} {Value}")]).ShouldBe("OK");
        stage.Run(seconds: 11);
        var place = StoredValues.ColdOf(ReplicaOf(node)).First(static place => place.Name.AsSpan().EndsWith("k0"u8));
        place.File!.Content.Flip(new(place.File.Name, place.Offset, Bit: 0, RotPlace.Data));
        stage.Ask(node, "GET k0").ShouldStartWith("IOERR");

        var error = Enumerable.Range(0, 400).Select(_ => stage.Ask(node, $"SET k1 {Value}"))
            .FirstOrDefault(static reply => reply != "OK");

        error.ShouldStartWith("MISCONF the log is too long, and no snapshot can be taken while a cold value");
        node.Disk.UsedBytes.ShouldBeLessThan(8 * SnapshotAfterBytes);
        stage.Ask(node, "INFO doctor").ShouldContain("writes are refused: MISCONF the log is too long");
        stage.Ask(node, "STRLEN k2").ShouldBe($"{Value.Length}");
        stage.Ask(node, "DEL k0").ShouldBe("1");
        stage.Run(seconds: 5);
        stage.Ask(node, "SET more 1").ShouldBe("OK");
        node.Disk.UsedBytes.ShouldBeLessThan(3 * SnapshotAfterBytes);
    }

    [Fact]
    public void The_tombstones_for_the_dead_node_of_a_serving_pair_stop_at_the_capacity_and_are_named()
    {
        const int CapacityBytes = 4 << 20;
        using var stage = new FaultyDiskStage(2, vary: static plan => plan with
        {
            Replica = plan.Replica with { ServesWithoutMajority = true, CapacityBytes = CapacityBytes },
        })
        {
            Levels = new(ConsistencyLevel.One, ConsistencyLevel.One, ConsistencyLevel.Leader),
        };
        var (node, dead) = (stage.Leader, stage.Followers[0]);
        stage.Cluster.Kill(dead);
        stage.Run(seconds: 30);

        var error = Enumerable.Range(0, 200).Select(round => Churn(stage, node, round))
            .FirstOrDefault(static reply => reply != "OK");

        error.ShouldNotBeNull().ShouldMatch("^OOM .* most of it is tombstones");
        ReplicaOf(node).Data.MemoryBytes.ShouldBeLessThan(CapacityBytes * 9 / 8);
        stage.Ask(node, "INFO doctor").ShouldContain("most of it is tombstones");
        stage.Cluster.Start(dead);
        stage.Run(seconds: 30);
        Churn(stage, node, round: -1).ShouldBe("OK");
    }

    private static string Churn(FaultyDiskStage stage, Machine node, int round)
    {
        var keys = Enumerable.Range(0, 100).Select(i => $"{round}:{i}:{new string('k', 500)}");
        return stage.Ask(node, [.. keys.SelectMany(static key => (string[])[$"SET {key} v", $"DEL {key}"]), "SET k v"]);
    }
}
