using KvStore.Core.Storage;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Drawn plans must let a run do something.</summary>
public sealed class PlanGeneratorTests
{
    [Fact]
    public void Every_memory_limit_leaves_room_for_some_keys()
    {
        using var empty = new Keyspace(hashSeed: 1);
        Enumerable.Range(1, 100)
            .Select(static seed => PlanGenerator.Draw(seed).Replica.MemoryLimitBytes)
            .Where(static limit => limit != 0)
            .Min()
            .ShouldBeGreaterThan(empty.MemoryBytes + 2_000);
    }
}
