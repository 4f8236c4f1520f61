using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>Nodes with <c>kv.limits.values-in-memory</c>, and ten times as much data.</summary>
[Trait("Category", "Slow")]
public sealed class ColdValueTests
{
    private static readonly string[] Settings = [.. ColdSample.Setting, "--set", "kv.log.segment=4m"];

    [Fact]
    public async Task Cold_values_survive_a_kill_during_a_snapshot_two_restarts_and_turning_the_setting_off()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(1, "--set", "kv.log.segment=4m");
        var node = await RestartAsync(cluster, ColdSample.Setting);
        await ColdSample.WriteAsync(node);
        var folder = LogFiles.Of(node).Folder;
        (await node.AskAsync("SAVE")).ShouldBe("OK");
        await Eventually.AreTrueAsync(
            async () => (await node.AskAsync("BGSAVE")).Contains("in progress")
                && new DirectoryInfo(folder).GetFiles("snapshot*.tmp").Any(static f => f.Exists && f.Length > 1e6),
            () => $"no snapshot was seen in progress:\n{node.Output}",
            interval: TimeSpan.FromMilliseconds(5));

        node = await RestartAsync(cluster, ColdSample.Setting);
        await ColdSample.CheckAsync(node);
        (await node.AskAsync("SAVE")).ShouldBe("OK");
        await ColdSample.CheckAsync(node);
        node = await RestartAsync(cluster, ColdSample.Setting);
        await ColdSample.ShouldBeColdAsync(node);
        await ColdSample.CheckAsync(node);
        long.Parse((await node.InfoAsync())["cold_misses"]).ShouldBeGreaterThan(1_000);
        File.Exists(Path.Combine(folder, "cold-values")).ShouldBeTrue();

