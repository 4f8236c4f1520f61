using System.Diagnostics;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>Measures how long a hostile glob pattern blocks a server.</summary>
internal static class Patterns
{
    // The defaults of KvStore's limits.
    private const int KeyBytes = 64 * 1024;
    private const int PatternBytes = 1024;

    public static Part Part { get; } =
        new("patterns", "KEYS with the slowest patterns of 1 KiB, on one key of 64 KiB", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        (string Row, string Pattern)[] rows =
        [
            ("star, then literals", "*" + new string('a', PatternBytes - 2) + "b"),
            ("star, then a class", "*[" + new string('b', PatternBytes - 3) + "]"),
        ];
        var figures = new List<Figure>();
        Contender[] contenders = [.. Contender.RedisAndValkey(), Contender.KvStore("KvStore", 1, "kv.durability=off")];
        foreach (var contender in bench.Admit(contenders))
        {
            await using var server = await contender.StartAsync(bench.Launcher);
            await using var client = new KvClient($"127.0.0.1:{server.Port}");
            await client.SetAsync(new string('a', KeyBytes), "value");
            foreach (var (row, pattern) in rows)
            {
                var times = new List<double>();
                for (var round = 0; round <= bench.Rounds; round++)
                    times.Add(await MeasureAsync(client, pattern));
                // The first round warms up.
                figures.Add(new Figure("patterns", row, contender.Name, "ms", times[1..]));
            }
        }
        return figures;
    }

    private static async Task<double> MeasureAsync(KvClient client, string pattern)
    {
        var clock = Stopwatch.StartNew();
        var reply = await client.ExecuteAsync(["KEYS", pattern], CancellationToken.None);
        return reply.IsError
            ? throw new InvalidOperationException($"KEYS failed: {reply}")
            : clock.Elapsed.TotalMilliseconds;
    }
}
