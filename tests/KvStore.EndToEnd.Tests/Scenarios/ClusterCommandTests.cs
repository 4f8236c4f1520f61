using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>What an operator does with <c>kv cluster</c>, against real processes.</summary>
[Trait("Category", "Slow")]
public sealed class ClusterCommandTests
{
    [Fact]
    public async Task Show_lists_three_members_that_are_up_whichever_node_is_asked()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        string[] expected = [
            .. cluster.Nodes.OrderBy(Address, StringComparer.Ordinal)
                .Select(static n => $"{n.Name} | {Address(n)} | [] | up | reachable"),
            "Count: 3 nodes",
        ];
        foreach (var node in cluster.Nodes)
        {
            var (exitCode, output) = await KvAsync(node, "show");
            exitCode.ShouldBe(0);
            WithoutVersions(output).ShouldBe(expected);
            (await KvAsync(node, "members")).Output.Split('\n')
                .ShouldBe([.. cluster.Nodes.Select(Address).Order(StringComparer.Ordinal)]);
            (await KvAsync(node, "status")).Output
                .ShouldStartWith($"{node.Name} | {Address(node)} | [] | up | reachable");
        }
        (await KvAsync(cluster.Nodes[0], "show", "--json")).Output.ShouldStartWith(
            $$"""{"self":"{{Address(cluster.Nodes[0])}}","leader":"akka.tcp://""");
    }

    [Fact]
    public async Task A_member_that_is_told_to_leave_ends_and_is_gone_from_the_list_and_tail_says_so()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        var (asked, leaving) = (cluster.Nodes[0], cluster.Nodes[2]);
        await using var tail = Tail(asked);
        await tail.WaitForLineAsync(l => l.EndsWith($" | up | {Address(leaving)}", StringComparison.Ordinal));

        (await KvAsync(asked, "leave", leaving.Name)).ShouldBe((0, "OK"));
        (await leaving.WaitForExitAsync()).ShouldBe(0);
        foreach (var change in (string[])["leaving", "removed"])
            await tail.WaitForLineAsync(l => l.EndsWith($" | {change} | {Address(leaving)}", StringComparison.Ordinal));
        await UntilShowsAsync(asked, static lines => lines[^1] == "Count: 2 nodes");
    }

    [Fact]
    public async Task A_killed_member_shows_as_unreachable_and_goes_when_it_is_downed()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        var (asked, dying) = (cluster.Nodes[0], cluster.Nodes[1]);
        await using var tail = Tail(asked);
        await dying.KillAsync();
        var line = $"{dying.Name} | {Address(dying)} | [] | up | unreachable";
        await UntilShowsAsync(asked, lines => lines.Contains(line, StringComparer.Ordinal));

        (await KvAsync(asked, "down", Address(dying))).ShouldBe((0, "OK"));
        await UntilShowsAsync(asked, static lines => lines[^1] == "Count: 2 nodes");
        foreach (var change in (string[])["unreachable", "down", "removed"])
            await tail.WaitForLineAsync(l => l.EndsWith($" | {change} | {Address(dying)}", StringComparison.Ordinal));

        var (exitCode, output) = await KvAsync(asked, "down", dying.Remoting);
        exitCode.ShouldBe(1);
        output.ShouldBe($"ERR '{dying.Remoting}' is not a member of the cluster; KVCLUSTER SHOW lists them");
    }

    [Fact]
    public async Task A_node_that_was_started_without_seeds_waits_and_joins_when_it_is_told_to()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(2);
        (await cluster.Nodes[0].AskAsync("SET before joining")).ShouldBe("OK");
        await using var late = await NodeUnderTest.StartAsync("late", more: ["--set", "kv.cluster.start-alone=false"]);
        (await KvAsync(late, "status")).Output.ShouldStartWith($"{late.Name} | {Address(late)} | [] | removed | ");
        (await KvAsync(late, "show")).Output.ShouldBe("Count: 0 nodes");

        (await KvAsync(late, "join", cluster.Nodes[0].Remoting)).ShouldBe((0, "OK"));
        await late.WaitUntilReadyAsync(3);
        await UntilShowsAsync(
            late,
            static lines => lines[^1] == "Count: 3 nodes"
                && lines[..^1].All(static l => l.Contains(" | up | reachable", StringComparison.Ordinal)));
        (await late.AskAsync("GET before")).ShouldBe("joining");
        (await KvAsync(late, "join", cluster.Nodes[1].Remoting)).Output.ShouldContain(
            "this node is already a member (up)");
    }

    [Fact]
    public async Task After_a_cold_start_a_minority_founds_the_cluster_only_when_it_is_told_to()
    {
        await using var before = await ClusterUnderTest.StartAsync(3);
        (await before.Nodes[0].AskAsync("SET kept v")).ShouldBe("OK");
        await before.WaitUntilIdenticalAsync(keys: 1);
        foreach (var node in before.Nodes)
            await node.KillAsync();

        string[] seeds = [.. before.Nodes.Select(static n => n.Remoting)];
        var (n2, n3) = (before.Nodes[1], before.Nodes[2]);
        await using var second = await NodeUnderTest.StartAsync(
            "n2", n2.GatewayPort, n2.Remoting, seeds, n2.DataFolder, "--set", "kv.cluster.wait-for-majority=off");
        var line = await second.WaitForLineAsync(static l => l.Contains("not in a cluster", StringComparison.Ordinal));
        line.ShouldMatch("it needs a majority of [23] voters");

        (await KvAsync(second, "join", second.Remoting)).ShouldBe((0, "OK"));
        await second.WaitUntilReadyAsync(1);
        await using var third =
            await NodeUnderTest.StartAsync("n3", n3.GatewayPort, n3.Remoting, seeds, n3.DataFolder);
        foreach (var node in (NodeUnderTest[])[second, third])
        {
            await node.WaitUntilReadyAsync(2);
            (await node.AskAsync("GET kept")).ShouldBe("v");
        }
    }

    [Fact]
    public async Task Tail_goes_on_when_its_node_was_started_again_and_ends_with_an_interrupt()
    {
        var node = await NodeUnderTest.StartAsync("n1");
        await using var tail = Tail(node);
        await tail.WaitForLineAsync(static l => l.Contains(" | up | ", StringComparison.Ordinal));
        await node.KillAsync();
        await tail.WaitForLineAsync(static l => l.EndsWith("waiting for it", StringComparison.Ordinal));
        await using var again = await NodeUnderTest.StartAsync(
            "n1", node.GatewayPort, node.Remoting, dataFolder: node.DataFolder);
        await tail.WaitForLineAsync(static l => l.EndsWith(" again", StringComparison.Ordinal));
        await Eventually.AreTrueAsync(
            () => Task.FromResult(
                tail.Output.Split('\n').Count(static l => l.Contains(" | up | ", StringComparison.Ordinal)) == 2),
            () => tail.Output);
        tail.Interrupt();
        await tail.WaitForExitAsync();
    }

    private static string Address(NodeUnderTest node) => $"akka.tcp://kvstore@{node.Remoting}";

    private static string[] WithoutVersions(string output) =>
        [.. output.Split('\n').Select(static l => string.Join(" | ", l.Split(" | ").Take(5)))];

    private static ProductProcess Tail(NodeUnderTest node) =>
        ProductProcess.Start("kv", "cluster", "tail", "--at", $"{node.GatewayPort}");

    private static async Task<(int ExitCode, string Output)> KvAsync(NodeUnderTest node, params string[] words)
    {
        await using var kv = ProductProcess.Start("kv", ["cluster", .. words, "--at", $"{node.GatewayPort}"]);
        var exitCode = await kv.WaitForExitAsync();
        return (exitCode, kv.Output);
    }

    private static async Task UntilShowsAsync(NodeUnderTest node, Func<string[], bool> expected)
    {
        var shown = "";
        await Eventually.AreTrueAsync(
            async () =>
            {
                shown = (await KvAsync(node, "show")).Output;
                return expected(WithoutVersions(shown));
            },
            () => $"{node.Name} still shows:\n{shown}\n{node.Output}");
    }
}
