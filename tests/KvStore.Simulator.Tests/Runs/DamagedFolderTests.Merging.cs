using KvStore.Core.Log;
using KvStore.Simulator.Cluster;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <content>Repairs that meet expiry, returns, users and undecided entries.</content>
public sealed partial class DamagedFolderTests
{
    // A value that ends its block of a snapshot, so that the registry is in another.
    private static readonly string Large = new('x', 2 * new LogSettings().BlockBytes);

    [Theory]
    [InlineData("PING")]
    [InlineData("SAVE")]
    public void A_renewed_value_that_the_peer_has_freed_is_restored(string between)
    {
        using var stage = new FaultyDiskStage(2);
        var (n1, n2) = (stage.Cluster.Machines[0], stage.Cluster.Machines[1]);
        stage.Ask(n1, "SAVE");
        stage.Ask(n1, $"SET k {Large} EX 60", $"HSET s f {Large}", "EXPIRE s 60", between);
        stage.Run(seconds: 1);
        stage.Cluster.Kill(n2);
        stage.RunUntilOutOfTerm(n1);
        stage.Ask(n1, "CONSISTENCY one", "PERSIST k", "PERSIST s").ShouldBe("1");
        stage.Cluster.Kill(n1);
        stage.Run(seconds: 60);
        // The block with the registry.
        Damage(stage, n1, n2.Name);

        Start(stage, 8, n2);
        stage.Ask(n2, "EXISTS k s").ShouldBe("0");
        Start(stage, 15, n1);

        foreach (var machine in stage.Cluster.Machines)
            stage.Ask(machine, "EXISTS k s").ShouldBe("2");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_forgotten_node_sets_its_writes_aside_and_undoes_no_deletion(bool crashesWhileLoading)
    {
        using var stage = new FaultyDiskStage(3, forgetAfterMs: 5_000);
        var (n1, n2, n3) = (stage.Cluster.Machines[0], stage.Cluster.Machines[1], stage.Cluster.Machines[2]);
        stage.Cluster.Kill(n2);
        stage.Cluster.Kill(n3);
        stage.RunUntilOutOfTerm(n1);
        foreach (var write in (string[])["SET session 1", "SET a unreadable", "SET a 1", "DEL session"])
        {
            stage.Ask(n1, "CONSISTENCY one", write);
            stage.Run(seconds: 0.5);
        }
        var id = ReplicaOf(n1).Status.ReplicaId;
        stage.Cluster.Kill(n1);
        Start(stage, 0, n2, n3);
        RunUntil(stage, () => n2.Process!.Replica?.Status.Registry.Find(id) is { Forgotten: true });
        if (crashesWhileLoading)
        {
            Start(stage, 0, n1);
            RunUntil(stage, () => n1.Process!.Replica?.Returns.KnowsUnreplicated == true);
            stage.Cluster.Kill(n1);
        }
        Damage(stage, n1, "unreadable");

        Start(stage, 20, n1);

        stage.Ask(n1, "EXISTS session").ShouldBe("0");
        stage.Ask(n1, "INFO doctor").ShouldContain("data was set aside");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Empty_peers_let_the_only_copy_found_the_database_if_it_accepts_damage(int index)
    {
        using var stage = new FaultyDiskStage(3);
        var node = stage.Cluster.Machines[index];
        stage.Ask(node, "SET a unreadable" + Large, "SAVE");
        stage.Ask(node, "SET b 1");
        Damage(stage, node, "unreadable");
        node.AcceptsDamage = true;
        foreach (var machine in stage.Cluster.Machines)
            machine.Configure = static settings => settings with { WaitsForMajority = true };
        foreach (var machine in stage.Cluster.Running.ToList())
        {
            stage.Cluster.Kill(machine);
            machine.Disk!.Wipe();
        }

        Start(stage, 15, [.. stage.Cluster.Machines]);

        foreach (var machine in stage.Cluster.Machines)
            stage.Ask(machine, "EXISTS b").ShouldBe("1");
    }

    [Fact]
    public void A_sharded_node_that_has_lost_its_users_is_never_open()
    {
        using var stage = new FaultyDiskStage(2);
        var node = Shard(stage);
        stage.Ask(node, "SET a unreadable", "ACL SETUSER default -acl", "SAVE").ShouldContain("OK");
        Damage(stage, node, "unreadable");
        stage.Cluster.Network.DelayAt[node.Name] = TimeSpan.FromMilliseconds(50);

        Start(stage, 0, node);

        RunUntil(stage, () => node.Process!.Replica?.Persistence is { NeedsDonor: true, IsRecovering: false });
        RunUntil(stage, () =>
        {
            stage.Ask(node, "ACL USERS").ShouldMatch("LOADING|NOPERM");
            return ReplicaOf(node).Ready;
        });
    }

    [Fact]
    public void Indexes_come_back_from_a_peer_and_from_the_records_after_the_damage()
    {
        using var stage = new FaultyDiskStage(2);
        var (node, peer) = (stage.Cluster.Machines[0], stage.Cluster.Machines[1]);
        ReplicaOf(node).Definitions.PutIndexes(("shared", "unreadable")).ShouldBeNull();
        stage.Run(seconds: 3);
        stage.Cluster.Kill(peer);
        ReplicaOf(node).Definitions.PutIndexes(("own", "text")).ShouldBeNull();
        stage.Run(seconds: 3);
        Damage(stage, node, "unreadable");

        Start(stage, 30, peer, node);

        foreach (var machine in stage.Cluster.Machines)
            ReplicaOf(machine).Definitions.Current.Indexes.ShouldBe([("own", "text"), ("shared", "unreadable")]);
    }

    [Fact]
    public void A_damaged_node_with_other_indexes_does_not_keep_its_donors_from_serving()
    {
        using var stage = new FaultyDiskStage(3);
        var (node, peers) = (stage.Cluster.Machines[0], stage.Cluster.Machines.Skip(1).ToArray());
        ReplicaOf(node).Definitions.PutIndexes(("first", "text")).ShouldBeNull();
        stage.Run(seconds: 1);
        ReplicaOf(node).Definitions.PutIndexes(("second", "unreadable")).ShouldBeNull();
        stage.Run(seconds: 1);
        stage.Ask(node, "SET later 1");
        Damage(stage, node, "unreadable");
        foreach (var peer in peers)
            stage.Cluster.Kill(peer);

        Start(stage, 2, node);
        Start(stage, 30, peers);

        stage.Cluster.Machines.Select(static machine => ReplicaOf(machine).Ready).ShouldAllBe(static ready => ready);
        ReplicaOf(node).Definitions.Current.Indexes.Count().ShouldBe(2);
    }

    [Fact]
    public void A_sharded_node_that_asks_learns_who_may_answer()
    {
        using var stage = new FaultyDiskStage(3);
        var node = Shard(stage);
        stage.Ask(node, "SET a unreadable");
        Damage(stage, node, "unreadable");
        stage.Ask(stage.Cluster.Machines[2], "ACL SETUSER default -acl").ShouldContain("OK");
        stage.Cluster.Kill(stage.Cluster.Machines[1]);
        Start(stage, 0, node);
        RunUntil(stage, () => node.Process!.Replica?.Persistence.Salvage.Question is not null);
        stage.Run(seconds: 2);

        stage.Ask(node, "KVDATA KEEP").ShouldContain("OK");
        stage.Ask(node, "ACL USERS").ShouldContain("NOPERM");
    }

    [Fact]
    public void A_commit_that_survives_only_as_the_tail_of_a_peer_is_not_skipped()
    {
        using var stage = new FaultyDiskStage(3);
        var (leader, witness, other) = (stage.Leader, stage.Followers[0], stage.Followers[1]);
        stage.Cluster.Kill(other);
        stage.Cluster.Network.DelayAt[witness.Name] = TimeSpan.FromMilliseconds(20);
        stage.Ask(leader, Linearizable, "SET a first").ShouldContain("OK");
        stage.Cluster.Kill(witness);
        Start(stage, 0, other);
        RunUntil(stage, () => other.Process!.Replica?.Ready == true);
        stage.Ask(leader, Linearizable, "SET b 2").ShouldContain("OK");
        Damage(stage, leader, "first");
        Damage(stage, other, "first");

        Start(stage, 20, witness, leader, other);

        foreach (var machine in stage.Cluster.Machines)
            stage.Ask(machine, Linearizable, "EXISTS a b").ShouldBe("2");
    }

    [Fact]
    public void A_node_serves_only_once_its_repair_marker_is_deleted()
    {
        using var stage = new FaultyDiskStage(2);
        var node = stage.Cluster.Machines[0];
        stage.Ask(node, "SET a unreadable");
        Damage(stage, node, "unreadable");
        node.Disk!.Undeletable = KeepDamagedFiles.Marker;
        Start(stage, 15, node);
        ReplicaOf(node).Ready.ShouldBeFalse();
        stage.Cluster.Warnings.Where(static line => line.Contains("Input/output", StringComparison.Ordinal))
            .ShouldHaveSingleItem();

        node.Disk.Undeletable = null;

        RunUntil(stage, () => ReplicaOf(node).Ready);
        node.Disk.Find(KeepDamagedFiles.Marker).ShouldBeNull();
    }

    // Adds a group without slots, and returns a node of the first.
    private static Machine Shard(FaultyDiskStage stage)
    {
        Start(stage, 0, stage.Cluster.Add("g2"));
        RunUntil(stage, () => stage.Cluster.Machines.All(static m => m.Process!.Replica?.Groups.Map.Epoch > 0));
        return stage.Cluster.Machines[0];
    }

    private static void RunUntil(FaultyDiskStage stage, Func<bool> isDone)
    {
        for (var steps = 0; !isDone(); stage.Run(seconds: 0.02))
            (++steps).ShouldBeLessThan(6_000);
    }
}
