using System.Text;
using KvStore.Core.Replication.Context;
using KvStore.Core.Storage;
using static KvStore.Core.Tests.Replication.Forgetting.AbsenceStage;

namespace KvStore.Core.Tests.Replication.Forgetting;

/// <summary>By default, the voters forget a replica only when waiting for it costs something.</summary>
public sealed class ForgetReasonTests
{
    private const long MiB = 1024 * 1024;

    [Theory]
    [InlineData(4 * MiB, 0, 8, 3)]
    [InlineData(4 * MiB, 0, 200, 2)]
    [InlineData(4 * MiB, 0, 2_000, 2)]
    [InlineData(0, 16 * MiB, 8, 3)]
    [InlineData(0, 16 * MiB, 200, 2)]
    [Trait("Category", "Gate")]
    public void Tombstones_are_a_reason_only_once_they_fill_the_memory(long limit, long machine, int bytes, int voters)
    {
        using var stage = new AbsenceStage(durable: false, memoryBytes: limit, with: settings =>
            settings with { ForgetAfterMs = ReplicaSettings.WhenNeeded, MachineMemoryBytes = machine });
        stage.Cluster.Kill(stage.Nodes[2]);

        stage.Cluster.Turn(stage.Nodes[0], r =>
        {
            var member = new byte[bytes];
            for (var job = 0; job < Math.Min(25_000, 5_000_000 / bytes); job++)
            {
                BitConverter.TryWriteBytes(member, job);
                var name = new StorageKey(0, "jobs"u8, KeyType.Set, member).ToArray();
                r.Writes.Set(name, []);
                r.Writes.Delete(name);
            }
        });
        stage.Cluster.Run(15_000);

        Voters(stage.Nodes[0]).ShouldBe(voters);
    }

    [Theory]
    [InlineData(30_000, 40, 3)]
    [InlineData(1_000_000, 2_000, 2)]
    public void Tombstones_do_not_keep_a_group_above_its_ceiling(int freeBytes, int deletions, int voters)
    {
        // The slack of a smaller capacity is less than the holes that compaction leaves.
        using var stage = new AbsenceStage(durable: false, memoryBytes: 0, with: static settings =>
            settings with { ForgetAfterMs = ReplicaSettings.WhenNeeded, CapacityBytes = 64 * MiB });
        stage.Cluster.Kill(stage.Nodes[2]);
        for (var i = 0; stage.Nodes[0].Data.MemoryBytes < (64 * MiB) - freeBytes; i++)
            stage.Cluster.Turn(stage.Nodes[0], r => r.Writes.Set(Encoding.UTF8.GetBytes($"k{i}"), new byte[25_000]));

        stage.Cluster.Turn(stage.Nodes[0], r =>
        {
            for (var i = 0; i < deletions; i++)
            {
                var key = Encoding.UTF8.GetBytes($"{i}".PadRight(1_000));
                r.Writes.Set(key, []);
                r.Writes.Delete(key);
            }
        });
        stage.Nodes[0].Data.MemoryBytes.ShouldBeGreaterThan(64 * MiB);
        stage.Cluster.Run(30_000);

        var node = stage.Nodes[0];
        (Voters(node), node.Writes.MakeRoom()).ShouldBe((voters, true), $"used and reserved: {node.Data.Memory}");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void An_hour_is_a_reason_only_if_another_replica_waits_for_the_vote()
    {
        using var stage = new AbsenceStage(
            durable: false, with: static settings => settings with { ForgetAfterMs = ReplicaSettings.WhenNeeded });
        stage.Cluster.Told = static settings => settings with { TakesVote = settings.Name != "learner" };
        stage.Cluster.Start("learner");
        stage.Cluster.Run(5_000);
        stage.Cluster.Kill(stage.Nodes[2]);
        stage.Cluster.Run(TimeSpan.MillisecondsPerHour + 10_000);
        stage.Nodes[0].Status.Forgotten.ShouldBeEmpty();

        stage.Cluster.Start();
        stage.Cluster.Run(10_000);

        (stage.Nodes[0].Status.Forgotten.Count, Voters(stage.Nodes[0])).ShouldBe((1, 3));
    }
}
