using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>The data never outgrows the disk, and a disk that is too full can be emptied.</summary>
[Trait("Category", "Gate")]
public sealed class DiskCeilingTests
{
    private const int DiskBytes = 16 << 20;

    /// <summary>The ceiling of that disk, 4 MiB, in values.</summary>
    private const int Fitting = 128;

    private static readonly string Value = new('x', 32 * 1024);

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public void At_the_ceiling_only_writes_that_add_data_fail_also_after_a_restart(long valuesInMemoryBytes)
    {
        using var stage = new FaultyDiskStage(1, valuesInMemoryBytes: valuesInMemoryBytes);
        var node = Resize(stage, stage.Leader, DiskBytes);

        var (stored, error) = Fill(stage, node);

        stored.ShouldBeInRange(Fitting * 3 / 4, Fitting);
        error.ShouldStartWith($"OOM the data has reached the 4 MiB that the disk of {node} has room for");
        stage.Ask(node, "INFO doctor").ShouldContain("writes fail with OOM above the 4 MiB");
        Restart(stage, node);
        stage.Ask(node, "SET more 1").ShouldBe(error);
        stage.Ask(node, "SAVE").ShouldBe("OK");
        stage.Ask(node, "EXPIRE k0 100").ShouldBe("1");
        stage.Ask(node, "DEL k1 k2").ShouldBe("2");
        stage.Ask(node, "SET more 1").ShouldBe("OK");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public void A_cache_without_a_memory_limit_evicts_only_what_its_disk_has_no_room_for(long valuesInMemoryBytes)
    {
        using var stage = new FaultyDiskStage(1, valuesInMemoryBytes: valuesInMemoryBytes);
        var node = Resize(stage, stage.Leader, DiskBytes);
        stage.Ask(node, "CONFIG SET maxmemory-policy allkeys-lru").ShouldBe("OK");

        Fill(stage, node, count: 5 * Fitting).Error.ShouldBeNull();

        ReplicaOf(node).Data.Writes.Disk.DataBytes.ShouldBeInRange((4 << 20) - 50_000, (4 << 20) + 50_000);
        node.Disk!.Counters.FullWrites.ShouldBe(0);
    }

    [Fact]
    public void A_cache_that_loses_some_of_its_disk_evicts_until_a_snapshot_fits()
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Leader;
        stage.Ask(node, "CONFIG SET maxmemory-policy allkeys-lru").ShouldBe("OK");
        Fill(stage, node, count: 4 * Fitting);
        Resize(stage, node, node.Disk!.UsedBytes + (6 << 20));
        stage.Run(seconds: 5);

        Fill(stage, node, count: 4 * Fitting).Error.ShouldBeNull();

        ReplicaOf(node).Data.Writes.Disk.DataBytes.ShouldBeGreaterThan(5 << 20);
    }

    [Theory]
    [InlineData(100, 1)]
    [InlineData(1, 100)]
    public void Overwriting_below_the_ceiling_never_fails_however_slow_the_snapshots_are(int keys, int size)
    {
        using var stage = new FaultyDiskStage(1);
        var node = Resize(stage, stage.Leader, DiskBytes);
        SetLatency(node, seconds: 0.05);
        var value = new string('x', size * Value.Length);

        for (var i = 0; i < 8 * keys; i++)
            stage.Ask(node, $"SET k{i % keys} {value}").ShouldBe("OK");

        node.Disk!.Counters.FullWrites.ShouldBe(0);
    }

    [Theory]
    [InlineData("SADD LONG #")]
    [InlineData("XADD s * LONG #")]
    public void The_ceiling_counts_the_names_that_a_snapshot_repeats_for_each_member(string command)
    {
        using var stage = new FaultyDiskStage(1);
        var node = Resize(stage, stage.Leader, DiskBytes);
        var (request, reply) = (command.Replace("LONG", new string('n', 900)), "");

        for (var i = 0; i < 40 && !reply.StartsWith("OOM", StringComparison.Ordinal); i++, stage.Run(seconds: 0.2))
            reply = stage.Ask(node, [.. Enumerable.Range(i * 200, 200).Select(n => request.Replace("#", $"{n}"))]);

        reply.ShouldStartWith("OOM the data has reached");
        stage.Ask(node, "SAVE", "SAVE").ShouldBe("OK");
    }

