using System.Diagnostics;
using System.Numerics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Parts that measure times and sizes instead of rates.</summary>
internal static class Lifecycle
{
    private const int MillionKeys = 1_000_000;
    private const string NoLog = "kv.durability=off";

    public static IReadOnlyList<Part> SizedByKeys { get; } =
    [
        new("start", "From the start of the process to its first answer, with what it had saved", StartAsync),
        new("join", "From the start of an empty replica until it has everything", JoinAsync),
        new("memory-use", "Growth of resident memory for each key of 16 bytes with a value of 64", MemoryAsync),
    ];

    public static IEnumerable<Part> Parts { get; } =
    [
        new("lag", "How long a write needs to a replica, under writes of 50 other clients, without logs", LagAsync),
        .. SizedByKeys,
    ];

    /// <summary>Takes a snapshot. It waits for one in progress, which may have fewer keys.</summary>
    public static Task SaveAsync(Server server) =>
        Launcher.AwaitAsync("the keys are saved", () => Resp.TrySaveAsync(server.Port));

    /// <summary>Returns the seconds that a node takes to start, and checks that it then has all keys.</summary>
    public static async Task<double> TimeStartAsync(string name, Func<Task<Server>> start, int keys)
    {
        var clock = Stopwatch.StartNew();
        await using var node = await start();
        var seconds = clock.Elapsed.TotalSeconds;
        var found = (await Resp.CallAsync(node.Port, "DBSIZE")).Integer;
        return found == keys ? seconds : throw new InvalidOperationException($"{name} has {found} of {keys} keys.");
    }

    private static async Task<List<Figure>> LagAsync(Bench bench)
    {
        var load = new LagLoad(new RedisLoad("set") { Requests = bench.Scaled(150_000) });
        // By default, a follower's read waits for the leader, and shows no lag. An older build lacks the setting.
        var nodes = Contender.KvStore("KvStore × 3", 3, NoLog, "kv.consistency.local=reads") with { OnBuild = null };
        // Probes are sent one at a time, and a p99 needs about a thousand.
        var figures = await bench.WithLongSamples().CompareAsync(
            "lag",
            [.. Contender.RedisAndValkey(" and 2 replicas", 2), nodes],
            ("p99", _ => load));
        return
        [
            .. from row in (string[])["p50", "p99"]
               from figure in figures
               select new Figure("lag", row, figure.Server, "ms", figure.Details[$"{row} ms"]),
        ];
    }

    private static async Task<List<Figure>> StartAsync(Bench bench)
    {
        var keys = bench.Scaled(MillionKeys);
        var stopped = new List<Server>();
        foreach (var contender in bench.Admit(
            [.. Contender.RedisAndValkey(), Contender.Garnet("--recover"), Contender.KvStore("KvStore")]))
        {
            await using var server = await contender.StartAsync(bench.Launcher);
            await Filler.FillAsync(server.Port, keys);
            await SaveAsync(server);
            stopped.Add(server);
        }
        var times = await bench.InTurnsAsync(stopped, s => TimeStartAsync(s.Name, s.RestartAsync!, keys));
        return [.. stopped.Zip(times, (server, s) => new Figure("start", $"{keys:N0} keys", server.Name, "s", s))];
    }

    private static async Task<List<Figure>> JoinAsync(Bench bench)
    {
        var keys = bench.Scaled(MillionKeys);
        var contenders = bench.Admit([.. Contender.RedisAndValkey(), Contender.KvStore("KvStore")]);
        // Each sample has a new source: KvStore would still count the previous replica as a member.
        var times = await bench.InTurnsAsync(contenders, async contender =>
        {
            await using var server = await contender.StartAsync(bench.Launcher);
            await Filler.FillAsync(server.Port, keys);
            await server.AwaitIdleAsync();
            return await TimeStartAsync($"The new replica of {contender.Name}", server.AddReplicaAsync!, keys);
        });
        return [.. contenders.Zip(times, (c, s) => new Figure("join", $"{keys:N0} keys", c.Name, "s", s))];
    }

    private static async Task<List<Figure>> MemoryAsync(Bench bench)
    {
        var keys = bench.Scaled(MillionKeys);
        // Garnet's index has a fixed size, by default 128 MB, which would dwarf these keys. This is 16 bytes for each.
        var garnet = Contender.Garnet("--index", $"{BitOperations.RoundUpToPowerOf2((uint)keys * 16)}");
        var contenders = bench.Admit(
        [
            .. Contender.RedisAndValkey(),
            garnet,
            Contender.KvStore("KvStore", 1, NoLog),
            Contender.KvStore("KvStore × 3", 3),
        ]);
        var sizes = await bench.InTurnsAsync(contenders, async contender =>
        {
            await using var server = await contender.StartAsync(bench.Launcher);
            var empty = (double)server.ResidentBytes();
            await Filler.FillAsync(server.Port, keys);
            return (Empty: empty, Full: server.ResidentBytes());
        });
        return
        [
            .. contenders.Zip(sizes, (contender, samples) => new Figure(
                "memory-use",
                $"{keys:N0} keys",
                contender.Name,
                "bytes",
                samples.ConvertAll(size => (size.Full - size.Empty) / keys),
                new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
                {
                    ["resident MB when empty"] = samples.ConvertAll(static size => size.Empty / 1e6),
                    [Figure.Resident] = samples.ConvertAll(static size => size.Full / 1e6),
                })),
        ];
    }
}
