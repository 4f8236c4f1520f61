using System.Diagnostics;
using KvStore.Core.Replication.Messages;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>
/// This build beside earlier releases. They are built from the git history, unless <c>KV_PREVIOUS_BUILD</c> names the
/// folder of the one with the previous protocol.
/// </summary>
[Trait("Category", "Slow")]
public sealed class RollingUpgradeTests
{
    private const int New = ProtocolVersion.Newest;
    private const int Old = New - 1;
    private const string CreateIndex = "FT.CREATE i SCHEMA t TAG";

    // Level all needs every voter, so it runs only between the restarts.
    private static readonly string[] Levels = ["one", "leader", "quorum", "linearizable"];

    private readonly LevelLoad _load = new();

    [Theory]
    [InlineData(null, "off", "on")]
    [InlineData("on", "on", "on")]
    [InlineData("off", "off", "off")]
    public async Task A_cluster_of_the_last_release_is_upgraded_under_load_without_an_error_or_a_loss(
        string? waitForCopy, string stateBefore, string stateAfter)
    {
        string[] setting = waitForCopy is null ? [] : ["--set", $"kv.consistency.wait-for-copy={waitForCopy}"];
        await using var cluster = await ClusterUnderTest.StartOfAsync(
            await BuildAsync(New), 3, ["--set", "kv.consistency.voters=3", .. setting]);
        await UntilAllReportAsync(cluster, "wait_for_copy", stateBefore);
        var leader = cluster.Nodes.ToList().IndexOf(await cluster.UntilOneLeaderAsync());

        for (var i = 0; i < 3; i++)
            await ReplaceAsync(cluster, (leader + i) % 3, build: null);
        await _load.DuringAsync(cluster.Nodes, [.. Levels, "all"], () => UntilActiveAsync(cluster, New));

        await _load.ShouldBeStoredAsync(cluster);
        await UntilAllReportAsync(cluster, "wait_for_copy", stateAfter);
    }

    [Fact]
    public Task Nodes_of_an_older_release_are_upgraded_and_go_back_too() =>
        Three_nodes_are_upgraded_under_load_and_one_goes_back_without_an_error_or_a_loss(
            ProtocolVersion.AutomaticForgetting);

    [Theory]
    [InlineData(Old)]
    public async Task Three_nodes_are_upgraded_under_load_and_one_goes_back_without_an_error_or_a_loss(int old)
    {
        var previous = await BuildAsync(old);
        await using var cluster = await ClusterUnderTest.StartOfAsync(previous, 3, "--set", "kv.consistency.voters=3");
        await UntilActiveAsync(cluster, old);
        var leader = cluster.Nodes.ToList().IndexOf(await cluster.UntilOneLeaderAsync());

        await ReplaceAsync(cluster, leader, build: null);
        await ReplaceAsync(cluster, (leader + 1) % 3, build: null);
        (await cluster.Nodes[leader].AskAsync($"CONFIG SET protocol-limit {old}")).ShouldBe("OK");
        await ReplaceAsync(cluster, (leader + 2) % 3, build: null);
        // The load so far is enough to start a snapshot, during which SAVE is refused.
        await Eventually.AreTrueAsync(
            async () => (await cluster.Nodes[leader].InfoAsync())["rdb_bgsave_in_progress"] == "0",
            static () => "a snapshot does not end");
        (await cluster.Nodes[leader].AskAsync("SAVE")).ShouldBe("OK");
        await ReplaceAsync(cluster, leader, previous, old);
        (await cluster.Nodes[leader].AskAsync("CONFIG UNSET protocol-limit")).ShouldBe("OK");
        await UntilActiveAsync(cluster, old);
        if (old < ProtocolVersion.LastingFaults)
            (await cluster.Nodes[(leader + 1) % 3].AskAsync(CreateIndex)).ShouldContain("needs protocol");
        await ReplaceAsync(cluster, leader, build: null);
        await _load.DuringAsync(cluster.Nodes, [.. Levels, "all"], () => UntilActiveAsync(cluster, New));

        await _load.ShouldBeStoredAsync(cluster);
        (await cluster.Nodes[0].AskAsync(CreateIndex)).ShouldBe("OK");
        (await cluster.Nodes[1].AskAsync("FT._LIST")).ShouldBe("i");
    }

    [Fact]
    public async Task The_previous_build_neither_joins_an_upgraded_cluster_nor_opens_its_folder()
    {
        var previous = await BuildAsync(Old);
        await using var cluster = await ClusterUnderTest.StartAsync(1);
        await UntilActiveAsync(cluster, New);
        var node = cluster.Nodes[0];

        await using var joiner = NodeUnderTest.LaunchOf(previous, "n2", seeds: [node.Remoting]);
        (await joiner.WaitForExitAsync()).ShouldBe(1, joiner.Output);
        (await node.AskAsync("SAVE")).ShouldBe("OK");
        await node.KillAsync();
        await using var opener = NodeUnderTest.LaunchOf(previous, node.Name, dataFolder: node.DataFolder);
        (await opener.WaitForExitAsync()).ShouldBe(4, opener.Output);

        joiner.Output.ShouldContain($"The cluster uses protocol {New}, but this build speaks only up to protocol {Old}");
        opener.Output.ShouldContain($"The data folder needs protocol {New}");
        (joiner.Output + opener.Output).ShouldNotContain("ready:");
    }

    private static async Task<string> BuildAsync(int protocol)
    {
        if (protocol == Old && Environment.GetEnvironmentVariable("KV_PREVIOUS_BUILD") is { Length: > 0 } ready)
            return ready;
        var script = Path.Combine(Repository.Root, "tests", "upgrade", "build-previous");
        using var build = Process.Start(new ProcessStartInfo(script, [$"{protocol}"])
        {
            UseShellExecute = false, RedirectStandardOutput = true, RedirectStandardError = true,
        })!;
        var output = await Task.WhenAll(build.StandardOutput.ReadToEndAsync(), build.StandardError.ReadToEndAsync());
        await build.WaitForExitAsync();
        build.ExitCode.ShouldBe(0, output[1]);
        return output[0].Trim();
    }

    private static Task UntilActiveAsync(ClusterUnderTest cluster, int version) =>
        UntilAllReportAsync(cluster, "protocol_active", $"{version}");

    private static async Task UntilAllReportAsync(ClusterUnderTest cluster, string infoField, string value)
    {
        foreach (var node in cluster.Nodes)
        {
            await Eventually.AreTrueAsync(
                async () => (await node.InfoAsync())[infoField] == value,
                () => $"{node.Name} does not report {infoField}:{value}:\n{node.Output}");
        }
    }

    private async Task ReplaceAsync(ClusterUnderTest cluster, int index, string? build, int protocol = New)
    {
        var node = cluster.Nodes[index];
        await _load.DuringAsync(cluster.Nodes, [.. Levels, "all"], static () => Task.CompletedTask);
        await _load.DuringAsync(cluster.Nodes.Where(other => other != node), Levels, async () =>
        {
            node.Terminate();
            (await node.WaitForExitAsync()).ShouldBe(0, node.Output);
            cluster.Build = build;
            var next = await cluster.RestartAsync(node);
            await cluster.WaitUntilReadyAsync();
            await next.WaitUntilWritableAsync();
            (await next.InfoAsync())["protocol_newest"].ShouldBe($"{protocol}");
        });
    }
}
