using KvStore.Core.Replication.Messages;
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
        stage.Ask(node, "INFO doctor").ShouldContain($"of the 4 MiB that the disk of {node} has room for, so writes");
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
    public void A_cache_that_loses_the_room_for_a_snapshot_refuses_writes_and_keeps_its_keys()
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Leader;
        stage.Ask(node, "CONFIG SET maxmemory-policy allkeys-lru").ShouldBe("OK");
        Fill(stage, node, count: 4 * Fitting);

        Resize(stage, node, node.Disk!.UsedBytes + (6 << 20));

        stage.Ask(node, "SET more 1").ShouldStartWith("MISCONF");
        stage.Ask(node, "DBSIZE").ShouldBe($"{4 * Fitting}");
    }

    [Fact]
    public void The_ceiling_of_a_disk_that_reports_used_space_late_follows_from_its_size()
    {
        using var stage = new FaultyDiskStage(1);
        var node = Resize(stage, stage.Leader, DiskBytes);
        Fill(stage, node, Fitting / 2);

        node.Disk!.ReportsLate = true;
        stage.Run(seconds: 1);

        ReplicaOf(node).Capacity.Disk.Bytes.ShouldBe(4 << 20);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_disk_that_refuses_snapshots_the_space_that_it_reports_lowers_the_ceiling(bool isEnlarged)
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Leader;
        stage.Ask(node, "CONFIG SET maxmemory-policy allkeys-lru").ShouldBe("OK");
        Fill(stage, node, 2 * Fitting);
        node.Disk!.WithheldBytes = 1L << 30;
        Resize(stage, node, node.Disk.UsedBytes + (6 << 20));

        stage.Ask(node, "SAVE").ShouldContain("No space");
        stage.Run(seconds: 3);

        ReplicaOf(node).Capacity.Disk.Bytes.ShouldBeInRange(1, node.Disk.Capacity / 3);
        stage.Ask(node, "DBSIZE").ShouldBe($"{2 * Fitting}");
        if (isEnlarged)
            node.Disk.Capacity *= 8;
        else
            stage.Ask(node, "FLUSHALL").ShouldBe("OK");
        stage.Run(seconds: 11);
        var fullWrites = node.Disk.Counters.FullWrites;
        Fill(stage, node, 8 * Fitting).Error.ShouldBeNull();
        node.Disk.Counters.FullWrites.ShouldBe(fullWrites);
        (stage.Ask(node, "DBSIZE") == $"{8 * Fitting}").ShouldBe(isEnlarged);
    }

    // As after an upgrade from a release without the ceiling, too.
    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void A_ceiling_that_falls_below_the_data_evicts_only_what_writes_add(int nodes, bool restarts)
    {
        using var stage = new FaultyDiskStage(nodes);
        stage.Ask(stage.Leader, "CONFIG SET maxmemory-policy allkeys-lru").ShouldBe("OK");
        Fill(stage, stage.Leader, 2 * Fitting);
        foreach (var machine in stage.Cluster.Machines)
        {
            Resize(stage, machine, DiskBytes * 3 / 2);
            if (restarts)
                Restart(stage, machine);
        }
        ReplicaOf(stage.Leader).Capacity.OfDisk.Share.ShouldBeGreaterThan(1.15);

        for (var i = 0; i < 30; i++, stage.Run(seconds: 0.3))
            stage.Ask(stage.Cluster.Machines[i % nodes], $"SET new{i} {Value}").ShouldBe("OK");

        int.Parse(stage.Ask(stage.Leader, "DBSIZE")).ShouldBeInRange((2 * Fitting) - nodes, (2 * Fitting) + nodes);
    }

    [Theory]
    [InlineData("allkeys-lru", false, false)]
    [InlineData("noeviction", false, false)]
    [InlineData("allkeys-lru", true, false)]
    [InlineData("allkeys-lru", false, true)]
    public void A_node_that_other_files_leave_too_little_room_steps_aside_and_the_majority_goes_on(
        string policy, bool isLeader, bool restarts)
    {
        using var stage = new FaultyDiskStage(3);
        foreach (var machine in stage.Cluster.Machines)
            Resize(stage, machine, 4 * DiskBytes);
        stage.Ask(stage.Leader, $"CONFIG SET maxmemory-policy {policy}").ShouldBe("OK");
        Fill(stage, stage.Leader, 2 * Fitting).Error.ShouldBeNull();
        var crowded = isLeader ? stage.Leader : stage.Followers[0];

        // A snapshot still fits.
        Resize(stage, crowded, DiskBytes * 7 / 4);
        if (restarts)
            Restart(stage, crowded);

        ReplicaOf(crowded).Disks.Own.Condition.ShouldBe(DiskCondition.Short);
        stage.Leader.ShouldNotBe(crowded);
        stage.Ask(stage.Leader, "INFO doctor").ShouldContain($"the disk of {crowded} has too little room for the data");
        for (var i = 0; i < 30; i++)
            stage.Ask(stage.Cluster.Machines[i % 3], $"SET new{i} {Value}").ShouldBe("OK");
        stage.Run(seconds: 1);
        stage.Ask(stage.Leader, "DBSIZE").ShouldBe($"{(2 * Fitting) + 30}");
        Resize(stage, crowded, 4 * DiskBytes);
        ReplicaOf(crowded).Disks.Own.IsFault.ShouldBeFalse();
    }

    [Fact]
    public void A_disk_that_never_had_room_for_the_data_restricts_no_peer()
    {
        using var stage = new FaultyDiskStage(3);
        Fill(stage, stage.Leader, 2 * Fitting).Error.ShouldBeNull();

        var small = Resize(stage, stage.Followers[0], DiskBytes * 7 / 4);

        stage.Ask(stage.Leader, "SET more 1").ShouldBe("OK");
        ReplicaOf(small).Disks.Own.Condition.ShouldBe(DiskCondition.Short);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_load_stops_at_half_of_the_disk_and_goes_on_when_there_is_room(bool isEnlarged)
    {
        using var stage = new FaultyDiskStage(3);
        var (leader, small) = (stage.Leader, stage.Followers[0]);
        Fill(stage, leader, 5 * Fitting).Error.ShouldBeNull();
        stage.Cluster.Kill(small);
        small.Disk!.Wipe();
        small.Disk.Capacity = DiskBytes;
        stage.Cluster.Start(small);
        stage.Run(seconds: 30);
        stage.Ask(small, "INFO doctor").ShouldMatch("does not fit its disk: .* room for 5 MiB, and needs about 19 MiB");
        stage.Ask(leader, "SET more 1").ShouldBe("OK");

        if (isEnlarged)
            small.Disk.Capacity = 8 * DiskBytes;
        else
            stage.Ask(leader, [.. Enumerable.Range(0, (5 * Fitting) - 9).Select(static i => $"DEL k{i}")]);
        stage.Run(seconds: 30);

        stage.Ask(small, "DBSIZE").ShouldBe(isEnlarged ? $"{(5 * Fitting) + 1}" : "10");
    }

    [Fact]
    public void The_disk_of_an_absent_node_still_sets_the_ceiling()
    {
        using var stage = new FaultyDiskStage(3);
        var small = Resize(stage, stage.Followers[0], DiskBytes);
        stage.Cluster.Kill(small);
        stage.Run(seconds: 10);

        Fill(stage, stage.Leader).Error.ShouldNotBeNull().ShouldEndWith($"or run kv forget {small}");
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
    public void A_disk_that_is_full_when_it_is_first_measured_sets_no_ceiling()
    {
        using var stage = new FaultyDiskStage(3);

        Resize(stage, stage.Followers[0], stage.Followers[0].Disk!.UsedBytes);

        Fill(stage, stage.Leader, Fitting).Error.ShouldBeNull();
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
