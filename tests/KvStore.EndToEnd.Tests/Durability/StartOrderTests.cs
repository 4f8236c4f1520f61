using System.Net;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>Nodes that have only names and seeds, and do not all start.</summary>
public sealed class StartOrderTests : IAsyncLifetime
{
    private const string StartAlone = "kv.cluster.wait-for-majority = off";

    private readonly List<NodeUnderTest> _started = [];
    private string[] _seeds = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var node in _started)
            await node.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Gate")]
    public async Task The_stalest_node_starts_first_and_is_not_ready_and_nothing_is_lost()
    {
        var nodes = await FormAsync(3);
        (await nodes[0].AskAllAsync(["CONSISTENCY all", "MSET tickets 100 session x"])).ShouldBe(["OK", "OK"]);
        await StopAsync(nodes[0]);
        (await nodes[1].AskAllAsync(["INCRBY tickets 50", "DEL session", "SET lock first NX"]))
            .ShouldBe(["150", "1", "OK"]);
        await StopAsync(nodes[1]);
        await StopAsync(nodes[2]);

        var stalest = await StartAsync(0, nodes[0].DataFolder);

        await ShouldWaitAsync(stalest, "a majority of 3 voters and sees 1");
        nodes = [stalest, await StartAsync(1, nodes[1].DataFolder), await StartAsync(2, nodes[2].DataFolder)];
        foreach (var node in nodes)
        {
            await node.WaitUntilReadyAsync(members: 3);
            (await node.AskAllAsync(["GET tickets", "EXISTS session", "GET lock"])).ShouldBe(["150", "0", "first"]);
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task One_node_of_a_pair_restarts_alone_only_with_the_line_that_it_names()
    {
        var nodes = await FormAsync(2);
        (await nodes[0].AskAllAsync(["CONSISTENCY all", "SET tickets 100"])).ShouldBe(["OK", "OK"]);
        await StopAsync(nodes[1]);
        await StopAsync(nodes[0]);

        var alone = await StartAsync(0, nodes[0].DataFolder);

        await ShouldWaitAsync(alone, "a majority of 2 voters and sees 1");
        await StopAsync(alone);
        alone = await StartAsync(0, alone.DataFolder, "--set", StartAlone);
        await alone.WaitUntilReadyAsync(members: 1);
        await alone.WaitUntilRefusingAsync();
        (await alone.AskAsync("KVDATA FORGET n2")).ShouldBe("OK");
        await alone.WaitUntilWritableAsync();
        (await alone.AskAsync("GET tickets")).ShouldBe("100");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_founder_whose_seeds_do_not_exist_names_them_and_starts_once_they_are_removed()
    {
        ReserveSeeds(3);

        var founder = await StartAsync(0);

        await ShouldWaitAsync(founder, $"waiting for {_seeds[1]}, {_seeds[2]}", "remove the missing seeds");
        await founder.UntilLoggedAsync("remove the missing seeds");
        await StopAsync(founder);
        _seeds = [_seeds[0]];
        founder = await StartAsync(0, founder.DataFolder);
        await founder.WaitUntilWritableAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Nodes_that_list_a_lone_node_and_themselves_join_it_one_by_one()
    {
        await using var first = await NodeUnderTest.StartAsync("first");
        await first.WaitUntilWritableAsync();
        (await first.AskAsync("SET tickets 100")).ShouldBe("OK");
        ReserveSeeds(2);
        _seeds = [.. _seeds.Prepend(first.Remoting)];

        foreach (var index in (int[])[1, 2])
        {
            var added = await StartAsync(index);
            await added.WaitUntilReadyAsync(members: index + 1);
            (await added.AskAsync("GET tickets")).ShouldBe("100");
        }
    }

    private static async Task StopAsync(NodeUnderTest node)
    {
        node.Terminate();
        (await node.WaitForExitAsync()).ShouldBe(0, node.Output);
    }

    private static async Task ShouldWaitAsync(NodeUnderTest node, string cause, string remedy = StartAlone)
    {
        await Eventually.AreTrueAsync(
            async () => await node.InfoAsync() is var info
                && (info["waiting_for_majority"] == "1" || info["loading"] == "0"),
            () => $"{node.Name} neither waits nor serves:\n{node.Output}");
        (await node.AskAsync("INCR tickets")).ShouldContain("LOADING this node waits for other nodes");
        var doctor = await node.TalkAsync("INFO doctor\n");
        doctor.ShouldContain(cause);
        doctor.ShouldContain(remedy);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var ready = await http.GetAsync(new Uri($"http://{node.Web}/health/ready"));
        ready.StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    private void ReserveSeeds(int count) =>
        _seeds = [.. Enumerable.Range(0, count).Select(static _ => $"127.0.0.1:{ReservedPorts.Next()}")];

    private async Task<NodeUnderTest[]> FormAsync(int count)
    {
        ReserveSeeds(count);
        var nodes = new NodeUnderTest[count];
        // The first seed founds the cluster at once if the others can already answer that they have none.
        for (var i = count - 1; i >= 0; i--)
            nodes[i] = await StartAsync(i);
        foreach (var node in nodes)
        {
            await Eventually.AreTrueAsync(
                async () => (await node.TalkAsync("KVDATA VOTERS\nKVDATA VOTERS PENDING\n")).TrimEnd()
                    == string.Concat(nodes.Select(static n => $"{n.Name}\n")) + "\n(nil)",
                () => $"not all nodes vote:\n{node.Output}");
        }
        return nodes;
    }

    private async Task<NodeUnderTest> StartAsync(int index, string? dataFolder = null, params string[] more)
    {
        _started.Add(await NodeUnderTest.StartAsync($"n{index + 1}", 0, _seeds[index], _seeds, dataFolder, more));
        return _started[^1];
    }
}
