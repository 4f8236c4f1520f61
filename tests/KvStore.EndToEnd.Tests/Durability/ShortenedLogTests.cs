using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>n1 and n2 commit without n3. Then n2's folder loses that, and n2 starts beside n3.</summary>
[Trait("Category", "Slow")]
public sealed class ShortenedLogTests
{
    private const int DataExitCode = 4;
    private const string Lock = "LOCK lock 600000";

    private static readonly string[] Linearizable = ["--set", "kv.consistency.level=linearizable"];

    [Fact]
    public async Task A_voter_with_a_cut_segment_does_not_start_alone_and_counts_once_it_has_caught_up()
    {
        await using var cluster = await StartAsync();
        await CommitWithoutThirdAsync(cluster);
        await CutAndFailToStartAsync(cluster.Nodes[1]);

        await StartSecondAndThirdAsync(cluster, "--set", "kv.log.accept-damage=on");

        await ShouldLoseNothingAsync(cluster);
    }

    [Fact]
    public async Task A_voter_with_a_cut_segment_is_not_repaired_from_a_stale_peer_alone()
    {
        await using var cluster = await StartAsync();
        await CommitWithoutThirdAsync(cluster);
        Cut(cluster.Nodes[1]);

        await cluster.RestartAsFirstSeedAsync(cluster.Nodes[2], emptied: false);
        await cluster.RestartAsync(cluster.Nodes[1]);

        await cluster.Nodes[1].UntilLoggedAsync("Intact voters: 1 of 3");
        await ShouldLoseNothingAsync(cluster);
        (await KvAsync(cluster.Nodes[2], exitCode: 1, "doctor")).ShouldContain("damaged-1");
    }

    [Fact]
    public async Task Two_damaged_logs_beside_a_stale_peer_lose_no_commit()
    {
        await using var cluster = await StartAsync();
        await CommitWithoutThirdAsync(cluster);
        var third = await cluster.RestartAsFirstSeedAsync(cluster.Nodes[2], emptied: false);
        for (var i = 0; i < 2; i++)
        {
            var segment = LogFiles.Of(cluster.Nodes[i]).Segments[^1];
            var records = LogFiles.Records(segment);
            LogFiles.FlipBit(segment, records[records.Count / (3 - i)].Offset);
            await cluster.RestartAsync(cluster.Nodes[i]);
        }

        foreach (var damaged in cluster.Nodes.Take(2))
            await damaged.UntilLoggedAsync("the data folder was repaired from the peers");

        await UntilCounterIsAsync(third, 300);
        (await third.AskAsync(Lock)).ShouldBe("(nil)");
    }

    [Theory]
    [InlineData("*.kvl")]
    [InlineData("*-*")]
    public async Task A_voter_whose_log_was_deleted_counts_once_it_has_caught_up(string pattern)
    {
        await using var cluster = await StartAsync();
        await CommitWithoutThirdAsync(cluster);
        Array.ForEach(Directory.GetFiles(LogFiles.Of(cluster.Nodes[1]).Folder, pattern), File.Delete);

        await StartSecondAndThirdAsync(cluster);

        await cluster.Nodes[1].UntilLoggedAsync("has an identity but no log");
        await ShouldLoseNothingAsync(cluster);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(400)]
    public async Task The_history_that_an_older_copy_has_lost_stays_until_an_operator_chooses(int increments)
    {
        await using var cluster = await StartAsync();
        var folder = LogFiles.Of(cluster.Nodes[1]).Folder;
        // The newer marker would show that the log is too short.
        string[] files = [.. Directory.GetFiles(folder, "current*"), .. Directory.GetFiles(folder, "*.kvl")];
        var copy = files.Select(static path => (path, File.ReadAllBytes(path))).ToList();
        await CommitWithoutThirdAsync(cluster);
        foreach (var (path, bytes) in copy)
            await File.WriteAllBytesAsync(path, bytes);
        await StartSecondAndThirdAsync(cluster);
        await UntilCounterIsAsync(cluster.Nodes[2], 100);
        await IncrementAsync(cluster.Nodes[2], increments);

        var first = await cluster.RestartAsync(cluster.Nodes[0]);

        await first.UntilLoggedAsync("histories have diverged");
        (await first.InfoAsync())["discards"].ShouldBe("0");
        (await KvAsync(first, exitCode: 1, "doctor"))
            .ShouldContain($"kv keep --at 127.0.0.1:{cluster.Nodes[1].GatewayPort}");
        await KvAsync(cluster.Nodes[1], exitCode: 0, "keep", "--yes");
        await UntilCounterIsAsync(first, 100 + increments);
        var info = await first.InfoAsync();
        info["diverged_history_nodes"].ShouldBe("n1");
        (await KvAsync(cluster.Nodes[2], exitCode: 1, "doctor")).ShouldContain("histories have diverged: n1");
        await using var scratch = await NodeUnderTest.StartAsync("scratch");
        await scratch.WaitUntilWritableAsync();
        await KvAsync(scratch, exitCode: 0, "restore", info["set_aside_backup0"]);
        (await scratch.AskAllAsync(["GET n", "EXISTS lock"])).ShouldBe(["300", "1"]);
        (await first.AskAsync("EXISTS lock")).ShouldBe("0");
    }

