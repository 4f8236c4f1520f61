using System.Text;
using KvStore.Core.Log;
using KvStore.Simulator.Cluster;
using KvStore.Simulator.Disk;
using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Whole nodes that start on damaged folders beside a peer that lags.</summary>
[Trait("Category", "Gate")]
public sealed partial class DamagedFolderTests
{
    private const string Linearizable = "CONSISTENCY linearizable";

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(true, false, 600)]
    public void The_peer_and_the_intact_records_together_have_all_keys(
        bool inSnapshot, bool isInterrupted, int delayMs = 0)
    {
        using var stage = new FaultyDiskStage(2);
        var (n1, n2) = (stage.Cluster.Machines[0], stage.Cluster.Machines[1]);
        stage.Ask(n1, "MSET old 1 collected 1 deleted 1");
        stage.Ask(n1, "MULTI", "DEL collected", "SET other unreadable", "EXEC");
        stage.Run(seconds: 8);
        ReplicaOf(n2).Data.Tombstones.ShouldBe(0);
        stage.Cluster.Kill(n2);
        stage.Ask(n1, inSnapshot ? "SAVE" : "PING");
        stage.Ask(n1, "SET new 1", "DEL deleted");
        Damage(stage, n1, "unreadable");

        // A slow load gives the peer time to close the old process's origin.
        stage.Cluster.Network.DelayAt[n1.Name] = TimeSpan.FromMilliseconds(delayMs);
        // The merge must not be on disk yet when the power fails.
        SetLatency(n1, seconds: 0.3);
        Start(stage, 0, n2, n1);
        for (var i = 0; i < 1_000 && n1.Process!.Replica?.Persistence.Salvage.IsMerged != true; i++)
            stage.Run(seconds: 0.02);
        stage.Cluster.Network.DelayAt.Clear();
        if (isInterrupted)
        {
            stage.Cluster.Kill(n1);
            n1.Disk!.CutPower(PowerLoss.All);
            stage.Cluster.Start(n1);
        }
        stage.Run(seconds: 25);

        foreach (var machine in stage.Cluster.Machines)
        {
            stage.Ask(machine, "EXISTS old other new").ShouldBe("3");
            stage.Ask(machine, "EXISTS collected deleted").ShouldBe("0");
            ReplicaOf(machine).Quorum.IsVoting.ShouldBeTrue();
        }
    }

    [Fact]
    public void A_damaged_node_beside_a_laggard_changes_nothing_until_an_operator_decides()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        Damage(stage, n1, "first");
        stage.Cluster.Kill(n2);
        var writes = n1.Disk!.Counters.Writes + n1.Disk.Counters.Requests;

        Start(stage, 50, n3, n1);

        stage.Ask(n3, Linearizable, "GET c").ShouldContain("NOQUORUM");
        stage.Ask(n1, "INFO doctor").ShouldContain("Intact voters: 1 of 3");
        (n1.Disk.Counters.Writes + n1.Disk.Counters.Requests).ShouldBe(writes);
        Keep(stage, n1);
        stage.Ask(n1, "CONSISTENCY one", "EXISTS b c").ShouldBe("2");
        Start(stage, 15, n2);
        stage.Ask(n3, "CONSISTENCY all", "EXISTS a b c").ShouldBe("3");
    }

    [Fact]
    public void A_damaged_node_needs_no_operator_once_the_intact_voters_are_back()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        Damage(stage, n1, "first");
        stage.Cluster.Kill(n2);
        Start(stage, 8, n3, n1);
        stage.Ask(n1, "GET c").ShouldContain("LOADING");

        Start(stage, 8, n2);

        stage.Ask(n1, "CONSISTENCY all", "EXISTS a b c").ShouldBe("3");
    }

    [Fact]
    public void A_majority_without_its_logs_votes_only_when_an_operator_accepts_that()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = CommitWithoutThird(stage);
        foreach (var machine in (Machine[])[n1, n2])
        {
            stage.Cluster.Kill(machine);
            machine.Disk!.Delete(static _ => true);
        }

        Start(stage, 10, n3, n1, n2);

        stage.Ask(n3, Linearizable, "GET c").ShouldContain("NOQUORUM");
        Keep(stage, n1);
        stage.Ask(n3, "CONSISTENCY all", "INCR c").ShouldBe("1");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_peer_suffices_only_if_it_covers_the_damaged_snapshot(bool covers)
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, n3) = (stage.Cluster.Machines[0], stage.Cluster.Machines[1], stage.Cluster.Machines[2]);
        stage.Cluster.Kill(n2);
        if (!covers)
            stage.Cluster.Kill(n3);
        var origin = ReplicaOf(n1).Incarnation;
        // Larger than a block, so that the snapshot's position is in another.
        stage.Ask(n1, "SET large unreadable" + new string('x', 2 * new LogSettings().BlockBytes), "SAVE");
        Damage(stage, n1, "unreadable");
        stage.Cluster.Kill(n3);

        Start(stage, 8, n3, n1);

        ReplicaOf(n1).Ready.ShouldBe(covers);
        if (covers)
            return;
        Keep(stage, n1);
        ReplicaOf(n1).Ready.ShouldBeTrue();
        ReplicaOf(n1).Status.Vector()[origin].Number.ShouldBe(0, "no vector may claim the unreadable write");
    }

    [Theory]
    [InlineData("SAVE")]
    [InlineData("PING")]
    public void A_single_node_that_accepts_damage_keeps_the_later_records(string between)
    {
        using var stage = new FaultyDiskStage(1);
        var node = stage.Cluster.Machines[0];
        stage.Ask(node, Linearizable, "SET a unreadable", between);
        stage.Run(seconds: 1);
        stage.Ask(node, Linearizable, "SET b 1");
        Damage(stage, node, "unreadable");
        node.AcceptsDamage = true;

        Start(stage, 5, node);
        stage.Cluster.CutPower(node);
        Start(stage, 5, node);

        stage.Ask(node, Linearizable, "INCR b").ShouldBe("2");
    }

    private static (Machine, Machine, Machine) CommitWithoutThird(FaultyDiskStage stage)
    {
        var machines = stage.Cluster.Machines;
        stage.Cluster.Kill(machines[2]);
        foreach (var write in (string[])["SET a first", "SET b second", "SET c 3"])
        {
            stage.Ask(machines[0], Linearizable, write).ShouldContain("OK");
            stage.Run(seconds: 0.5);
        }
        return (machines[0], machines[1], machines[2]);
    }

    // Kills the node, and flips a bit in the length of the last copy of a value.
    private static void Damage(FaultyDiskStage stage, Machine machine, string value)
    {
        stage.Run(seconds: 3);
        if (machine.IsRunning)
            stage.Cluster.Kill(machine);
        Flip(machine, value, shift: -1);
    }

    private static void Flip(Machine machine, string value, int shift = 0)
    {
        var (name, offset) = FindLast(machine, value);
        machine.Disk!.Find(name)!.Flip(new DiskRot(name, offset + shift, Bit: 0, RotPlace.Data));
    }

    // Snapshots sort after segments.
    private static (string File, int Offset) FindLast(Machine machine, string text) => machine.Disk!.Files.Reverse()
        .Select(name =>
        {
            var content = machine.Disk.Find(name)!;
            var bytes = new byte[content.Length];
            content.Read(0, bytes);
            return (name, Offset: bytes.AsSpan().LastIndexOf(Encoding.ASCII.GetBytes(text)));
        })
        .First(static place => place.Offset >= 0);

    private static void Start(FaultyDiskStage stage, int seconds, params Machine[] machines)
    {
        foreach (var machine in machines)
            stage.Cluster.Start(machine);
        stage.Run(seconds);
    }

    private static void Keep(FaultyDiskStage stage, params Machine[] machines)
    {
        foreach (var machine in machines)
        {
            stage.Ask(machine, "KVDATA KEEP").ShouldContain("OK");
            stage.Run(seconds: 5);
        }
    }
}
