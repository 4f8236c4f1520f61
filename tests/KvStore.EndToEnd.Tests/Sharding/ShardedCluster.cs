using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Sharding;

/// <summary>Node processes in up to three groups, operated with <c>kv</c>. The first nodes are g1, and so on.</summary>
internal sealed class ShardedCluster : IAsyncDisposable
{
    private const int MaxGroups = 3;

    private readonly int _groupSize;
    private readonly int[] _ports;
    private readonly List<NodeUnderTest> _nodes = [];
    private readonly List<string> _earlierLogs = [];
    private readonly KvClient _admin;

    public ShardedCluster(int groupSize)
    {
        _groupSize = groupSize;
        _ports = [.. Enumerable.Range(0, MaxGroups * groupSize).Select(static _ => ReservedPorts.Next())];
        _admin = new KvClient(ClientOptions());
    }

    public List<NodeUnderTest> Running => _nodes.FindAll(static node => !node.HasExited);

    public string Logs => string.Join("\n\n", [.. _earlierLogs, .. _nodes.Select(LogOf)]);

    public NodeUnderTest this[string name] => _nodes.Single(node => node.Name == name);

    /// <summary>Options that list every node, also those that have yet to start.</summary>
    public KvClientOptions ClientOptions() => new()
    {
        Endpoints = [.. _ports.Select(static port => new KvEndpoint("127.0.0.1", port))],
        ConnectTimeout = ProductProcess.Patience,
        ReplyTimeout = ProductProcess.Patience,
        FailOverTimeout = ProductProcess.Patience,
    };

    public Task<Reply> AskAsync(params KvValue[] command) => _admin.ExecuteAsync(command);

    public Task<Reply> StatusAsync() => AskAsync("KVSHARDS", "STATUS");

    /// <summary>Starts the nodes of the next group, and waits until it is ready for slots.</summary>
    public async Task AddGroupAsync()
    {
        var group = $"g{(_nodes.Count / _groupSize) + 1}";
        for (var i = 0; i < _groupSize; i++)
        {
            _nodes.Add(await NodeUnderTest.StartAsync(
                $"n{_nodes.Count + 1}", _ports[_nodes.Count], seeds: Seeds(), more: [.. Settings(), "--group", group]));
        }
        await UntilReadyAsync();
    }

    /// <summary>Starts a node again, with its addresses and its folder, which records its group.</summary>
    public async Task RestartAsync(NodeUnderTest dead)
    {
        _nodes[_nodes.IndexOf(dead)] = await NodeUnderTest.StartAsync(
            dead.Name, dead.GatewayPort, dead.Remoting, Seeds(), dead.DataFolder, Settings());
        _earlierLogs.Add(LogOf(dead));
        await dead.DisposeAsync();
        await UntilReadyAsync();
    }

    /// <summary>Stops the nodes of the drained groups cleanly.</summary>
    public async Task StopDrainedAsync()
    {
        var drained = (await StatusAsync()).Groups().Where(static group => group.Text("state") == "drained");
        foreach (var node in drained.SelectMany(static group => group.NodeNames()).Select(name => this[name]))
        {
            node.Terminate();
            (await node.WaitForExitAsync()).ShouldBe(0, node.Output);
        }
    }

    public ProductProcess StartKv(params string[] arguments) =>
        ProductProcess.Start("kv", [.. arguments, "--at", $"{Running[0].GatewayPort}", "--timeout", "60"]);

    /// <summary>Runs <c>kv</c>, which must succeed.</summary>
    public async Task RunKvAsync(params string[] arguments)
    {
        await using var kv = StartKv(arguments);
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
    }

    /// <summary>Waits for <c>kv verify</c> to succeed. Replicas differ while they collect tombstones.</summary>
    public Task UntilIdenticalAsync()
    {
        var output = "";
        return Eventually.AreTrueAsync(
            async () =>
            {
                await using var kv = StartKv("verify");
                var exitCode = await kv.WaitForExitAsync();
                output = kv.Output;
                return exitCode == 0;
            },
            () => $"kv verify says:\n{output}");
    }

    /// <summary>Checks the groups that own slots, and that their nodes store these keys and no others.</summary>
    public async Task ShouldStoreAsync(long keys, params string[] owners)
    {
        var groups = (await StatusAsync()).Groups().Where(static group => group.Number("slots") > 0);
        groups.Select(static group => group.Text("name")).ShouldBe(owners);
        var stored = new List<long>();
        await Eventually.AreTrueAsync(
            async () =>
            {
                var infos = await Task.WhenAll(Running.Select(static node => node.InfoAsync()));
                stored = [.. infos.Select(static info => long.Parse(info["local_keys"]))];
                return stored.Sum() == keys * _groupSize;
            },
            () => $"the nodes store {string.Join(", ", stored)} keys, not {_groupSize} copies of {keys}");
    }

    public async ValueTask DisposeAsync()
    {
        await _admin.DisposeAsync();
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }

    private static string LogOf(NodeUnderTest node) => $"--- {node.Name}\n{node.Output}";

    private string[] Settings() =>
        ["--set", $"kv.consistency.voters={_groupSize}", "--set", "kv.cluster.wait-for-majority=on"];

    private string[] Seeds() => [.. Running.Select(static node => node.Remoting)];

    // Every node must agree, because any of them may be asked next.
    private async Task UntilReadyAsync()
    {
        foreach (var node in Running)
        {
            await node.WaitUntilReadyAsync(Running.Count);
            await using var client = new KvClient($"127.0.0.1:{node.GatewayPort}");
            Reply? status = null;
            await Eventually.AreTrueAsync(
                async () =>
                {
                    status = await client.ExecuteAsync("KVSHARDS", "STATUS");
                    return status.Groups().Count * _groupSize == _nodes.Count && status.Groups().All(IsReady);
                },
                () => $"{node.Name} does not see all groups ready: {status}");
            // A node that was forgotten serves before it votes again, and the next kill must leave a majority.
            await Eventually.AreTrueAsync(
                async () => (status = await client.ExecuteAsync("KVDATA", "REPLICAS")).Items
                    .Count(static replica => replica.Number("votes") == 1) == _groupSize,
                () => $"the group of {node.Name} lacks voters: {status}");
        }
    }

    private bool IsReady(Reply group) =>
        group.Text("state") is "ready" or "draining" or "drained"
        && group.Find("nodes")!.Items.Count(static node => node.Text("state") == "ready") == _groupSize;
}

/// <summary>Reads the reply of <c>KVSHARDS STATUS</c>.</summary>
internal static class StatusFields
{
    public static string Text(this Reply map, string name) => map.Find(name)!.ToString();

    public static long Number(this Reply map, string name) => map.Find(name)!.Integer;

    public static IReadOnlyList<Reply> Groups(this Reply status) => status.Find("groups")!.Items;

    public static Reply Group(this Reply status, string name) => status.Groups().Single(g => g.Text("name") == name);

    public static IEnumerable<string> NodeNames(this Reply group) =>
        group.Find("nodes")!.Items.Select(static node => node.Text("name"));

    public static bool IsRebalancing(this Reply status) => status.Find("rebalance")!.Number("running") != 0;

    /// <summary>The move in progress; null if there is none.</summary>
    public static Reply? Move(this Reply status) =>
        status.Find("rebalance")!.Find("move") is { Kind: not ReplyKind.Null } move ? move : null;
}
