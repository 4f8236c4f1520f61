using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>Ordinary operations that leave two histories, of which one is set aside.</summary>
[Trait("Category", "Slow")]
public sealed class SetAsideTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task The_database_stays_and_the_writes_of_the_emptied_node_are_merged_back_from_its_backup()
    {
        await using var cluster = await StoppedClusterAsync(
            "--set", "kv.consistency.voters=3", "--set", "kv.consistency.without-majority=serve");
        var emptied = await StartAloneAsync(cluster);
        await WriteAsync(emptied, "new", 200);
        // The backup can't be created while a folder has its temporary name.
        var obstacle = Directory.CreateDirectory(Path.Combine(emptied.DataFolder, "n1", "set-aside.tmp"));

        await StartOthersAsync(cluster);
        await emptied.WaitForLineAsync(static l => l.Contains("can't be set aside", StringComparison.Ordinal));
        (await emptied.AskAsync("GET new:0")).ShouldStartWith("ERR LOADING");
        obstacle.Delete();
        await cluster.WaitUntilIdenticalAsync(keys: 100);

        var backup = (await emptied.InfoAsync())["set_aside_backup0"];
        await emptied.UntilLoggedAsync($"kv restore --newer {backup}");
        await UntilWebSaysAsync(emptied, "/metrics", "\nkvstore_set_aside_backups 1");
        await UntilWebSaysAsync(emptied, "/status.json", "data was set aside");
        await KvAsync(emptied, "restore", "--newer", backup);
        await cluster.WaitUntilIdenticalAsync(keys: 300);
        File.Delete(backup);
        await UntilWebSaysAsync(emptied, "/metrics", "\nkvstore_set_aside_backups 0");
    }

    [Fact]
    public async Task The_database_stays_with_the_default_of_one_voter_too()
    {
        await using var cluster = await StoppedClusterAsync();
        var emptied = await StartAloneAsync(cluster);
        await WriteAsync(emptied, "new", 200);

        await StartOthersAsync(cluster);

        await cluster.WaitUntilIdenticalAsync(keys: 100);
        (await emptied.InfoAsync())["set_aside_backups"].ShouldBe("1");
    }

    [Fact]
    public async Task A_node_that_waits_for_a_majority_founds_nothing_and_loads_the_database()
    {
        await using var cluster = await StoppedClusterAsync(
            "--set", "kv.consistency.voters=3", "--set", "kv.cluster.wait-for-majority=on");
        var emptied = await StartAloneAsync(cluster);
        await UntilWebSaysAsync(emptied, "/health/ready", "a majority of 3 voters and sees 1");
        (await emptied.AskAsync("SET new:0 v")).ShouldStartWith("ERR LOADING");

        await StartOthersAsync(cluster);

        await cluster.WaitUntilIdenticalAsync(keys: 100);
        (await emptied.InfoAsync())["set_aside_backups"].ShouldBe("0");
    }

    [Fact]
    public async Task Of_two_established_databases_the_one_that_an_operator_keeps_stays()
    {
        await using var older = await NodeUnderTest.StartAsync("n1");
        await WriteAsync(older, "old", 100);
        var younger = await NodeUnderTest.StartAsync("n2");
        await using (younger)
        {
            await WriteAsync(younger, "new", 200);
            await younger.KillAsync();
        }
        await using var joined =
            await NodeUnderTest.StartAsync("n2", seeds: [older.Remoting], dataFolder: younger.DataFolder);
        await UntilWebSaysAsync(joined, "/health/ready", "another database is served in this cluster, by n1");
        await UntilWebSaysAsync(older, "/metrics", "\nkvstore_other_database_nodes 1");

        await KvAsync(joined, "keep", "--yes");

        await Eventually.AreTrueAsync(async () => await older.AskAsync("DBSIZE") == "200", () => older.Output);
        (await older.InfoAsync())["set_aside_backups"].ShouldBe("1");
        await SetAsideRemedy.RunAsync(older.GatewayPort);
        (await older.AskAsync("DBSIZE")).ShouldBe("300");
    }

    [Fact]
    public async Task The_remedy_for_an_outdated_copy_restores_no_deleted_key_even_after_a_restart()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(2);
        var (first, node) = (cluster.Nodes[0], cluster.Nodes[1]);
        await WriteAsync(first, "old", 100);
        await cluster.WaitUntilIdenticalAsync(keys: 100);
        await node.KillAsync();
        var folder = Path.Combine(node.DataFolder, node.Name);
        var copy = Directory.CreateDirectory(folder + "-copy");
        foreach (var file in new DirectoryInfo(folder).GetFiles())
            file.CopyTo(Path.Combine(copy.FullName, file.Name));
        node = await cluster.RestartAsync(node);
        await cluster.WaitUntilReadyAsync();
        await first.AskAllAsync(Enumerable.Range(0, 90).Select(static i => $"DEL old:{i}"));
        await cluster.WaitUntilIdenticalAsync(keys: 10);
        await UntilInfoAsync(first, "tombstones", "0");
        await node.KillAsync();
        Directory.Delete(folder, recursive: true);
        copy.MoveTo(folder);
        node = await cluster.RestartAsync(node);
        await UntilInfoAsync(node, "set_aside_cause0", "outdated");
        await cluster.WaitUntilIdenticalAsync(keys: 10);
        await node.KillAsync();
        node = await cluster.RestartAsync(node);
        await UntilInfoAsync(node, "set_aside_cause0", "outdated");
        await using var scratch = await NodeUnderTest.StartAsync("scratch");
        await scratch.WaitUntilWritableAsync();

        await SetAsideRemedy.RunAsync(node.GatewayPort, scratch);

        (await scratch.AskAsync("DBSIZE")).ShouldBe("100");
        await cluster.WaitUntilIdenticalAsync(keys: 10);
        File.Delete((await node.InfoAsync())["set_aside_backup0"]);
        await Eventually.AreTrueAsync(
            () => Task.FromResult(Directory.GetFiles(folder, "cause-*") is []), () => node.Output);
    }

    [Fact]
    public async Task The_writes_of_a_node_that_joined_a_forgotten_one_are_merged_back_from_its_backup()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        var (first, majority) = (cluster.Nodes[0], cluster.Nodes[1]);
        await first.KillAsync();
        // On a new port and without seeds, it is out of the majority's reach.
        await using var apart = await NodeUnderTest.StartAsync("n1", dataFolder: first.DataFolder);
        await using var joiner = await NodeUnderTest.StartAsync(
            "n4", seeds: [apart.Remoting], more: ["--set", "kv.consistency.without-majority=serve"]);
        await WriteAsync(joiner, "joiner", 100);
        (await majority.AskAsync($"KVCLUSTER DOWN {first.Remoting}")).ShouldBe("OK");
        await majority.WaitUntilReadyAsync(members: 2);
        await KvAsync(majority, "forget", "n1", "--yes");
        await apart.KillAsync();
        await joiner.KillAsync();

        await using var returned =
            await NodeUnderTest.StartAsync("n4", seeds: [majority.Remoting], dataFolder: joiner.DataFolder);
        await returned.WaitForLineAsync(static l => l.Contains("set aside 100 entries", StringComparison.Ordinal));
        await returned.WaitUntilWritableAsync();

        await using var scratch = await NodeUnderTest.StartAsync("scratch");
        await scratch.WaitUntilWritableAsync();
        await SetAsideRemedy.RunAsync(returned.GatewayPort, scratch);
        (await scratch.AskAsync("DBSIZE"), await majority.AskAsync("DBSIZE")).ShouldBe(("100", "0"));
        await KvAsync(majority, "restore", "--newer", (await returned.InfoAsync())["set_aside_backup0"]);
        (await majority.AskAsync("DBSIZE")).ShouldBe("100");
    }

    private static async Task<ClusterUnderTest> StoppedClusterAsync(params string[] settings)
    {
        var cluster = await ClusterUnderTest.StartAsync(3, settings);
        await WriteAsync(cluster.Nodes[0], "old", 100);
        await cluster.WaitUntilIdenticalAsync(keys: 100);
        foreach (var node in cluster.Nodes)
            await node.KillAsync();
        return cluster;
    }

    private static Task<NodeUnderTest> StartAloneAsync(ClusterUnderTest cluster) =>
        cluster.RestartAsFirstSeedAsync(cluster.Nodes[0], emptied: true);

    private static async Task StartOthersAsync(ClusterUnderTest cluster)
    {
        await cluster.RestartAsync(cluster.Nodes[1]);
        await cluster.RestartAsync(cluster.Nodes[2]);
    }

    private static async Task WriteAsync(NodeUnderTest node, string prefix, int keys)
    {
        await node.WaitUntilWritableAsync();
        (await node.AskAllAsync(Enumerable.Range(0, keys).Select(i => $"SET {prefix}:{i} v")))
            .ShouldAllBe(static reply => reply == "OK");
    }

    private static Task UntilInfoAsync(NodeUnderTest node, string name, string value) => Eventually.AreTrueAsync(
        async () => (await node.InfoAsync()).GetValueOrDefault(name) == value, () => node.Output);

    private static async Task KvAsync(NodeUnderTest node, params string[] arguments)
    {
        await using var kv = ProductProcess.Start("kv", [.. arguments, "--at", $"{node.GatewayPort}"]);
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
    }

    private static async Task UntilWebSaysAsync(NodeUnderTest node, string path, string text)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var body = "";
        await Eventually.AreTrueAsync(
            async () =>
            {
                using var response = await http.GetAsync(new Uri($"http://{node.Web}{path}"));
                body = await response.Content.ReadAsStringAsync();
                return body.Contains(text, StringComparison.Ordinal);
            },
            () => $"{path} does not say '{text}':\n{body}\n{node.Output}");
    }
}
