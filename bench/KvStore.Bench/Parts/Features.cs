using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Compares field expiry, geo searches and functions with Valkey, which has all three.</summary>
internal static class Features
{
    private const string Name = "features";

    private const string Library =
        "#!lua name=bench\nredis.register_function('count', function(keys) return redis.call('INCR', keys[1]) end)";

    public static Part Part { get; } = new(Name, "Field expiry, geo and functions, without a log", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        await using var running = new RunningServers();
        var servers = await running.StartAsync(bench.Launcher, bench.Admit(
            [Contender.Redis(Peer.Valkey, Peer.Valkey.Name, 0), Contender.KvStore("KvStore", 1, "kv.durability=off")]));
        foreach (var server in servers)
            await FillAsync(bench, server);
        (string Row, Func<string, ILoad> LoadOf) Of(string command, int requests) => (
            $"{command.Split(' ')[0]} P=16",
            _ => new RedisLoad(command) { Pipeline = 16, Requests = bench.Scaled(requests) });
        return await bench.CompareRunningAsync(
            Name,
            servers,
            Of("HEXPIRE hash:__rand_int__ 3600 FIELDS 1 b", 400_000),
            Of("GEOSEARCH places FROMLONLAT 10.5 50.5 BYRADIUS 2 km ASC", 50_000),
            Of("FCALL count 1 counter:__rand_int__", 300_000));
    }

    private static async Task FillAsync(Bench bench, Server server)
    {
        await new RedisLoad("HSET hash:__rand_int__ a 1 b 2 c 3") { Pipeline = 16, Requests = bench.Scaled(600_000) }
            .RunAsync(server);
        await Resp.CallAsync(server.Port, "FUNCTION", "LOAD", Library);
        // A grid of 100 by 100 places in one square degree.
        var places = Enumerable.Range(0, 10_000)
            .SelectMany(static i => (string[])[$"10.{i / 100:D2}", $"50.{i % 100:D2}", $"place:{i}"]);
        await Resp.CallAsync(server.Port, ["GEOADD", "places", .. places]);
    }
}
