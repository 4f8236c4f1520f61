using System.Text;
using KvStore.Core.Log;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <content>Clusters in which too few folders are intact to repair the others.</content>
public sealed partial class DamagedFolderTests
{
    private const int Keys = 12;

    /// <summary>Each such value ends a block of a snapshot.</summary>
    private static readonly int BlockPadding = new LogSettings().BlockBytes;

    [Theory]
    [InlineData("PING", "PING", "PING")]
    [InlineData("SAVE", "SAVE", "SAVE")]
    [InlineData("SAVE", "PING", "PING")]
    [InlineData("PING", "SAVE", "SAVE")]
    public void Nodes_that_have_each_lost_another_sector_answer_only_with_all_keys(params string[] last)
    {
        using var stage = new FaultyDiskStage(3, segmentBytes: 8 << 20);
        var machines = stage.Cluster.Machines;
        Fill(stage, BlockPadding, "PING");
        foreach (var machine in machines)
            stage.Ask(machine, last[machine.Index]);
        KillAll(stage);
        foreach (var machine in machines)
            ZeroSectorOf(machine, ValueInSnapshotOrder(machine.Index * 4));

        Start(stage, 0, [.. machines]);

        var unseen = machines.ToList();
        while (unseen.Count > 0)
        {
            stage.RunUntil(() => unseen.Exists(IsReady));
            var ready = unseen.Find(IsReady)!;
            ReplicaOf(ready).Data.EntryCount.ShouldBe(Keys);
            unseen.Remove(ready);
        }
        ShouldHaveAllKeys(stage, BlockPadding);
        stage.Ask(machines[0], "CONSISTENCY all", "INCR c").ShouldBe("1");
    }

    [Fact]
    public void The_first_group_of_a_sharded_cluster_repairs_itself_and_decides_maps_again()
    {
        using var stage = new FaultyDiskStage(3, segmentBytes: 8 << 20);
        var group = stage.Cluster.Machines.ToArray();
        Fill(stage, padding: 10_000, "PING");
        var epoch = ReplicaOf(Shard(stage)).Groups.Map.Epoch;
        KillAll(stage);
        foreach (var machine in group)
            ZeroSectorOf(machine, ValueOf(machine.Index * 4, padding: 0));

        Start(stage, 40, [.. stage.Cluster.Machines]);

        ShouldHaveAllKeys(stage, padding: 10_000);
        ReplicaOf(group[0]).Groups.Map.Epoch.ShouldBeGreaterThan(epoch);
        stage.Ask(stage.Cluster.Machines[^1], "CONSISTENCY all", "INCR c").ShouldBe("1");
    }

    [Fact]
    public void A_lost_deletion_is_supplied_although_its_tombstone_was_collected()
    {
        using var stage = new FaultyDiskStage(3, segmentBytes: 8 << 20);
        var machines = stage.Cluster.Machines;
        stage.Ask(stage.Leader, "SET deleted 1");
        Fill(stage, BlockPadding, "PING");
        stage.Ask(machines[0], "SAVE");
        stage.Ask(stage.Leader, "MULTI", "DEL deleted", "SET with-deletion 1", "EXEC");
        stage.RunUntil(() => machines.All(static machine => ReplicaOf(machine).Data.Tombstones == 0));
        KillAll(stage);
        ZeroSectorOf(machines[0], ValueInSnapshotOrder(4));
        ZeroSectorOf(machines[1], "with-deletion");
        ZeroSectorOf(machines[2], "with-deletion");

        Start(stage, 40, [.. machines]);

        ShouldHaveAllKeys(stage, BlockPadding);
        foreach (var machine in machines)
            stage.Ask(machine, "CONSISTENCY one", "EXISTS deleted with-deletion with-deletion").ShouldBe("2");
    }

    [Fact]
    public void A_damaged_majority_beside_a_laggard_needs_no_operator()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        Damage(stage, n1, "first");
        Damage(stage, n2, "second");
        var promised = n2.Process!.LastReplica!.Quorum.Tail.Promised;

        Start(stage, 0, n3, n1, n2);

