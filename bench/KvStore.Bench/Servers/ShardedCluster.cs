using System.Diagnostics;
using System.Globalization;
using System.Text;
using KvStore.Client;
using KvStore.Core.Storage;

namespace KvStore.Bench.Servers;

/// <summary>A cluster whose groups have one node each. The first node starts with all slots.</summary>
internal abstract class ShardedCluster : IAsyncDisposable
{
    private readonly List<Server> _nodes = [];

    public abstract string Name { get; }

    public IReadOnlyList<Server> Nodes => _nodes;

    /// <summary>Starts the nodes, and returns when a rebalance can begin.</summary>
    public async Task StartAsync(int groups)
    {
        while (_nodes.Count < groups)
            _nodes.Add(await StartNodeAsync());
        await UntilFormedAsync();
    }

    /// <summary>Spreads the slots evenly, and returns when the donors have deleted their copies.</summary>
    public abstract Task RebalanceAsync();

    /// <summary>Sorts keys by the node that owns their slot.</summary>
    public async Task<ILookup<int, string>> ByPortAsync(IEnumerable<string> keys)
    {
        var ports = new int[Slot.Count];
        foreach (var (first, last, port) in await RangesAsync())
            Array.Fill(ports, port, first, last - first + 1);
        return keys.ToLookup(key => ports[Slot.OfKey(Encoding.ASCII.GetBytes(key))]);
    }

    /// <summary>The number of keys that a node stores.</summary>
    public abstract Task<long> CountKeysAsync(Server node);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }

    protected abstract Task<Server> StartNodeAsync();

    protected abstract Task UntilFormedAsync();

    protected abstract Task<IEnumerable<(int First, int Last, int Port)>> RangesAsync();

    protected static async Task<Reply> AskAsync(Server node, params KvValue[] command) =>
        await Resp.CallAsync(node.Port, command) is var reply && reply.IsError
            ? throw new InvalidOperationException($"{string.Join(' ', command)}: {reply}")
            : reply;
}

/// <summary>KvStore's groups.</summary>
internal sealed class KvStoreGroups(Launcher launcher, string name, params string[] settings) : ShardedCluster
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private string? _seed;

    public override string Name => name;

    public override async Task RebalanceAsync()
    {
        await using var client = new KvClient($"127.0.0.1:{Nodes[0].Port}");
        await client.ExecuteAsync("KVSHARDS", "START");
        await Launcher.AwaitAsync("the rebalance ends", async () =>
        {
            await Task.Delay(PollInterval);
            var rebalance = (await client.ExecuteAsync("KVSHARDS", "STATUS")).Find("rebalance")!;
            return rebalance.Find("error")!.ToString() is [_, ..] error
                ? throw new InvalidOperationException($"The rebalance failed: {error}")
                : rebalance.Find("running")!.Integer == 0;
        });
    }

    public override Task<long> CountKeysAsync(Server node) => Resp.NumberAsync(node.Port, "local_keys");

    protected override async Task<Server> StartNodeAsync()
    {
        var (node, address) = await Contender.StartNodeAsync(
            launcher, Contender.HostPath, name, [$"kv.group=g{Nodes.Count + 1}", .. settings], _seed);
        _seed ??= address;
        return node;
    }

    protected override Task UntilFormedAsync() => Launcher.AwaitAsync("all groups are ready", async () =>
        (await GroupsAsync()).Count(static group => group.Find("state")!.ToString() == "ready") == Nodes.Count);

    protected override async Task<IEnumerable<(int First, int Last, int Port)>> RangesAsync() =>
        from owner in (await GroupsAsync()).Zip(Nodes)
        from range in owner.First.Find("ranges")!.ToString().Split(',', StringSplitOptions.RemoveEmptyEntries)
        let ends = Array.ConvertAll(range.Split('-'), static end => int.Parse(end, CultureInfo.InvariantCulture))
        select (ends[0], ends[1], owner.Second.Port);

    private async Task<IReadOnlyList<Reply>> GroupsAsync() =>
        (await AskAsync(Nodes[0], "KVSHARDS", "STATUS")).Find("groups")!.Items;
}

/// <summary>Redis Cluster or Valkey Cluster, without replicas.</summary>
/// <param name="launcher">Starts the nodes.</param>
/// <param name="peer">Which of the two.</param>
/// <param name="isSpread">Gives each node its share of the slots at once, since moving empty slots takes long.</param>
internal sealed class RedisCluster(Launcher launcher, Peer peer, bool isSpread) : ShardedCluster
{
    /// <summary>More than a slot has, so that each takes one MIGRATE. The default of 10 is much slower.</summary>
    private const int KeysPerMigrate = 1000;

    public override string Name => $"{peer.Name} Cluster";

    public override async Task RebalanceAsync()
    {
        string[] arguments =
        [
            "--cluster", "rebalance", $"127.0.0.1:{Nodes[0].Port}", "--cluster-use-empty-masters",
            "--cluster-pipeline", $"{KeysPerMigrate}",
        ];
        using var process = Process.Start(
            new ProcessStartInfo("redis-cli", arguments) { UseShellExecute = false, RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
            throw new InvalidOperationException($"redis-cli {string.Join(' ', arguments)} failed:\n{output}");
    }

    public override async Task<long> CountKeysAsync(Server node) => (await AskAsync(node, "DBSIZE")).Integer;

    protected override async Task<Server> StartNodeAsync()
    {
        var busPort = launcher.ReservePort();
        var node = await Contender.StartRedisAsync(
            launcher, peer, Name, ["--cluster-enabled", "yes", "--cluster-port", $"{busPort}"]);
        await AskAsync(node, "CLUSTER", "SET-CONFIG-EPOCH", Nodes.Count + 1);
        foreach (var other in Nodes)
            await AskAsync(other, "CLUSTER", "MEET", "127.0.0.1", node.Port, busPort);
        return node;
    }

    protected override async Task UntilFormedAsync()
    {
        var owners = isSpread ? Nodes.Count : 1;
        for (var i = 0; i < owners; i++)
        {
            var (first, next) = (Slot.Count * i / owners, Slot.Count * (i + 1) / owners);
            await AskAsync(Nodes[i], "CLUSTER", "ADDSLOTSRANGE", first, next - 1);
        }
        foreach (var node in Nodes)
        {
            await Launcher.AwaitAsync("the cluster is ready", async () =>
                (await AskAsync(node, "CLUSTER", "INFO")).ToString().Split("\r\n") is var lines
                && lines.Contains("cluster_state:ok", StringComparer.Ordinal)
                && lines.Contains($"cluster_known_nodes:{Nodes.Count}", StringComparer.Ordinal));
        }
    }

    protected override async Task<IEnumerable<(int First, int Last, int Port)>> RangesAsync() =>
        (await AskAsync(Nodes[0], "CLUSTER", "SLOTS")).Items.Select(static range =>
            ((int)range.Items[0].Integer, (int)range.Items[1].Integer, (int)range.Items[2].Items[1].Integer));
}
