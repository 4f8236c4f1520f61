using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>Compares HNSW with the vector sets of Redis 8, without quantisation.</summary>
internal sealed class VectorSearch(Bench bench, VectorSet[] sets)
{
    private const string Name = "search-vectors";
    private const string RecallUnit = "recall@10, %";
    private const int MaxEf = 2000;

    // With a name that began with Redis, the results would state the version of redis-server.
    private static readonly Peer Redis8 = new("vector set of Redis", "redis8-server");

    private readonly float[][] _images = Images.Read("train", bench.Scaled(60_000));
    private readonly float[][] _queries = Images.Read("t10k", 1000);
    private readonly List<Figure> _figures = [];

    public static Part Part { get; } =
        new(Name, "The ten nearest images of Fashion-MNIST, by the cosine", RunAsync) { Alias = "search" };

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        if (!Directory.Exists(Images.Folder))
        {
            await Console.Error.WriteLineAsync("skipped: dataset-fashion-mnist is not installed");
            return [];
        }
        var redis = Launcher.IsInstalled(Redis8.Program) ? await Redis8.DescribeAsync() : Redis8.Name;
        await using var running = new RunningServers();
        var servers = await running.StartAsync(
            bench.Launcher, bench.Admit([Contender.Redis(Redis8, redis, 0), Searching.Node("KvStore")]));
        return await new VectorSearch(bench, [.. servers.Select(static s => new VectorSet(s))]).CompareAsync();
    }

    private async Task<List<Figure>> CompareAsync()
    {
        await WriteAsync($"{_images.Length:N0} added", set => set.CreateAsync(_images));
        var truth = Images.Nearest(_images, _queries, VectorSet.Hits);
        var tunings = new List<(string Row, int[] Efs)>();
        foreach (var target in (int[])[95, 99])
        {
            var row = $"tuned for {target} %";
            var efs = await TuneAsync(row, target, truth);
            await CompareRatesAsync(row, efs);
            tunings.Add((row, efs));
        }

        // The data set has too few spare images, so every second one is replaced by its neighbour's mirror image.
        for (var i = 1; i < _images.Length; i += 2)
            _images[i] = Images.Mirror(_images[i - 1]);
        await WriteAsync("half replaced", set => set.WriteAsync(_images.Index().Where(static i => i.Index % 2 == 1)));
        truth = Images.Nearest(_images, _queries, VectorSet.Hits);
        foreach (var (row, efs) in tunings)
        {
            foreach (var (set, ef) in sets.Zip(efs))
                Add($"{row}, half replaced", set, RecallUnit, await set.RecallAsync(_queries, truth, ef), ("EF", ef));
        }
        return _figures;
    }

    // The servers build at the same time, which halves the wait, so their CPU time is reported.
    private async Task WriteAsync(string row, Func<VectorSet, Task> writeAsync)
    {
        var before = Array.ConvertAll(sets, static set => set.Server.Usage());
        await Task.WhenAll(sets.Select(writeAsync));
        foreach (var (set, usage) in sets.Zip(before))
        {
            await set.Server.AwaitIdleAsync();
            Add(
                row,
                set,
                "index MB",
                await set.IndexBytesAsync() / 1e6,
                ("used_memory MB", await Resp.NumberAsync(set.Server.Port, "used_memory") / 1e6),
                (Figure.Resident, set.Server.ResidentBytes() / 1e6),
                ("CPU seconds", (set.Server.Usage() - usage).Cpu.TotalSeconds));
        }
    }

    // Finds each server's least EF, to within a tenth. The others must reach the recall of the first.
    private async Task<int[]> TuneAsync(string row, double target, int[][] truth)
    {
        var efs = new List<int>();
        foreach (var set in sets)
        {
            var ef = VectorSet.Hits;
            double recall;
            while ((recall = await set.RecallAsync(_queries, truth, ef)) < target && ef < MaxEf)
                ef += ef / 10;
            if (efs.Count == 0)
                target = recall;
            efs.Add(ef);
            Add(row, set, RecallUnit, recall, ("EF", ef));
        }
        return [.. efs];
    }

    private async Task CompareRatesAsync(string row, int[] efs)
    {
        var turns = new List<(Server Server, KvValue[][] Commands)>();
        foreach (var (set, ef) in sets.Zip(efs))
        {
            var commands = Array.ConvertAll(_queries, query => set.Query(query, ef));
            // VSIM starts a thread for each query, which may cost more than it gains.
            if (set.IsRedis)
            {
                var server = set.Server with { Name = $"{set.Server.Name}, NOTHREAD" };
                turns.Add((server, Array.ConvertAll(commands, static KvValue[] (words) => [.. words, "NOTHREAD"])));
            }
            turns.Add((set.Server, commands));
        }
        Func<string, ILoad> From(int clients) => name =>
            new QueryLoad(row, turns.Find(turn => turn.Server.Name == name).Commands, bench.Scaled(2000), clients);
        _figures.AddRange(await (bench with { Pacing = Pacing.Brief }).CompareRunningAsync(
            Name,
            turns.ConvertAll(static turn => turn.Server),
            ($"{row}, one client", From(1)),
            ($"{row}, 8 clients", From(8))));
    }

    private void Add(string row, VectorSet set, string unit, double value, params (string Head, double Value)[] details)
    {
        var columns = details.ToDictionary(
            static d => d.Head, static IReadOnlyList<double> (d) => [d.Value], StringComparer.Ordinal);
        _figures.Add(new Figure(Name, row, set.Server.Name, unit, [value], columns));
    }
}
