using System.Diagnostics;
using KvStore.Hosting;

namespace KvStore.MultiNode.Tests.Fixtures;

/// <summary>The base of specs on a test cluster, whose nodes are named n0, n1 and so on.</summary>
public abstract class StoreSpec : ClusterSpec
{
    private KvTestCluster? _cluster;

    private protected string Folder { get; } = Directory.CreateTempSubdirectory("kvstore-specs-").FullName;

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        await (_cluster?.DisposeAsync() ?? default);
        Directory.Delete(Folder, recursive: true);
    }

    /// <summary>Runs <c>kv verify</c> at one node; it finds the others by itself.</summary>
    private protected static async Task VerifyAsync(int port, int nodes)
    {
        var start = new ProcessStartInfo(
            "dotnet", [Path.Combine(AppContext.BaseDirectory, "kv.dll"), "verify", "--at", $"{port}"])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using var kv = Process.Start(start)!;
        var output = await kv.StandardOutput.ReadToEndAsync().WaitAsync(SpecNode.Patience);
        await kv.WaitForExitAsync().WaitAsync(SpecNode.Patience);
        var lines = output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines[^1].ShouldBe("identical", output);
        lines.Length.ShouldBe(nodes + 1, output);
    }

    /// <summary>Starts a cluster of stores with the same settings, and waits until all serve.</summary>
    private protected Task<SpecNode[]> StartStoresAsync(int count, string overrides = "", bool isDurable = false) =>
        StartStoresAsync([.. Enumerable.Repeat(overrides, count)], isDurable);

    /// <summary>Starts a cluster with one store for each of the settings, and waits until all serve.</summary>
    private protected async Task<SpecNode[]> StartStoresAsync(string[] overrides, bool isDurable = false)
    {
        _cluster = await KvTestCluster.StartAsync(overrides.Length, options =>
        {
            var index = int.Parse(options.Name![1..]) - 1;
            options.Name = $"n{index}";
            Configure(options, overrides[index], isDurable);
        });
        SpecNode[] nodes = [.. _cluster.Nodes.Select(node => Track(new SpecNode(node)))];
        await AwaitClusterAsync(nodes);
        return nodes;
    }

    /// <summary>Starts the crashed node of that index again on its data, by default at its address.</summary>
    private protected async Task RestartStoreAsync(SpecNode[] nodes, int index, string overrides, PeerProxy? at)
    {
        var others = nodes.Where((_, i) => i != index).Select(static node => node.Proxy);
        nodes[index] = await StartStoreAsync($"n{index}", at ?? nodes[index].Proxy, others, overrides, isDurable: true);
    }

    /// <summary>Starts one node, on the data that an earlier one of that name has left. It need not serve.</summary>
    private protected async Task<SpecNode> StartStoreAsync(
        string name, PeerProxy address, IEnumerable<PeerProxy> seeds, string overrides = "", bool isDurable = false)
    {
        var node = new KvTestNode(name, address);
        await node.StartAsync(seeds, options => Configure(options, overrides, isDurable));
        return Track(new SpecNode(node));
    }

    /// <summary>Waits until all stores have that many keys, and the same digest.</summary>
    private protected Task AwaitIdenticalAsync(SpecNode[] nodes, int keys) => AwaitAssertAsync(async () =>
    {
        var contents = await Task.WhenAll(nodes.Select(static n => n.Client.TalkAsync("DBSIZE\nDEBUG DIGEST\n")));
        contents.Distinct().ShouldHaveSingleItem().ShouldStartWith($"{keys}\n");
    });

    /// <summary>Waits until a node knows that it is alone. Until then a leader's writes wait for a majority.</summary>
    private protected Task AwaitAloneAsync(SpecNode node) =>
        AwaitAssertAsync(async () => (await node.Client.TalkAsync("INFO doctor\n")).ShouldContain("reaches 1 of"));

    private void Configure(KvNodeOptions options, string overrides, bool isDurable)
    {
        (options.DataFolder, options.InMemory, options.Voters) = (Folder, !isDurable, null);
        options.Hocon = $"kv.cluster.start-alone = off\n{EngineSettings.Chosen}{SpecNode.QuickCluster}\n{overrides}";
    }
}
