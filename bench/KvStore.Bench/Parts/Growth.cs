using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Shows whether time and memory grow faster than the data. Each size gets a new process.</summary>
internal static class Growth
{
    private const string Name = "growth";
    private const int MillionKeys = 1_000_000;
    private const int WarmUpKeys = 1000;

    // The fill and the loads themselves continue the warm-up.
    private static readonly Pacing Pacing = new(SampleSeconds: 1, MaxWarmUpSeconds: 3);

    public static Part Part { get; } = new(
        Name, "Ten times the keys, in one round. Only KvStore writes a log, which its restart needs", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        var keys = bench.Scaled(MillionKeys);
        var figures = new List<Figure>();
        foreach (var contender in bench.Admit([.. Contender.RedisAndValkey(), Contender.KvStore("KvStore")]))
        {
            figures.AddRange(await MeasureAsync(bench, contender, keys));
            figures.AddRange(await MeasureAsync(bench, contender, 10 * keys));
        }
        return figures;
    }

    private static async Task<List<Figure>> MeasureAsync(Bench bench, Contender contender, int keys)
    {
        var figures = new List<Figure>();
        // The sizes take the place of servers in a row, so that the table's ratio is that of the larger to the smaller.
        void Add(string unit, double value) => figures.Add(new(Name, contender.Name, $"{keys:N0} keys", unit, [value]));
        var server = await contender.StartAsync(bench.Launcher);
        await using (server)
        {
            var emptyBytes = server.ResidentBytes();
            var set = new RedisLoad("set") { Pipeline = 64, Keys = keys, Requests = bench.Scaled(1_000_000) };
            // Otherwise the JIT's work would be a large share of the smaller fill, and flatter the ratio.
            await Pacing.WarmUpAsync(server, set with { Keys = WarmUpKeys }, bench.Scale);
            var clock = Stopwatch.StartNew();
            await Filler.FillAsync(server.Port, keys);
            Add("s to fill", clock.Elapsed.TotalSeconds);
            Add("resident bytes for a key", (server.ResidentBytes() - emptyBytes) / (double)keys);
            foreach (var load in new[] { set, set with { Command = "get" } })
            {
                var paced = await Pacing.WarmUpAsync(server, load, bench.Scale);
                bench.Noise.Sample();
                Add($"{load.Command.ToUpperInvariant()}s a second at P=64", (await paced.RunAsync(server)).PerSecond);
            }
            await Lifecycle.SaveAsync(server);
        }
        Add("s to restart", await Lifecycle.TimeStartAsync(contender.Name, server.RestartAsync!, keys));
        return figures;
    }
}