        node = await RestartAsync(cluster, []);
        await ColdSample.CheckAsync(node);
        var info = await node.InfoAsync();
        (info["cold_bytes"], info["cold_reads"]).ShouldBe(("0", "0"));
        File.Exists(Path.Combine(folder, "cold-values")).ShouldBeFalse();
    }

    [Fact]
    public async Task An_empty_node_joins_and_then_supplies_a_value_that_is_damaged_on_its_donor()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(1, Settings);
        var donor = cluster.Nodes[0];
        await ColdSample.WriteAsync(donor);

        var joiner = await cluster.AddAsync();
        await cluster.WaitUntilReadyAsync();
        await cluster.WaitUntilIdenticalAsync(ColdSample.Keys);
        await ColdSample.ShouldBeColdAsync(joiner);
        await ColdSample.CheckAsync(joiner);

        // A restart drops the values that the donor has just read for the joiner.
        donor = await RestartAsync(cluster, []);
        await cluster.WaitUntilReadyAsync();
        ColdSample.Damage(donor, "string:7");
        (await donor.AskAsync("GET string:7")).ShouldBe(ColdSample.ValueOf("string:7"));
        await donor.WaitForLineAsync(static line => line.Contains("a peer has supplied the value of key 'string:7'"));
        var info = await donor.InfoAsync();
        (info["cold_failed_reads"], info["cold_repaired_values"], info["cold_damaged_values"])
            .ShouldBe(("1", "1", "0"));
        await donor.WaitForLineAsync(static line => line.Contains("a new snapshot has replaced the damaged file"));
    }

    [Fact]
    public async Task Without_a_peer_a_damaged_value_is_an_error_that_names_its_key_until_the_key_is_deleted()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(1, Settings);
        var node = cluster.Nodes[0];
        await node.WaitUntilWritableAsync();
        await node.AskAllAsync(["SELECT 3", $"SET <b>\u001b {ColdSample.ValueOf("odd")}"]);
        await ColdSample.WriteAsync(node);
        ColdSample.Damage(node, "odd");

        (await node.AskAllAsync(["SELECT 3", "GET <b>\u001b"]))[1]
            .ShouldContain(@"IOERR the value of key '<b>\x1b' can't be read");
        (await node.AskAsync("SAVE")).ShouldNotBe("OK");
        await node.WaitForLineAsync(static line => line.Contains(@"'<b>\x1b'") && line.Contains("see kv doctor"));
        var doctor = await KvAsync(node, 1, "doctor");
        doctor.ShouldContain(@"can't be read, and no snapshot is taken meanwhile: '<b>\x1b' in database 3");
        doctor.ShouldContain("remedy: start every peer that is down; only if none has the key, restore, SET or DEL it");
        doctor.ShouldMatch(@"n1: \d+ MiB of cold values, hit rate .* 1 failed\), 0 repaired, 1 damaged");
        await ColdSample.CheckAsync(node);

        (await node.AskAllAsync(["SELECT 3", "DEL <b>\u001b"]))[1].ShouldBe("1");
        await node.WaitForLineAsync(static line => line.Contains("a new snapshot has replaced the damaged file"));
        (await KvAsync(node, 0, "doctor")).ShouldContain("check the disk");
        await ColdSample.CheckAsync(await RestartAsync(cluster, []));
    }

    [MountFact]
    public async Task A_full_disk_refuses_writes_and_loses_no_cold_value()
    {
        await using var mount = await MountedFolder.CreateAsync("size=48m");
        await using var node = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path, more: Settings);
        await ColdSample.WriteAsync(node);

        using var writer = await PipelinedWriter.StartAsync(node, "more", seed: 1, valueBytes: 4_000);
        await writer.Ended.WaitAsync(ProductProcess.Patience);

        (await node.AskAsync("SET more x")).ShouldContain("that the disk of n1 has room for");
        await ColdSample.CheckAsync(node);
        await writer.CheckAsync(node);
        await node.KillAsync();
        await mount.RemountAsync("size=160m");
        await using var again = await NodeUnderTest.StartAsync("n1", dataFolder: mount.Path, more: Settings);
        await again.WaitUntilWritableAsync();
        await ColdSample.CheckAsync(again);
        await writer.CheckAsync(again);
    }

    [Fact]
    public async Task An_index_a_backup_a_restore_an_undo_and_an_import_handle_more_data_than_the_memory_limit()
    {
        string[] settings = [.. Settings, "--set", "kv.limits.memory=4m"];
        await using var node = await NodeUnderTest.StartAsync("n1", more: settings);
        await ColdSample.WriteAsync(node);
        var (backup, export) = (Path.Combine(node.DataFolder, "b.kvb"), Path.Combine(node.DataFolder, "e.rdb"));

        await KvAsync(node, 0, "backup", backup);
        await KvAsync(node, 0, "export", export, "--format", "rdb", "--with-json");
        string[][] commands = [["restore", "--until", "last-flush"], ["restore", backup], ["import", export]];
        foreach (var command in commands)
        {
            (await node.AskAsync("FLUSHALL")).ShouldBe("OK");
            (await KvAsync(node, 0, command)).ShouldNotContain("bytes of memory");
            await ColdSample.ShouldBeColdAsync(node);
            await ColdSample.CheckAsync(node);
        }

        (await node.AskAsync("FT.CREATE idx PREFIX 1 hash: SCHEMA data TAG")).ShouldBe("OK");
        (await node.TalkAsync("FT.SEARCH idx @data:{word7} NOCONTENT TIMEOUT 60000\n")).ShouldContain("hash:7\n");
    }

    private static async Task<NodeUnderTest> RestartAsync(ClusterUnderTest cluster, string[] more)
    {
        await cluster.Nodes[0].KillAsync();
        var node = await cluster.RestartAsync(cluster.Nodes[0], emptied: false, more);
        await node.WaitUntilWritableAsync();
        return node;
    }

    private static async Task<string> KvAsync(NodeUnderTest node, int exitCode, params string[] words)
    {
        await using var kv = ProductProcess.Start("kv", [.. words, "--at", $"{node.GatewayPort}"]);
        (await kv.WaitForExitAsync()).ShouldBe(exitCode, kv.Output);
        return kv.Output;
    }
}
