using System.Globalization;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Parts that measure the speed and size of sets, sorted sets, lists and streams.</summary>
internal static class Collections
{
    private const int QueueDepth = 200_000;
    private const double Megabyte = 1 << 20;

    public static IEnumerable<Part> Parts { get; } =
    [
        new("collections", "Lists, hashes, sets, sorted sets and streams, without a log", CompareCommandsAsync),
        new("member-memory", "Growth of resident memory for each member of 16 bytes", MemoryAsync),
        new("queue", "LPUSH and RPOP at P=16 on a new queue and on a long-used one, without a log", QueueAsync),
    ];

    public static IEnumerable<Contender> Contenders(Bench bench) =>
        bench.Admit([.. Contender.RedisAndValkey(), Contender.KvStore("KvStore", 1, "kv.durability=off")]);

    private static Task<List<Figure>> CompareCommandsAsync(Bench bench)
    {
        (string Row, Func<string, ILoad> LoadOf) Of(string command, int requests = 500_000) => (
            $"{command.Split(' ')[0].ToUpperInvariant()} P=16",
            _ => new RedisLoad(command) { Pipeline = 16, Requests = bench.Scaled(requests) });
        (string Row, Func<string, ILoad> LoadOf) OfList(string command)
        {
            var load = new ListLoad(new RedisLoad(command) { Pipeline = 16, Requests = bench.Scaled(500_000) });
            return (load.Name, _ => load);
        }
        // Order matters: ZRANGE reads what ZADD has written.
        return bench.CompareAsync(
            "collections",
            [.. Contender.RedisAndValkey(), Contender.KvStore("KvStore", 1, "kv.durability=off")],
            OfList("lpush"),
            OfList("rpop"),
            Of("hset"),
            Of("SADD set member:__rand_int__"),
            Of("ZADD zset __rand_int__ member:__rand_int__"),
            Of("ZRANGE zset 500 509 WITHSCORES", requests: 200_000),
            Of("XADD stream * field 00000000000000000000000000000000"));
    }

    private static async Task<List<Figure>> MemoryAsync(Bench bench)
    {
        var size = bench.Scaled(1_000_000);
        var figures = new List<Figure>();
        foreach (var type in Collection.All)
        {
            foreach (var contender in Contenders(bench))
            {
                await using var server = await contender.StartAsync(bench.Launcher);
                var before = server.ResidentBytes();
                await type.FillAsync(server, size);
                var bytes = (server.ResidentBytes() - before) / (double)size;
                figures.Add(new Figure("member-memory", $"{type.Name} of {size:N0}", server.Name, "bytes", [bytes]));
            }
        }
        return figures;
    }

    private static async Task<List<Figure>> QueueAsync(Bench bench)
    {
        var (depth, pushes) = (bench.Scaled(QueueDepth), bench.Scaled(10_000_000));
        var figures = new List<Figure>();
        foreach (var contender in Contenders(bench))
        {
            await using var fresh = await contender.StartAsync(bench.Launcher);
            await using var used = await contender.StartAsync(bench.Launcher);
            // The new queue gets one cycle too, so that both servers are warm and have had the same depth.
            var figure = new[]
            {
                await AgeQueueAsync(fresh, "new", depth, depth),
                await AgeQueueAsync(used, $"after {pushes:N0}", depth, pushes),
            };
            List<double>[] rates = [[], []];
            for (var round = 0; round < bench.Rounds; round++)
            {
                bench.Noise.Sample();
                rates[0].Add(await CycleAsync(fresh, depth));
                rates[1].Add(await CycleAsync(used, depth));
            }
            figures.AddRange(figure.Zip(rates, static (f, values) => f with { Values = values }));
        }
        return figures;
    }

    // Returns a figure with the server's memory afterwards, and no rates yet.
    private static async Task<Figure> AgeQueueAsync(Server server, string name, int depth, int pushes)
    {
        // A key that ran empty would be deleted, and the next queue would be new again.
        await new RedisLoad("lpush") { Requests = 1000 }.RunAsync(server);
        for (var done = 0; done < pushes; done += depth)
            await CycleAsync(server, depth);
        var info = await Resp.InfoAsync(server.Port, "memory");
        var used = double.Parse(info.Split("used_memory:")[1].Split('\r')[0], CultureInfo.InvariantCulture);
        var memory = new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
        {
            ["used MB"] = [used / Megabyte],
            ["resident MB"] = [server.ResidentBytes() / Megabyte],
        };
        return new Figure("queue", server.Name, name, "requests a second", [], memory);
    }

    // Pushes so many elements and pops them again. Returns the rate of both together.
    private static async Task<double> CycleAsync(Server server, int count)
    {
        var push = await new RedisLoad("lpush") { Pipeline = 16, Requests = count }.RunAsync(server);
        var pop = await new RedisLoad("rpop") { Pipeline = 16, Requests = count }.RunAsync(server);
        return 2 / ((1 / push.PerSecond) + (1 / pop.PerSecond));
    }
}
