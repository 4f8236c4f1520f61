using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Compares field expiry, geo searches, functions and JSON with Valkey.</summary>
internal static class Features
{
    private const string Name = "features";
    private const string ModuleVariable = "KV_JSON_MODULE";

    private const string Library =
        "#!lua name=bench\nredis.register_function('count', function(keys) return redis.call('INCR', keys[1]) end)";

    // The path that is measured is at the end, because KvStore scans the text up to it.
    private const string Document = """
        {"id":48213,"name":"Ann Example","email":"ann@example.com","active":true,"created":"2024-03-01T09:30:00Z",
        "tags":["new","mobile","newsletter"],"settings":{"theme":"dark","language":"en","pageSize":50},
        "orders":[{"sku":"A-1001","count":2,"price":19.99},{"sku":"B-2002","count":1,"price":5.5},
        {"sku":"C-3003","count":4,"price":102.25}],"address":{"street":"12 Mill Lane","zip":"LS1 4AB","city":"Leeds"}}
        """;

    private const int Documents = 10_000;

    public static Part Part { get; } = new(Name, "Field expiry, geo, functions and JSON, without a log", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        await using var running = new RunningServers();
        var module = Environment.GetEnvironmentVariable(ModuleVariable) ?? "";
        var valkey = Contender.Redis(
            Peer.Valkey, Peer.Valkey.Name, 0, module.Length > 0 ? ["--loadmodule", Path.GetFullPath(module)] : []);
        var servers = await running.StartAsync(
            bench.Launcher, bench.Admit([valkey, Contender.KvStore("KvStore", 1, "kv.durability=off")]));
        foreach (var server in servers)
            await FillAsync(bench, server);
        (string Row, Func<string, ILoad> LoadOf) Of(string command, int requests) => (
            $"{command.Split(' ')[0]} P=16",
            _ => new RedisLoad(command) { Pipeline = 16, Requests = bench.Scaled(requests) });
        var figures = await bench.CompareRunningAsync(
            Name,
            servers,
            Of("HEXPIRE hash:__rand_int__ 3600 FIELDS 1 b", 400_000),
            Of("GEOSEARCH places FROMLONLAT 10.5 50.5 BYRADIUS 2 km ASC", 50_000),
            Of("FCALL count 1 counter:__rand_int__", 300_000));
        if (module.Length == 0)
            await Console.Error.WriteLineAsync($"Valkey is left out of JSON.GET: {ModuleVariable} is not set");
        figures.AddRange(await CompareJsonAsync(
            bench, [.. servers.Where(server => module.Length > 0 || !Peer.Valkey.Runs(server.Name))]));
        return figures;
    }

    private static async Task<List<Figure>> CompareJsonAsync(Bench bench, List<Server> servers)
    {
        // The keys are named as redis-benchmark does it.
        var documents = Enumerable.Range(0, Documents)
            .SelectMany(static i => (string[])[$"doc:{i:D12}", "$", Document]);
        foreach (var server in servers)
        {
            if (await Resp.CallAsync(server.Port, ["JSON.MSET", .. documents]) is { IsError: true } error)
                throw new InvalidOperationException($"{server.Name} refuses JSON.MSET: {error}");
        }
        (string Row, Func<string, ILoad> LoadOf) Of(string path) => (
            $"JSON.GET {path} P=16",
            _ => new RedisLoad($"JSON.GET doc:__rand_int__ {path}")
            {
                Pipeline = 16,
                Keys = Documents,
                Requests = bench.Scaled(500_000),
            });
        return await bench.CompareRunningAsync(Name, servers, Of("$"), Of("$.address.city"));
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
