using System.Diagnostics;
using System.Security.Cryptography;
using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Upgrade;

/// <summary>
/// This build beside the last release. That is built from the git history, unless <c>KV_PREVIOUS_BUILD</c> names its
/// folder.
/// </summary>
[Trait("Category", "Slow")]
public sealed class RollingUpgradeTests
{
    private const int New = ProtocolVersion.Newest;
    private const int Old = ProtocolVersion.Oldest;
    private const int TooOld = Old - 1;

    // Level all needs every voter, so it runs only between the restarts.
    private static readonly string[] Levels = ["one", "leader", "quorum", "linearizable"];

    private readonly LevelLoad _load = new();

    [Theory]
    [InlineData(null, "on")]
    [InlineData("on", "on")]
    [InlineData("off", "off")]
    public async Task A_cluster_of_the_last_release_is_upgraded_under_load_without_an_error_or_a_loss(
        string? waitForCopy, string state)
    {
        string[] setting = waitForCopy is null ? [] : ["--set", $"kv.consistency.wait-for-copy={waitForCopy}"];
        await using var cluster = await ClusterUnderTest.StartOfAsync(
            await BuildAsync(), 3, ["--set", "kv.consistency.voters=3", .. setting]);
        await UntilAllReportAsync(cluster, "wait_for_copy", state);
        var leader = cluster.Nodes.ToList().IndexOf(await cluster.UntilOneLeaderAsync());

        for (var i = 0; i < 3; i++)
            await ReplaceAsync(cluster, (leader + i) % 3, build: null);
        await _load.DuringAsync(cluster.Nodes, [.. Levels, "all"], () => UntilActiveAsync(cluster, New));

        await _load.ShouldBeStoredAsync(cluster);
        await UntilAllReportAsync(cluster, "wait_for_copy", state);
    }

    [Fact]
    public async Task Three_nodes_are_upgraded_under_load_and_one_goes_back_without_an_error_or_a_loss()
    {
        var previous = await BuildAsync();
        await using var cluster = await ClusterUnderTest.StartOfAsync(previous, 3, "--set", "kv.consistency.voters=3");
        await UntilActiveAsync(cluster, Old);
        var leader = cluster.Nodes.ToList().IndexOf(await cluster.UntilOneLeaderAsync());

        await ReplaceAsync(cluster, leader, build: null);
        await ReplaceAsync(cluster, (leader + 1) % 3, build: null);
        (await cluster.Nodes[leader].AskAsync($"CONFIG SET protocol-limit {Old}")).ShouldBe("OK");
        await ReplaceAsync(cluster, (leader + 2) % 3, build: null);
        // The load so far is enough to start a snapshot, during which SAVE is refused.
        await Eventually.AreTrueAsync(
            async () => (await cluster.Nodes[leader].InfoAsync())["rdb_bgsave_in_progress"] == "0",
            static () => "a snapshot does not end");
        (await cluster.Nodes[leader].AskAsync("SAVE")).ShouldBe("OK");
        await ReplaceAsync(cluster, leader, previous, Old);
        (await cluster.Nodes[leader].AskAsync("CONFIG UNSET protocol-limit")).ShouldBe("OK");
        await UntilActiveAsync(cluster, Old);
        await ReplaceAsync(cluster, leader, build: null);
        await _load.DuringAsync(cluster.Nodes, [.. Levels, "all"], () => UntilActiveAsync(cluster, New));

        await _load.ShouldBeStoredAsync(cluster);
    }

    [Fact]
    public async Task A_cluster_that_is_held_at_an_older_protocol_is_refused_unharmed_until_all_its_nodes_stop()
    {
        await using var cluster = await ClusterUnderTest.StartOfAsync(
            await BuildAsync(), 3, "--set", $"kv.cluster.protocol-limit={TooOld}");
        await UntilActiveAsync(cluster, TooOld);
        await _load.DuringAsync(cluster.Nodes, Levels, static () => Task.CompletedTask);
        var (stopped, seeds) = (cluster.Nodes[2], cluster.Nodes.Select(static node => node.Remoting).ToList());
        await StopAsync(stopped);
        var before = HashLog(stopped);
        before.ShouldNotBeEmpty();

        await _load.DuringAsync(cluster.Nodes.Take(2), Levels, async () =>
        {
            await ShouldBeRefusedAsync(NodeUnderTest.Launch("n4", seeds: seeds));
            await ShouldBeRefusedAsync(NodeUnderTest.Launch(
                stopped.Name, remoting: stopped.Remoting, seeds: seeds, dataFolder: stopped.DataFolder));
        });

        HashLog(stopped).ShouldBe(before);
        await cluster.RestartAsync(stopped);
        await cluster.WaitUntilReadyAsync();
        await UntilAllReportAsync(cluster, "protocol_required", $"{TooOld}");
        foreach (var node in cluster.Nodes)
            await StopAsync(node);
        cluster.Build = null;
        await cluster.RestartAsFirstSeedAsync(cluster.Nodes[0], emptied: false);
        foreach (var node in cluster.Nodes.Skip(1).ToList())
            await cluster.RestartAsync(node);
        await cluster.WaitUntilReadyAsync();
        await UntilActiveAsync(cluster, New);
        await _load.ShouldBeStoredAsync(cluster);
    }

    private static async Task ShouldBeRefusedAsync(NodeUnderTest launched)
    {
        await using var node = launched;
        (await node.WaitForExitAsync()).ShouldBe(1, node.Output);
        node.Output.ShouldContain($"uses protocol {TooOld}, but this build needs {Old}");
        node.Output.ShouldNotContain("ready:");
    }

    private static List<string> HashLog(NodeUnderTest node) =>
    [
        .. from path in Directory.GetFiles(Path.Combine(node.DataFolder!, node.Name)).Order(StringComparer.Ordinal)
        let name = Path.GetFileName(path)
        where LogFormat.HasRecords(name) || LogFormat.IsMarker(name)
        select $"{name} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path)))}",
    ];

    private static async Task StopAsync(NodeUnderTest node)
    {
        node.Terminate();
        (await node.WaitForExitAsync()).ShouldBe(0, node.Output);
    }

    private static async Task<string> BuildAsync()
    {
        if (Environment.GetEnvironmentVariable("KV_PREVIOUS_BUILD") is { Length: > 0 } ready)
            return ready;
        var script = Path.Combine(Repository.Root, "tests", "upgrade", "build-previous");
        using var build = Process.Start(new ProcessStartInfo(script)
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
            await StopAsync(node);
            cluster.Build = build;
            var next = await cluster.RestartAsync(node);
            await cluster.WaitUntilReadyAsync();
            await next.WaitUntilWritableAsync();
            (await next.InfoAsync())["protocol_newest"].ShouldBe($"{protocol}");
        });
    }
}
