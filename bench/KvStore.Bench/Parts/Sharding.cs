using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Measures what groups save on each node, and what forwarding and moving keys cost.</summary>
internal static class Sharding
{
    private const string Name = "sharding";
    private const int MillionKeys = 1_000_000;
    private const int MaxGroups = 3;
    private const string NoLog = "kv.durability=off";

    public static Part Part { get; } = new(
        Name,
        "Groups beside Redis Cluster. A group has one node, since replicas would only compete for the processors",
        RunAsync);

    private static IEnumerable<Peer> InstalledPeers =>
        Peer.RedisAndValkey.Where(static peer => Launcher.IsInstalled(peer.Program));

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        var figures = new List<Figure>();
        for (var groups = 1; groups <= MaxGroups; groups++)
        {
            foreach (var peer in InstalledPeers)
            {
                await using var redis = new RedisCluster(bench.Launcher, peer, isSpread: true);
                await redis.StartAsync(groups);
                figures.AddRange(await MeasureSharesAsync(bench, redis));
            }
            await using var store = await StartSpreadAsync(bench, groups);
            figures.AddRange(await MeasureSharesAsync(bench, store));
        }
        return [.. figures, .. await MeasureForwardingAsync(bench), .. await MeasureMovesAsync(bench)];
    }

    private static async Task<ShardedCluster> StartSpreadAsync(Bench bench, int groups)
    {
        var store = new KvStoreGroups(bench.Launcher, "KvStore", NoLog);
        try
        {
            await store.StartAsync(groups);
            await store.RebalanceAsync();
            return store;
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    // Each key goes straight to its node, as from a cluster-aware client. The figures are those of the busiest node.
    private static async Task<Figure[]> MeasureSharesAsync(Bench bench, ShardedCluster cluster)
    {
        var (nodes, keys) = (cluster.Nodes, bench.Scaled(MillionKeys));
        var shares = await cluster.ByPortAsync(Filler.Keys(keys));
        async Task WriteAllAsync()
        {
            foreach (var share in shares)
                await Filler.FillAsync(share.Key, share);
        }

        var empty = nodes.Select(static node => node.ResidentBytes()).ToList();
        await WriteAllAsync();
        var megabytes = nodes.Zip(empty, static (node, before) => node.ResidentBytes() - before).Max() / 1e6;
        var cpuMs = new List<double>();
        // The first round warms up.
        for (var round = 0; round <= bench.Rounds; round++)
        {
            bench.Noise.Sample();
            var before = nodes.Select(static node => node.Usage()).ToList();
            await WriteAllAsync();
            cpuMs.Add(nodes.Zip(before, static (node, usage) => (node.Usage() - usage).Cpu.TotalMilliseconds).Max());
        }
        await CheckKeysAsync(cluster, keys);
        var groups = nodes.Count == 1 ? "1 group" : $"{nodes.Count} groups";
        return
        [
            new(Name, $"{cluster.Name}, {keys:N0} keys", groups, "resident MB above an empty node", [megabytes]),
            new(Name, $"{cluster.Name}, {keys:N0} SETs", groups, "CPU ms on a node", cpuMs[1..]),
        ];
    }

    // All load goes to the first node. Of two groups it owns the slot of {b}, and the other that of {a}.
    private static async Task<List<Figure>> MeasureForwardingAsync(Bench bench)
    {
        await using var cluster = await StartSpreadAsync(bench, groups: 2);
        await using var redis = new RedisCluster(bench.Launcher, Peer.Redis, isSpread: true);
        await using var valkey = new RedisCluster(bench.Launcher, Peer.Valkey, isSpread: true);
        RedisCluster[] peers = Launcher.IsInstalled(Peer.Valkey.Program) ? [redis, valkey] : [redis];
        foreach (var peer in peers)
            await peer.StartAsync(groups: 2);
        if ((await cluster.ByPortAsync(["a", "b"]))[cluster.Nodes[0].Port].ToList() is not ["b"])
            throw new InvalidOperationException("The first node does not own the lower half of the slots.");
        Server Whole(ShardedCluster nodes, string name) =>
            nodes.Nodes[0] with { Name = name, Replicas = [nodes.Nodes[1]] };
        var forwarded = Whole(cluster, "KvStore, forwarded");
        (string, Func<string, ILoad>) Row(string command, string value) => (
            $"{command} P=16",
            server => new RedisLoad($"{command} {{{(server == forwarded.Name ? 'a' : 'b')}}}:__rand_int__{value}")
            {
                Pipeline = 16,
                Requests = bench.Scaled(1_000_000),
            });
        return await bench.CompareRunningAsync(
            Name,
            [Whole(cluster, "KvStore, direct"), forwarded, .. peers.Select(p => Whole(p, $"{p.Name}, direct"))],
            Row("SET", " " + new string('0', 64)),
            Row("GET", ""));
    }

    private static async Task<List<Figure>> MeasureMovesAsync(Bench bench)
    {
        Func<ShardedCluster>[] contenders =
        [
            .. InstalledPeers.Select(
                peer => (Func<ShardedCluster>)(() => new RedisCluster(bench.Launcher, peer, isSpread: false))),
            () => new KvStoreGroups(bench.Launcher, "KvStore", NoLog),
            () => new KvStoreGroups(bench.Launcher, "KvStore, logging"),
        ];
        var moved = bench.Scaled(MillionKeys);
        var samples = new List<(string Server, double Seconds, List<double> Latencies)>();
        foreach (var create in Enumerable.Range(0, bench.Rounds).SelectMany(_ => contenders))
        {
            await using var cluster = create();
            await cluster.StartAsync(groups: 2);
            await Filler.FillAsync(cluster.Nodes[0].Port, 2 * moved);
            bench.Noise.Sample();
            using var probe = new PauseProbe(cluster.Nodes, 2 * moved);
            var clock = Stopwatch.StartNew();
            var latencies = await probe.RunDuringAsync(cluster.RebalanceAsync);
            samples.Add((cluster.Name, clock.Elapsed.TotalSeconds, latencies));
            await CheckKeysAsync(cluster, 2 * moved);
        }
        return
        [
            .. samples.GroupBy(static s => s.Server, StringComparer.Ordinal).SelectMany(server => (Figure[])
            [
                new(Name, $"moving {moved:N0} keys", server.Key, "s", [.. server.Select(static s => s.Seconds)]),
                new(
                    Name, "longest SET during the move", server.Key, "ms",
                    [.. server.Select(static s => s.Latencies.Max())],
                    new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
                    {
                        ["p99 ms"] = [.. server.Select(static s => LoadResult.Of(s.Latencies, TimeSpan.Zero).P99)],
                    }),
            ]),
        ];
    }

    private static async Task CheckKeysAsync(ShardedCluster cluster, int keys)
    {
        var counts = await Task.WhenAll(cluster.Nodes.Select(cluster.CountKeysAsync));
        if (counts.Sum() != keys || counts.Min() < keys / (2 * counts.Length))
            throw new InvalidOperationException($"{cluster.Name} stores {keys} keys as {string.Join(" + ", counts)}.");
    }
}
