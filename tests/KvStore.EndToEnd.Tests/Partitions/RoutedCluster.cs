using System.Diagnostics;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Partitions;

/// <summary>Three nodes on three hosts, with a router between them that can drop packets.</summary>
internal sealed class RoutedCluster : IAsyncDisposable
{
    private const int Size = 3;

    private readonly List<RoutedNode> _nodes = [];

    public RoutedNetwork Network { get; } = new(Size);

    public IReadOnlyList<RoutedNode> Nodes => _nodes;

    public async Task StartAsync(string stableAfter, params string[] more)
    {
        var hosts = Enumerable.Range(1, Size).ToList();
        foreach (var host in hosts)
        {
            _nodes.Add(new RoutedNode(Network, host, [
                "node", "--name", $"n{host}",
                .. hosts.SelectMany(static seed => (string[])["--seed", $"{RoutedNetwork.AddressOf(seed)}:4053"]),
                "--set", $"kv.data-folder=\"{DataFolders.Next()}\"",
                "--set", $"akka.remote.dot-netty.tcp.hostname=\"{RoutedNetwork.AddressOf(host)}\"",
                "--set", "kv.protected-mode=off",
                "--set", $"akka.cluster.split-brain-resolver.stable-after={stableAfter}",
                .. more,
            ]));
        }
        foreach (var node in _nodes)
            await UntilServingAsync(node);
        await UntilWholeAsync();
        foreach (var node in _nodes)
            await UntilFormedAsync(node);
    }

    /// <summary>Kills a node, and starts it again on its folder.</summary>
    public async Task<RoutedNode> RestartAsync(RoutedNode node)
    {
        var next = await RelaunchAsync(node);
        await UntilServingAsync(next);
        return next;
    }

    /// <summary>The same, without waiting for it to serve.</summary>
    public async Task<RoutedNode> RelaunchAsync(RoutedNode node)
    {
        await node.KillAsync();
        var next = _nodes[node.Host - 1] = new RoutedNode(Network, node.Host, node.Arguments);
        await node.DisposeAsync();
        await next.WaitForLineAsync(static line => line.StartsWith("listening ", StringComparison.Ordinal));
        return next;
    }

    /// <summary>Waits until each node has all as reachable members, and returns how long that took.</summary>
    public async Task<TimeSpan> UntilWholeAsync()
    {
        var waited = Stopwatch.StartNew();
        foreach (var node in _nodes)
            await node.UntilInfoAsync($"kvstore_members:{Size}", $"kvstore_members_reachable:{Size}");
        return waited.Elapsed;
    }

    /// <summary>Waits until all nodes have that many keys, and the same digest.</summary>
    public Task UntilIdenticalAsync(int keys) => Eventually.AreTrueAsync(
        async () =>
        {
            var answers = await Task.WhenAll(_nodes.Select(static node => node.AskAsync("DBSIZE\nDEBUG DIGEST")));
            return answers.Distinct().Count() == 1 && answers[0].StartsWith($"{keys}\n", StringComparison.Ordinal);
        },
        () => $"the nodes do not all have the same {keys} keys:\n{string.Join("\n\n", _nodes.Select(n => n.Output))}");

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
        Network.Dispose();
    }

    // A new cluster serves before its votes are on every disk, and needs all nodes for those.
    private static async Task UntilFormedAsync(RoutedNode node)
    {
        await Eventually.AreTrueAsync(
            async () => await node.AskAsync("KVDATA VOTERS\nKVDATA VOTERS PENDING") == "n1\nn2\nn3\n\n(nil)",
            () => $"not all nodes vote:\n{node.Output}");
    }

    private static async Task UntilServingAsync(RoutedNode node)
    {
        await node.WaitForLineAsync(static line => line.StartsWith("listening ", StringComparison.Ordinal));
        await Eventually.AreTrueAsync(
            async () => await node.AskAsync("DEL nothing") == "0", () => $"it takes no writes:\n{node.Output}");
    }
}
