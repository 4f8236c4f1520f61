using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>
/// Fills a time series for its memory, compares TS.ADD with XADD, and queries many series by their labels. If
/// KV_TIMESERIES_MODULE names the file of RedisTimeSeries, Redis is measured too.
/// </summary>
internal static class TimeSeries
{
    private const string Name = "series";
    private const string ByLabels = "TS.MRANGE of 10 among 50,000 series";
    private const int Samples = 10_000_000;
    private const long StartMs = 1_700_000_000_000;

    public static Part Part { get; } = new(Name, "a time series of ten million samples", RunAsync);

    private static Contender[] Redis => Environment.GetEnvironmentVariable("KV_TIMESERIES_MODULE") is { } module
        ? [Contender.Redis(Peer.Redis, "Redis", 0, "--loadmodule", module)]
        : [];

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        List<Figure> figures = [];
        (string Row, Func<Random, double> ValueOf)[] kinds =
        [
            ("memory, integers", static random => random.Next(100)),
            ("memory, random doubles", static random => random.NextDouble() * 100),
        ];
        foreach (var (row, valueOf) in kinds.Where(kind => bench.Wants(kind.Row)))
        {
            foreach (var contender in Redis.Prepend(Contender.KvStore("KvStore")))
                figures.Add(await FillAsync(bench, row, contender, valueOf));
        }
        if (bench.Wants(ByLabels))
            figures.AddRange(await QueryAsync(bench with { Pacing = Pacing.Brief }));
        if (!bench.Wants("additions"))
            return figures;
        await using var running = new RunningServers();
        var servers = await running.StartAsync(
            bench.Launcher, [Contender.KvStore("XADD"), Contender.KvStore("TS.ADD"), .. Redis]);
        var time = StartMs;
        return [.. figures, .. await bench.CompareRunningAsync(Name, servers, ("additions", (Func<string, ILoad>)Of))];

        ILoad Of(string server) => new Bitmaps.Load(
            server,
            random => server == "XADD"
                ? $"XADD k {time += 1_000} v {random.Next(100)}"
                : $"TS.ADD k {time += 1_000} {random.Next(100)}",
            bench.Scaled(Samples / 10))
        { ReplyMark = server == "XADD" ? '$' : ':' };
    }

    // A thousand metrics of 50 hosts, in five racks.
    private static async Task<List<Figure>> QueryAsync(Bench bench)
    {
        const int metrics = 1000;
        const int hosts = 50;
        await using var running = new RunningServers();
        var servers = await running.StartAsync(
            bench.Launcher, bench.Admit([.. Redis, Contender.KvStore("KvStore", 1, Replays.NoSpin)]));
        using var series = new Pipe(
            bench.Launcher,
            from metric in Enumerable.Range(0, metrics)
            from host in Enumerable.Range(0, hosts)
            select $"TS.ADD m{metric}:h{host} {StartMs} 1 LABELS __name__ m{metric} host h{host} rack {host % 5} dc a");
        foreach (var server in servers)
            await series.SendAsync(server);
        KvValue[][] queries =
        [
            .. Enumerable.Range(0, metrics).Select(static metric =>
                (KvValue[])["TS.MRANGE", "-", "+", "WITHLABELS", "FILTER", $"__name__=m{metric}", "rack=2"]),
        ];
        return await bench.CompareRunningAsync(Name, servers, (ByLabels, _ => new QueryLoad(ByLabels, queries, 1000)));
    }

    private static async Task<Figure> FillAsync(
        Bench bench, string row, Contender contender, Func<Random, double> valueOf)
    {
        await using var running = new RunningServers();
        var server = (await running.StartAsync(bench.Launcher, [contender]))[0];
        await using var client = new KvClient($"127.0.0.1:{server.Port}");
        await client.SeriesCreateAsync("k");
        var (used, samples) = (await Resp.NumberAsync(server.Port, "used_memory"), bench.Scaled(Samples));
        var random = new Random(1);
        foreach (var some in Enumerable.Range(0, samples).Chunk(500))
        {
            await client.ExecuteAsync(
                ["TS.MADD", .. some.SelectMany(i => (KvValue[])["k", StartMs + (i * 1_000L), valueOf(random)])]);
        }
        await server.AwaitIdleAsync();
        var bytes = (double)(await Resp.NumberAsync(server.Port, "used_memory") - used) / samples;
        return new Figure(Name, row, server.Name, "bytes of used_memory a sample", [bytes]);
    }
}