        stage.RunUntil(() => HasRegainedVote(n1) || HasRegainedVote(n2));
        var first = ReplicaOf(HasRegainedVote(n1) ? n1 : n2);
        // The laggard leads meanwhile, and its newer term may have arrived.
        VersionStamp[] known = [promised, ReplicaOf(n3).Quorum.Tail.Promised];
        known.Select(term => new VersionStamp(term.Clock + 1, first.Incarnation))
            .ShouldContain(first.Quorum.Tail.Promised);
        stage.Run(seconds: 10);
        stage.Ask(n3, Linearizable, "EXISTS a b c").ShouldBe("3");
        stage.Ask(n3, "CONSISTENCY all", "INCR c").ShouldBe("4");
    }

    [Fact]
    public void A_rebuilt_voter_that_has_lost_its_snapshot_still_knows_who_it_is()
    {
        using var stage = new FaultyDiskStage(3, forgetAfterMs: 5_000);
        var (n1, n2, n3) = (stage.Cluster.Machines[0], stage.Cluster.Machines[1], stage.Cluster.Machines[2]);
        var first = ReplicaOf(n3).Status.ReplicaId;
        stage.Cluster.Kill(n3);
        stage.RunUntil(() => ReplicaOf(n1).Status.Registry.Find(first) is { Forgotten: true });
        Start(stage, 20, n3);
        // A new segment, so that the snapshot replaces the one with the rebuild.
        stage.Cluster.Kill(n3);
        Start(stage, 10, n3);
        var second = ReplicaOf(n3).Status.ReplicaId;
        stage.Ask(n1, "CONSISTENCY all", "SET a first");
        stage.Ask(n3, "SAVE");
        Damage(stage, n2, "first");
        stage.Cluster.Kill(n3);
        var snapshot = n3.Disk!.Files.Last(static name => LogFormat.TrySnapshot(name, out _));
        n3.Disk.Apply(new SectorFault(SectorFaultKind.LostEnd, snapshot, Offset: 0, []));

        Start(stage, 20, n2, n3);

        ReplicaOf(n3).Status.ReplicaId.ShouldBe(second);
        stage.Ask(n3, "CONSISTENCY all", "EXISTS a").ShouldBe("1");
    }

    [Fact]
    public void A_commit_that_no_voter_can_read_is_given_up_only_by_an_operator()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        Damage(stage, n1, "first");
        Damage(stage, n2, "first");

        Start(stage, 30, n3, n1, n2);

        stage.Ask(n3, Linearizable, "GET c").ShouldContain("NOQUORUM");
        stage.Ask(n1, "GET c").ShouldContain("LOADING");
        stage.Ask(n1, "INFO doctor").ShouldContain("later commits may be lost");
        Keep(stage, n1);
        stage.Run(seconds: 10);
        stage.Ask(n3, Linearizable, "EXISTS a b c").ShouldBe("2");
        stage.Ask(n3, "CONSISTENCY all", "INCR c").ShouldBe("4");
    }

    [Fact]
    public void A_pooled_repair_that_loses_a_voter_names_it_and_goes_on_when_it_returns()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        Damage(stage, n1, "first");
        Damage(stage, n2, "second");
        Start(stage, 0, n3, n1, n2);
        stage.RunUntil(() => n1.Process!.Replica?.Persistence.Pool.IsAwaited == true);

        stage.Cluster.Kill(n2);
        stage.Run(seconds: 30);

        stage.Ask(n1, "GET a").ShouldContain("LOADING");
        stage.Ask(n1, "INFO doctor").ShouldContain($"waits for {n2.Name}");
        stage.Cluster.CutPower(n1);
        Start(stage, 30, n1, n2);
        stage.Ask(n1, "CONSISTENCY all", "EXISTS a b c").ShouldBe("3");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Slots_that_no_voter_can_supply_stop_the_nodes_until_the_damage_is_accepted(bool isThirdBehind)
    {
        using var stage = new FaultyDiskStage(3, segmentBytes: 8 << 20);
        var machines = stage.Cluster.Machines;
        var lost = ValueInSnapshotOrder(4);
        Fill(stage, BlockPadding, "PING");
        if (isThirdBehind)
        {
            stage.Ask(stage.Leader, "CONSISTENCY all", $"DEL {lost.Replace("value", "key", StringComparison.Ordinal)}");
            stage.RunUntil(() => machines.All(static machine => ReplicaOf(machine).Data.Tombstones == 0));
            KillAll(stage);
            Start(stage, 10, machines[0], machines[1]);
            Fill(stage, BlockPadding, "PING", only: lost);
        }
        var damaged = stage.Cluster.Running.ToList();
        damaged.ForEach(machine => stage.Ask(machine, "SAVE"));
        KillAll(stage);
        damaged.ForEach(machine => ZeroSectorOf(machine, lost));

        Start(stage, 70, [.. machines]);

        foreach (var machine in damaged)
        {
            machine.Process!.Failure.ShouldNotBeNull().Message.ShouldContain("No peer supplied the keys of");
            machine.AcceptsDamage = true;
        }
        Start(stage, 40, [.. damaged]);
        foreach (var machine in machines)
            stage.Ask(machine, "CONSISTENCY one", "DBSIZE").ShouldBe($"{Keys - 1}");
    }

    [Fact]
    public void A_node_without_a_keyspace_loads_no_copy_that_has_lost_slots()
    {
        using var stage = new FaultyDiskStage(3, segmentBytes: 8 << 20);
        var machines = stage.Cluster.Machines;
        Fill(stage, BlockPadding, "SAVE");
        KillAll(stage);
        ZeroSectorOf(machines[0], ValueInSnapshotOrder(1));
        foreach (var machine in machines.Skip(1))
        {
            var snapshot = machine.Disk!.Files.Last(static name => LogFormat.TrySnapshot(name, out _));
            machine.Disk.Apply(new SectorFault(SectorFaultKind.LostEnd, snapshot, 6 * BlockPadding, []));
        }

        Start(stage, 30, [.. machines]);

        machines.ShouldNotContain(static machine => IsReady(machine));
        machines.Skip(1).ShouldNotContain(static machine => ReplicaOf(machine).Status.IsComplete);
        KillAll(stage);
        foreach (var machine in machines)
            machine.AcceptsDamage = true;
        Start(stage, 40, [.. machines]);
        machines.ShouldAllBe(static machine => IsReady(machine));
    }

    [Fact]
    public void A_cold_value_that_a_peer_has_supplied_leaves_no_damaged_file()
    {
        using var stage = new FaultyDiskStage(3, valuesInMemoryBytes: 1);
        var machines = stage.Cluster.Machines;
        Fill(stage, padding: 10_000, "SAVE");
        stage.Run(seconds: 5);

        foreach (var machine in machines)
        {
            Flip(machine, $"value-{machine.Index}-");
            SetLatency(machine, seconds: 0.1);
            stage.Ask(machine, "CONSISTENCY one", $"GET key-{machine.Index}-").ShouldContain("value-");
            stage.Run(seconds: 0.2);
            stage.Ask(machine, "INFO persistence").ShouldContain("scrub_damaged:1");
            stage.Ask(machine, "INFO doctor").ShouldContain("a data file is damaged (snapshot-");
        }
        stage.Run(seconds: 10);

        foreach (var machine in machines)
        {
            stage.Ask(machine, "INFO persistence").ShouldContain("scrub_damaged:0");
            machine.Disk!.Damage.ShouldBeEmpty();
        }
    }

    private static string ValueOf(int key, int padding) => $"value-{key}-{new string('x', padding)}";

    private static bool IsReady(Machine machine) => machine.Process!.Replica?.Ready == true;

    private static bool HasRegainedVote(Machine machine) =>
        machine.Process!.Replica is { Persistence.Salvage.IsRunning: true, Quorum.Electorate.IsDamaged: false };

    private static string ValueInSnapshotOrder(int index) => Enumerable.Range(0, Keys)
        .OrderBy(static key => Slot.Of(Encoding.ASCII.GetBytes($"key-{key}-")))
        .Select(static key => ValueOf(key, padding: 0)).ElementAt(index);

    private static void ZeroSectorOf(Machine machine, string text)
    {
        var (name, offset) = FindLast(machine, text);
        machine.Disk!.Apply(new SectorFault(SectorFaultKind.Zeroed, name, offset, new byte[512]));
    }

    private static void Fill(FaultyDiskStage stage, int padding, string last, string? only = null)
    {
        foreach (var key in Enumerable.Range(0, Keys).Where(key => only is null || only == ValueOf(key, padding: 0)))
            stage.Ask(stage.Leader, $"SET key-{key}- {ValueOf(key, padding)}").ShouldContain("OK");
        stage.Run(seconds: 1);
        foreach (var machine in stage.Cluster.Running)
            stage.Ask(machine, last);
    }

    private static void KillAll(FaultyDiskStage stage)
    {
        stage.Run(seconds: 3);
        foreach (var machine in stage.Cluster.Running.ToList())
            stage.Cluster.Kill(machine);
    }

    private static void ShouldHaveAllKeys(FaultyDiskStage stage, int padding)
    {
        foreach (var machine in stage.Cluster.Machines)
        {
            (machine.Process!.Replica?.Ready).ShouldBe(true, machine.Name);
            for (var key = 0; key < Keys; key++)
            {
                var get = $"GETRANGE key-{key}- 0 15";
                stage.Ask(machine, "CONSISTENCY one", get).ShouldContain(ValueOf(key, padding)[..16]);
            }
        }
    }
}
