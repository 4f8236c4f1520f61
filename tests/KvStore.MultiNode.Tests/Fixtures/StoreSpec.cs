using System.Diagnostics;

namespace KvStore.MultiNode.Tests.Fixtures;

/// <summary>The base of specs whose nodes run stores, named n0, n1 and so on.</summary>
public abstract class StoreSpec : ClusterSpec
{
    private DirectoryInfo? _folder;

    public override async Task DisposeAsync()
    {
        await base.DisposeAsync();
        _folder?.Delete(recursive: true);
    }

    /// <summary>Runs <c>kv verify</c> at one node; it finds the others by itself.</summary>
    private protected static async Task VerifyAsync(SpecNode node, int nodes)
    {
        var start = new ProcessStartInfo(
            "dotnet", [Path.Combine(AppContext.BaseDirectory, "kv.dll"), "verify", "--at", $"{node.GatewayPort}"])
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
        _folder = isDurable ? Directory.CreateTempSubdirectory("kvstore-specs-") : null;
        var seeds = ReserveAddresses(overrides.Length);
        var nodes = new SpecNode[overrides.Length];
        for (var i = 0; i < nodes.Length; i++)
        {
            nodes[i] = await StartNodeAsync(seeds[i], seeds, overrides[i]);
            await nodes[i].StartStoreAsync($"n{i}", _folder?.FullName);
        }
        await AwaitClusterAsync(nodes);
        foreach (var node in nodes)
            await AwaitAssertAsync(async () => (await node.Client.TalkAsync("PING\n")).ShouldBe("PONG\n"));
        return nodes;
    }

    /// <summary>Starts the crashed node of that index again on its data, by default at its address.</summary>
    private protected async Task RestartStoreAsync(SpecNode[] nodes, int index, string overrides, PeerProxy? at)
    {
        var others = nodes.Where((_, i) => i != index).Select(static node => node.Proxy);
        nodes[index] = await StartNodeAsync(at ?? nodes[index].Proxy, others, overrides);
        await nodes[index].StartStoreAsync($"n{index}", _folder?.FullName);
    }

    /// <summary>Starts a node on the data folder of that name, which an earlier node may have left.</summary>
    private protected async Task<SpecNode> StartDurableAsync(
        string name, PeerProxy address, PeerProxy[] seeds, string overrides)
    {
        _folder ??= Directory.CreateTempSubdirectory("kvstore-specs-");
        var node = await StartNodeAsync(address, seeds, overrides);
        await node.StartStoreAsync(name, _folder.FullName);
        return node;
    }

    /// <summary>Waits until all stores have that many keys, and the same digest.</summary>
    private protected Task AwaitIdenticalAsync(SpecNode[] nodes, int keys) => AwaitAssertAsync(async () =>
    {
        var contents = await Task.WhenAll(nodes.Select(static n => n.Client.TalkAsync("DBSIZE\nDEBUG DIGEST\n")));
        contents.Distinct().ShouldHaveSingleItem().ShouldStartWith($"{keys}\n");
    });
}