    [Fact]
    public async Task A_single_node_does_not_serve_a_cut_segment()
    {
        await using var node = await NodeUnderTest.StartAsync("n1");
        await node.WaitUntilWritableAsync();
        await IncrementAsync(node, 100);
        await node.KillAsync();

        await CutAndFailToStartAsync(node);
    }

    [Fact]
    public async Task A_linearizable_node_with_a_seed_warns_of_the_default_of_one_voter()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(2, Linearizable);

        await cluster.Nodes[1].UntilLoggedAsync("kv.consistency.voters is 1");
    }

    private static async Task<ClusterUnderTest> StartAsync()
    {
        var cluster = await ClusterUnderTest.StartAsync(
            3, [.. Linearizable, "--set", "kv.consistency.voters=3", "--set", "kv.cluster.wait-for-majority=on"]);
        await Eventually.AreTrueAsync(
            async () => (await cluster.Nodes[0].AskAllAsync(["CONSISTENCY all", "SET n 100"]))[1] == "OK",
            () => cluster.Nodes[0].Output);
        return cluster;
    }

    private static async Task CommitWithoutThirdAsync(ClusterUnderTest cluster)
    {
        await cluster.Nodes[2].KillAsync();
        await IncrementAsync(cluster.Nodes[0], 200);
        (await cluster.Nodes[0].AskAsync(Lock)).ShouldMatch(@"^\d+$");
        await cluster.Nodes[0].KillAsync();
        await cluster.Nodes[1].KillAsync();
    }

    private static void Cut(NodeUnderTest killed)
    {
        var segment = LogFiles.Of(killed).Segments[^1];
        var records = LogFiles.Records(segment);
        LogFiles.Cut(segment, records[records.Count / 2].Offset);
    }

    private static async Task CutAndFailToStartAsync(NodeUnderTest killed)
    {
        Cut(killed);
        await using var node = NodeUnderTest.Launch(killed.Name, dataFolder: killed.DataFolder);
        await node.UntilLoggedAsync("is damaged");
        (await node.WaitForExitAsync()).ShouldBe(DataExitCode, node.Output);
        node.Output.ShouldContain("the file was truncated");
    }

    private static async Task StartSecondAndThirdAsync(ClusterUnderTest cluster, params string[] ofSecond)
    {
        await cluster.RestartAsFirstSeedAsync(cluster.Nodes[2], emptied: false);
        await cluster.RestartAsync(cluster.Nodes[1], more: ofSecond);
        await cluster.Nodes[1].WaitUntilReadyAsync(members: 2);
        await cluster.Nodes[2].WaitUntilReadyAsync(members: 2);
    }

    private static async Task ShouldLoseNothingAsync(ClusterUnderTest cluster)
    {
        var third = cluster.Nodes[2];
        (await third.AskAsync("GET n")).ShouldContain("NOQUORUM");
        await cluster.RestartAsync(cluster.Nodes[0]);
        await UntilCounterIsAsync(third, 300);
        (await third.AskAsync(Lock)).ShouldBe("(nil)");
        await Eventually.AreTrueAsync(
            async () => (await third.AskAllAsync(["CONSISTENCY all", "GET n"]))[1] == "300", () => third.Output);
    }

    private static async Task IncrementAsync(NodeUnderTest node, int times)
    {
        for (var i = 0; i < times; i++)
            (await node.AskAsync("INCR n")).ShouldMatch(@"^\d+$");
    }

    private static Task UntilCounterIsAsync(NodeUnderTest node, int value) =>
        Eventually.AreTrueAsync(async () => await node.AskAsync("GET n") == $"{value}", () => node.Output);

    private static async Task<string> KvAsync(NodeUnderTest node, int exitCode, params string[] arguments)
    {
        await using var kv = ProductProcess.Start("kv", [.. arguments, "--at", $"{node.GatewayPort}"]);
        (await kv.WaitForExitAsync()).ShouldBe(exitCode, kv.Output);
        return kv.Output;
    }
}
