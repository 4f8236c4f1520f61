using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>Fills Bloom filters for their error rate and memory, and compares BF.ADD with SADD.</summary>
internal static class BloomFilters
{
    private const string Name = "bloom";
    private const int Items = 10_000_000;
    private const int ItemsPerCommand = 1_000;

    /// <summary>A node frees the buffers of its start or of a load after three quiet seconds.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(6);

    public static Part Part { get; } = new(Name, "Bloom filters of ten million items", RunAsync);

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        var (figures, items) = (new List<Figure>(), bench.Scaled(Items));
        (string Row, double Rate, int Capacity)[] filters =
        [
            ("0.01, reserved", 0.01, items), ("0.0001, reserved", 1e-4, items), ("0.000001, reserved", 1e-6, items),
            ("0.01, grown from 100", 0.01, 100),
        ];
        foreach (var (row, rate, capacity) in filters.Where(filter => bench.Wants(filter.Row)))
            figures.Add(await FillAsync(bench, row, rate, capacity));
        figures.AddRange(await CompareAsync(bench, "additions, one node", nodes: 1));
        figures.AddRange(await CompareAsync(bench, "additions, three nodes", nodes: 3));
        return figures;
    }

    private static async Task<Figure> FillAsync(Bench bench, string row, double rate, int capacity)
    {
        await using var running = new RunningServers();
        var server = (await running.StartAsync(bench.Launcher, [Contender.KvStore("KvStore", 1)]))[0];
        await using var client = new KvClient($"127.0.0.1:{server.Port}");
        var items = bench.Scaled(Items);
        await ReserveAsync(server, rate, capacity);
        await Task.Delay(SettlingTime);
        var (used, resident) = (await Resp.NumberAsync(server.Port, "used_memory"), server.ResidentBytes());
        await CountAsync(0, items, some => client.BloomAddManyAsync("k", some));
        await Task.Delay(SettlingTime);
        var idealBytes = items * -Math.Log2(rate) / Math.Log(2) / 8;
        var details = new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
        {
            ["MEMORY USAGE / ideal"] = [(await client.ExecuteAsync("MEMORY", "USAGE", "k")).Integer / idealBytes],
            ["used_memory / ideal"] = [(await Resp.NumberAsync(server.Port, "used_memory") - used) / idealBytes],
            ["added resident MB"] = [(server.ResidentBytes() - resident) / 1e6],
            ["false negatives"] = [items - await CountAsync(0, items, LookUpAsync)],
        };
        // With 100 expected errors, chance moves the figure by about a tenth.
        var probes = Math.Max(items, bench.Scaled((int)(100 / rate)));
        var percent = 100.0 * await CountAsync(items, probes, LookUpAsync) / probes / rate;
        return new Figure(Name, row, server.Name, "% of the requested error rate", [percent], details);

        Task<bool[]> LookUpAsync(KvValue[] some) => client.BloomContainsManyAsync("k", some);
    }

    // Each command has servers of its own, which are named after it, so that the samples alternate.
    private static async Task<List<Figure>> CompareAsync(Bench bench, string row, int nodes)
    {
        if (!bench.Wants(row))
            return [];
        await using var running = new RunningServers();
        var servers = await running.StartAsync(
            bench.Launcher, [Contender.KvStore("SADD", nodes), Contender.KvStore("BF.ADD", nodes)]);
        await ReserveAsync(servers[1], 0.01, bench.Scaled(Items));
        return await bench.CompareRunningAsync(Name, servers, (row, (Func<string, ILoad>)LoadOf));

        ILoad LoadOf(string command) =>
            new Bitmaps.Load(command, random => $"{command} k {random.NextInt64():x16}", bench.Scaled(Items / 10));
    }

    private static async Task ReserveAsync(Server server, double rate, int capacity)
    {
        await using var client = new KvClient($"127.0.0.1:{server.Port}");
        await client.BloomReserveAsync("k", rate, capacity);
    }

    private static async Task<int> CountAsync(int first, int count, Func<KvValue[], Task<bool[]>> askAsync)
    {
        var positives = 0;
        foreach (var some in Enumerable.Range(first, count).Select(static n => (KvValue)n).Chunk(ItemsPerCommand))
            positives += (await askAsync(some)).Count(static isPositive => isPositive);
        return positives;
    }
}
