using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>Measures how far <c>kv export --follow</c> is behind a steady rate of writes to distinct keys.</summary>
internal static class Following
{
    private const int WritesPerSecond = 20_000;
    private const int WritesPerRound = 20 * WritesPerSecond;
    private const int WritesPerBurst = 100;

    /// <summary>A key is written again only after ten seconds, so the export cannot skip a write.</summary>
    private const int Keys = 10 * WritesPerSecond;

    private static readonly string Value = new('0', 64);

    public static Part Part { get; } =
        new("follow", "kv export --follow into Redis, under 20,000 SETs of 64 bytes a second", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        List<Figure> figures = [];
        foreach (var (row, nodes) in new[] { ("one node", 1), ("three nodes", 3) }.Where(r => bench.Wants(r.Item1)))
        {
            var rounds = await MeasureAsync(bench, nodes);
            Figure Of(string name, string unit, Func<LoadResult, double> value) =>
                new("follow", row, name, unit, [.. rounds.Select(value)]);
            figures.AddRange(
                Of("writes", Figure.Rate, static round => round.PerSecond),
                Of("lag, p50", "ms", static round => round.P50),
                Of("lag, p99", "ms", static round => round.P99));
        }
        return figures;
    }

    private static async Task<List<LoadResult>> MeasureAsync(Bench bench, int nodes)
    {
        await using var source = await Contender.KvStore("KvStore", nodes).StartAsync(bench.Launcher);
        await using var target = await Contender.RedisAndValkey().First().StartAsync(bench.Launcher);
        string[] follow = ["export", "--follow", $"redis://127.0.0.1:{target.Port}", "--at", $"{source.ReplicaPort}"];
        var (kv, _) = await bench.Launcher.StartAsync(ToolRun.Kv, "follow", follow, awaited: "lag");
        var load = new LagLoad(new SteadyLoad(bench.Scaled(WritesPerRound))) { Pause = TimeSpan.FromMilliseconds(5) };
        List<LoadResult> rounds = [];
        // The first round warms all programs up.
        for (var round = 0; round <= bench.Rounds; round++)
        {
            bench.Noise.Sample();
            rounds.Add(await load.RunAsync(source with { ReplicaPort = target.Port }));
        }
        await ToolRun.MeasureAsync(ToolRun.Kv, ["export", "--finish", .. follow[2..]]);
        await kv.WaitForExitAsync();
        return rounds[1..];
    }

    /// <summary>Sends bursts of writes on a schedule, and catches up if it falls behind.</summary>
    private sealed record SteadyLoad(int Requests) : ILoad
    {
        public string Name => "SET";

        public ILoad WithRequests(int requests) => new SteadyLoad(requests);

        public async Task<LoadResult> RunAsync(Server server)
        {
            using var writer = await KvConnection.OpenAsync(new("127.0.0.1", server.Port));
            var clock = Stopwatch.StartNew();
            for (var sent = 0; sent < Requests;)
            {
                var due = Math.Min(Requests, (int)(clock.Elapsed.TotalSeconds * WritesPerSecond));
                var count = Math.Min(due - sent, 10 * WritesPerBurst);
                if (count < WritesPerBurst && due < Requests)
                {
                    await Task.Delay(1);
                    continue;
                }
                await Task.WhenAll(
                    Enumerable.Range(sent, count).Select(i => writer.ExecuteAsync(["SET", $"key:{i % Keys}", Value])));
                sent += count;
            }
            return LoadResult.Of([0], clock.Elapsed) with
            {
                Requests = Requests,
                PerSecond = Requests / clock.Elapsed.TotalSeconds,
            };
        }
    }
}