    [Fact]
    public void The_smallest_disk_of_a_group_sets_the_ceiling_for_all()
    {
        using var stage = new FaultyDiskStage(3);
        var small = Resize(stage, stage.Followers[0], DiskBytes);

        Fill(stage, stage.Leader).Error.ShouldNotBeNull().ShouldContain($"3 MiB that the disk of {small} has");

        stage.Ask(small, "SAVE").ShouldBe("OK");
    }

    [Fact]
    public void A_disk_that_another_program_fills_does_not_make_its_group_evict()
    {
        using var stage = new FaultyDiskStage(3);
        var full = stage.Followers[0];
        stage.Ask(stage.Leader, "CONFIG SET maxmemory-policy allkeys-lru").ShouldBe("OK");
        Fill(stage, stage.Leader, Fitting);
        Resize(stage, full, full.Disk!.UsedBytes);

        stage.Ask(full, "SET more 1").ShouldStartWith("MISCONF");
        stage.Ask(stage.Leader, "SET more 1", "DBSIZE").ShouldBe($"{Fitting + 1}");
    }

    [Fact]
    public void A_group_whose_disks_are_all_too_full_is_emptied_through_a_follower()
    {
        using var stage = new FaultyDiskStage(3);
        Fill(stage, stage.Leader, Fitting);
        stage.Run(seconds: 1);
        foreach (var machine in stage.Cluster.Machines)
            Resize(stage, machine, machine.Disk!.UsedBytes + 100_000);

        stage.Ask(stage.Followers[0], "DEL k0").ShouldBe("1");
        stage.Ask(stage.Followers[0], "FLUSHDB").ShouldBe("OK");
        stage.Run(seconds: 15);

        foreach (var machine in stage.Cluster.Machines)
            stage.Ask(machine, "SET more 1").ShouldBe("OK");
    }

    [Theory]
    [InlineData("FLUSHALL")]
    [InlineData("FLUSHDB")]
    [InlineData("DEL")]
    public void A_disk_that_is_too_full_for_a_snapshot_is_emptied_with_commands_after_a_restart(string command)
    {
        using var stage = new FaultyDiskStage(1);
        var node = Overfill(stage);
        Restart(stage, node);
        stage.Ask(node, "SET more 1").ShouldStartWith("MISCONF the log can't be written");

        foreach (var request in command == "DEL" ? Enumerable.Range(0, Fitting).Select(i => $"DEL k{i}") : [command])
            stage.Ask(node, request).ShouldBeOneOf("OK", "1");
        stage.Run(seconds: 1);

        stage.Ask(node, "SET more 1").ShouldBe("OK");
        Restart(stage, node);
        stage.Ask(node, "DBSIZE").ShouldBe("1");
    }

    [Fact]
    public void A_flush_passes_when_other_writes_have_spent_the_reserve()
    {
        using var stage = new FaultyDiskStage(1);
        var node = Overfill(stage);
        var expiries = Enumerable.Range(0, Fitting).Select(static i => $"EXPIRE k{i} 1000").ToArray();
        for (var i = 0; i < 1_000 && stage.Ask(node, expiries) == "1";)
            i++;
        stage.Ask(node, "DEL k0").ShouldStartWith("MISCONF");

        stage.Ask(node, "FLUSHALL").ShouldBe("OK");

        Restart(stage, node);
        stage.Ask(node, "SET more 1", "DBSIZE").ShouldBe("1");
    }

    private static Machine Resize(FaultyDiskStage stage, Machine machine, long bytes)
    {
        machine.Disk!.Capacity = bytes;
        stage.Run(seconds: 11);
        return machine;
    }

    private static Machine Overfill(FaultyDiskStage stage)
    {
        Fill(stage, stage.Leader, Fitting).Error.ShouldBeNull();
        stage.Run(seconds: 1);
        return Resize(stage, stage.Leader, stage.Leader.Disk!.UsedBytes + 100_000);
    }

    private static (int Stored, string? Error) Fill(FaultyDiskStage stage, Machine machine, int count = 2 * Fitting)
    {
        for (var i = 0; i < count; i++)
        {
            if (stage.Ask(machine, $"SET k{i} {Value}") is not "OK" and var error)
                return (i, error);
        }
        return (count, null);
    }

    private static void Restart(FaultyDiskStage stage, Machine machine)
    {
        stage.Cluster.Kill(machine);
        stage.Cluster.Start(machine);
        stage.Run(seconds: 10);
    }
}
