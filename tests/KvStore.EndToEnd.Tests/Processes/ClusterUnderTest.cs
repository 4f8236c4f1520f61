namespace KvStore.EndToEnd.Tests.Processes;

/// <summary>Node processes that form one cluster on ports of their own.</summary>
internal sealed class ClusterUnderTest : IAsyncDisposable
{
    private readonly List<NodeUnderTest> _nodes = [];
    private string[] _more = [];

    public IReadOnlyList<NodeUnderTest> Nodes => _nodes;

    /// <summary>The folder of the build with which nodes start from now on; null for this build.</summary>
    public string? Build { get; set; }

    public static Task<ClusterUnderTest> StartAsync(int nodes, params string[] more) =>
        StartOfAsync(build: null, nodes, more);

    /// <summary>For tests without faults, in which a pause of a busy machine must not replace the leader.</summary>
    public static Task<ClusterUnderTest> StartSteadyAsync(int nodes) =>
        StartAsync(nodes, "--set", "kv.consistency.leader-timeout=10s", "--set", "kv.consistency.timeout=60s");

    public static async Task<ClusterUnderTest> StartOfAsync(string? build, int nodes, params string[] more)
    {
        var cluster = new ClusterUnderTest { _more = more, Build = build };
        try
        {
            for (var i = 1; i <= nodes; i++)
                await cluster.AddAsync(cluster._nodes.Take(1), more: []);
            await cluster.WaitUntilReadyAsync();
            await cluster.UntilVotesAreTakenAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    public async Task WaitUntilReadyAsync()
    {
        foreach (var node in _nodes)
            await node.WaitUntilReadyAsync(_nodes.Count);
    }

    /// <summary>Starts one more node, without data; it may still be loading.</summary>
    public Task<NodeUnderTest> AddAsync(params string[] more) => AddAsync(_nodes, more);

    // Until the newest node votes, the loss of an earlier one leaves no majority.
    private async Task UntilVotesAreTakenAsync()
    {
        foreach (var node in Enumerable.Reverse(_nodes))
            await Eventually.AreTrueAsync(
                async () => await node.AskAsync("KVDATA VOTERS PENDING") == "(nil)",
                () => $"{node.Name} waits for a change of voters:\n{node.Output}");
    }

    private async Task<NodeUnderTest> AddAsync(IEnumerable<NodeUnderTest> seeds, string[] more)
    {
        var node = await NodeUnderTest.UntilListeningAsync(NodeUnderTest.LaunchOf(
            Build, $"n{_nodes.Count + 1}", seeds: seeds.Select(static n => n.Remoting), more: [.. _more, .. more]));
        _nodes.Add(node);
        return node;
    }

    /// <summary>
    /// Starts a node that was killed again, on the addresses that it had and with the data that it left.
    /// </summary>
    /// <param name="dead">The node.</param>
    /// <param name="emptied">Without its data.</param>
    /// <param name="more">Arguments for this start only.</param>
    public Task<NodeUnderTest> RestartAsync(NodeUnderTest dead, bool emptied = false, params string[] more) =>
        RestartAsync(dead, [.. _nodes.OrderBy(n => n == dead).Select(static n => n.Remoting)], emptied, more);

    /// <summary>The same with the node as its only seed, so that it founds a cluster at once.</summary>
    public Task<NodeUnderTest> RestartAsFirstSeedAsync(NodeUnderTest dead, bool emptied) =>
        RestartAsync(dead, [dead.Remoting], emptied, more: []);

    private async Task<NodeUnderTest> RestartAsync(NodeUnderTest dead, string[] seeds, bool emptied, string[] more)
    {
        var node = await NodeUnderTest.UntilListeningAsync(NodeUnderTest.LaunchOf(
            Build, dead.Name, dead.GatewayPort, dead.Remoting, seeds, emptied ? null : dead.DataFolder,
            [.. _more, .. more]));
        _nodes[_nodes.IndexOf(dead)] = node;
        await dead.DisposeAsync();
        return node;
    }

    public Task WaitUntilIdenticalAsync(long keys) => Eventually.AreTrueAsync(
        async () =>
        {
            var digests = new HashSet<string>(StringComparer.Ordinal);
            foreach (var node in _nodes)
            {
                if (await node.AskAsync("DBSIZE") != $"{keys}")
                    return false;
                digests.Add(await node.AskAsync("DEBUG DIGEST"));
            }
            return digests.Count == 1;
        },
        () => "the nodes did not become identical:\n" + string.Join("\n\n", _nodes.Select(static n => n.Output)));

    /// <summary>Waits until the nodes agree on one of them as their leader, and returns it.</summary>
    public async Task<NodeUnderTest> UntilOneLeaderAsync(NodeUnderTest? except = null)
    {
        var nodes = Nodes.Where(node => node != except).ToList();
        NodeUnderTest? leader = null;
        await Eventually.AreTrueAsync(
            async () =>
            {
                var infos = await Task.WhenAll(nodes.Select(static node => node.InfoAsync()));
                leader = nodes.Where((_, i) => infos[i]["is_leader"] == "1").FirstOrDefault();
                return leader is not null && Array.TrueForAll(infos, info => info["leader"] == leader.Name);
            },
            () => "the nodes do not agree on a leader:\n" + string.Join("\n\n", nodes.Select(static n => n.Output)));
        return leader!;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }
}
