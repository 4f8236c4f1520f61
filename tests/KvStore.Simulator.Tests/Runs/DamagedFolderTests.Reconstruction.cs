using static KvStore.Simulator.Tests.Runs.FaultyDiskStage;

namespace KvStore.Simulator.Tests.Runs;

/// <content>Clusters in which every folder is damaged, so that no node can serve as a donor.</content>
public sealed partial class DamagedFolderTests
{
    private const int Keys = 12;

    [Theory]
    [InlineData("SAVE", "value", 100_000)]
    [InlineData("SAVE", "value", 10)]
    [InlineData("SAVE", "key", 100_000)]
    [InlineData("PING", "value", 100_000)]
    [InlineData("PING", "key", 10)]
    public void Nodes_that_have_an_intact_copy_between_them_start(string last, string damaged, int padding)
    {
        using var stage = new FaultyDiskStage(3);
        var machines = stage.Cluster.Machines;
        Fill(stage, padding, last);
        KillAll(stage);
        foreach (var machine in machines)
            Flip(machine, $"{damaged}-{machine.Index * 4}-");

        Start(stage, 25, [.. machines]);

        ShouldHaveAllKeys(stage, padding);
        foreach (var machine in machines)
            ReplicaOf(machine).Quorum.IsVoting.ShouldBeTrue();
    }

    [Fact]
    public void A_node_that_cannot_write_the_original_back_is_repaired_from_its_peers()
    {
        using var stage = new FaultyDiskStage(3);
        var machines = stage.Cluster.Machines;
        Fill(stage, padding: 100_000, "SAVE");
        KillAll(stage);
        foreach (var machine in machines)
            Flip(machine, $"value-{machine.Index * 4}-");
        machines[0].Disk!.FailsNextWrite = true;

        Start(stage, 25, [.. machines]);

        machines[0].Disk!.FailsNextWrite.ShouldBeFalse();
        ShouldHaveAllKeys(stage, padding: 100_000);
    }

    [Fact]
    public void Several_damaged_records_are_reconstructed_and_no_later_write_is_lost_or_undone()
    {
        using var stage = new FaultyDiskStage(2);
        var (n1, n2) = (stage.Cluster.Machines[0], stage.Cluster.Machines[1]);
        stage.Ask(n1, "SET deleted 1");
        Fill(stage, padding: 100_000, "SAVE");
        stage.Ask(n1, "SET first logged-1", "DEL deleted");
        stage.Run(seconds: 8);
        stage.Ask(n1, "SET second logged-2");
        stage.Run(seconds: 3);
        stage.Cluster.Kill(n2);
        stage.Ask(n1, "CONSISTENCY one", "SET own 1");
        KillAll(stage);
        foreach (var text in (string[])["value-1-", "value-5-", "value-9-", "logged-1"])
            Flip(n1, text);
        foreach (var text in (string[])["value-2-", "logged-2"])
            Flip(n2, text);

        Start(stage, 25, n1, n2);

        ShouldHaveAllKeys(stage, padding: 100_000);
        foreach (var machine in stage.Cluster.Machines)
        {
            stage.Ask(machine, "GET first").ShouldContain("logged-1");
            stage.Ask(machine, "GET second").ShouldContain("logged-2");
            stage.Ask(machine, "EXISTS own deleted").ShouldBe("1");
            stage.Ask(machine, "EXISTS own").ShouldBe("1");
        }
    }

    [Fact]
    public void Two_reconstructed_voters_commit_without_the_third_and_replace_their_files()
    {
        using var stage = new FaultyDiskStage(3);
        var (n1, n2, _) = CommitWithoutThird(stage);
        KillAll(stage);
        Flip(n1, "first");
        Flip(n2, "second");

        Start(stage, 25, n1, n2);

        stage.Ask(n1, Linearizable, "GET a").ShouldContain("first");
        stage.Ask(n2, Linearizable, "INCR c").ShouldBe("4");
        stage.Ask(n1, "INFO persistence").ShouldMatch(@"(?s)scrub_findings:1\D.*scrub_damaged:0");
    }

    [Fact]
    public void A_value_that_is_damaged_everywhere_is_not_replaced_by_another_version()
    {
        using var stage = new FaultyDiskStage(3);
        var machines = stage.Cluster.Machines;
        stage.Ask(machines[0], "SET key older-1");
        stage.Run(seconds: 1);
        stage.Ask(machines[0], "SET key newer-1");
        KillAll(stage);
        foreach (var machine in machines)
            Flip(machine, "newer-1", bit: machine.Index);
        var writes = machines.Sum(static machine => machine.Disk!.Counters.Writes);

        Start(stage, 70, [.. machines]);

        machines.Sum(static machine => machine.Disk!.Counters.Writes).ShouldBe(writes);
        foreach (var machine in machines)
            machine.Process!.Failure.ShouldNotBeNull().Message.ShouldEndWith(
                "Only if a peer serves the data, you can also move the folder aside, so that the node loads it again.");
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

    private static void Fill(FaultyDiskStage stage, int padding, string last)
    {
        for (var key = 0; key < Keys; key++)
            stage.Ask(stage.Leader, $"SET key-{key}- {ValueOf(key, padding)}").ShouldContain("OK");
        stage.Run(seconds: 1);
        foreach (var machine in stage.Cluster.Machines)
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
