using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>Uses three nodes as a cache, and then a Redis with room for as many keys.</summary>
internal static class HitRates
{
    private const string Name = "hit-rates";
    private const int Keys = 200_000;
    private const int Reads = 150_000;
    private const int ReadsPerStep = 60;

    // Both servers see 6,000 reads a second, since they measure recency in time.
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);
    private static readonly string Value = new('v', 1_000);

    public static Part Part { get; } = new(Name, "Hits of a cache under Zipf's law, in one round", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        var figures = new List<Figure>();
        string[] policies = ["allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-ttl"];
        foreach (var policy in policies.Where(bench.Wants))
        {
            await using var running = new RunningServers();
            var servers = await running.StartAsync(bench.Launcher,
            [
                Contender.RedisAndValkey().First(),
                Contender.KvStore("KvStore × 3", 3, "kv.limits.memory=12m", $"kv.limits.eviction={policy}"),
            ]);
            var ours = await MeasureAsync(servers[1], policy, bench.Scaled(Reads));
            await LimitAsync(servers[0].Port, policy, (int)ours.Details["keys"][0]);
            figures.AddRange([await MeasureAsync(servers[0], policy, bench.Scaled(Reads)), ours]);
        }
        return figures;
    }

    private static async Task LimitAsync(int port, string policy, int keys)
    {
        await using var client = new KvClient($"127.0.0.1:{port}");
        foreach (var some in Enumerable.Range(0, keys).Chunk(ReadsPerStep))
            await Task.WhenAll(some.Select(key => ReadAsync(client, key)));
        var bytes = await Resp.NumberAsync(port, "used_memory");
        await client.ExecuteAsync("FLUSHALL");
        await client.ExecuteAsync("CONFIG", "SET", "maxmemory", $"{bytes}", "maxmemory-policy", policy);
    }

    // The first half of the reads fills the cache.
    private static async Task<Figure> MeasureAsync(Server server, string policy, int reads)
    {
        var clients = server.Replicas.Append(server).Select(static s => new KvClient($"127.0.0.1:{s.Port}")).ToList();
        var (random, hits) = (new Random(1), new List<bool>());
        using var timer = new PeriodicTimer(Step);
        while (hits.Count < reads && await timer.WaitForNextTickAsync())
        {
            // The key of rank n has a chance of about 1/n.
            hits.AddRange(await Task.WhenAll(Enumerable.Range(0, ReadsPerStep)
                .Select(i => ReadAsync(clients[i % clients.Count], (int)Math.Pow(Keys, random.NextDouble())))));
        }
        foreach (var client in clients)
            await client.DisposeAsync();
        var details = new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
        {
            ["keys"] = [(await Resp.CallAsync(server.Port, "DBSIZE")).Integer],
        };
        var percent = hits.Skip(reads / 2).Average(static isHit => isHit ? 100.0 : 0);
        return new Figure(Name, policy, server.Name, "% hits", [percent], details);
    }

    private static async Task<bool> ReadAsync(KvClient client, int key)
    {
        if ((await client.ExecuteAsync("GET", $"key:{key:D6}")).Kind != ReplyKind.Null)
            return true;
        await client.ExecuteAsync("SET", $"key:{key:D6}", Value, "EX", "3600");
        return false;
    }
}
