using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>Measures queries and writes on an index of a tag and a number.</summary>
internal static class Searching
{
    private const string Queries = "search-queries";
    private const string Writes = "search-writes";
    private const string Schema = "tag TAG number NUMERIC";
    private const int Matches = 10;

    public static Part[] Parts { get; } =
    [
        VectorSearch.Part,
        BesideLucene.Part,
        new(Queries, "Queries with ten matches as the index grows, from one client", QueryAsync) { Alias = "search" },
        new(Writes, "HSET of a tag and a number, until the index has caught up", WriteAsync) { Alias = "search" },
    ];

    public static Contender Node(string name) => Contender.KvStore(name, 1, "kv.durability=off");

    private static async Task<List<Figure>> QueryAsync(Bench bench)
    {
        bench = bench with { Pacing = Pacing.Brief };
        int[] sizes = [bench.Scaled(100_000), 10 * bench.Scaled(100_000)];
        var sizeOf = sizes.ToDictionary(static size => $"{size:N0} documents", StringComparer.Ordinal);
        await using var running = new RunningServers();
        var servers = await running.StartAsync(bench.Launcher, [.. sizeOf.Keys.Select(Node)]);
        (string Row, Func<int, string> Text)[] queries =
        [
            ("tag", static group => $"@tag:{{t{group}}}"),
            ("range", static group => $"@number:[{group * Matches} ({(group + 1) * Matches}]"),
            ("tag and a range of all", static group => $"@number:[0 +inf] @tag:{{t{group}}}"),
        ];
        foreach (var server in servers)
        {
            await FillAsync(bench, server, sizeOf[server.Name]);
            foreach (var (row, text) in queries)
            {
                var reply = await Resp.CallAsync(server.Port, Search(text(1)));
                if ((reply.Find("total_results") ?? reply.Items[0]).Integer != Matches)
                    throw new InvalidOperationException($"The query by {row} did not find {Matches} documents.");
            }
        }
        var (random, requests) = (new Random(1), bench.Scaled(20_000));
        Func<string, ILoad> LoadOf(Func<int, string> text) => name => new QueryLoad(
            name,
            [.. Enumerable.Range(0, requests).Select(_ => Search(text(random.Next(sizeOf[name] / Matches))))],
            requests);
        return await bench.CompareRunningAsync(Queries, servers, [.. queries.Select(q => (q.Row, LoadOf(q.Text)))]);
    }

    private static KvValue[] Search(string query) => ["FT.SEARCH", SearchIndex.Name, query];

    private static async Task FillAsync(Bench bench, Server server, int documents)
    {
        // A query's matches must not be neighbours in memory.
        int[] numbers = [.. Enumerable.Range(0, documents)];
        new Random(1).Shuffle(numbers);
        using var pipe = new Pipe(
            bench.Launcher, numbers.Select(static (n, i) => $"HSET doc:{i} tag t{n / Matches} number {n}"));
        await SearchIndex.CreateAsync(server, Schema);
        await pipe.SendAsync(server);
        await SearchIndex.AwaitCurrentAsync(server);
    }

    private static async Task<List<Figure>> WriteAsync(Bench bench)
    {
        const string Indexed = "with the index";
        await using var running = new RunningServers();
        var servers = await running.StartAsync(bench.Launcher, [Node("without an index"), Node(Indexed)]);
        await SearchIndex.CreateAsync(servers[1], Schema);
        (string, Func<string, ILoad>) Row(int pipeline, int requests)
        {
            var load = new RedisLoad("HSET doc:__rand_int__ tag t__rand_int__ number __rand_int__")
            {
                Pipeline = pipeline,
                Requests = bench.Scaled(requests),
            };
            return ($"HSET P={pipeline}", name => name == Indexed ? new UntilIndexed(load) : load);
        }
        return await bench.CompareRunningAsync(Writes, servers, Row(1, 200_000), Row(16, 800_000));
    }

    private sealed record UntilIndexed(ILoad Load) : ILoad
    {
        public string Name => Load.Name;

        public int Requests => Load.Requests;

        public ILoad WithRequests(int requests) => new UntilIndexed(Load.WithRequests(requests));

        public async Task<LoadResult> RunAsync(Server server)
        {
            var clock = Stopwatch.StartNew();
            var result = await Load.RunAsync(server);
            await SearchIndex.AwaitCurrentAsync(server);
            return result with { PerSecond = Requests / clock.Elapsed.TotalSeconds };
        }
    }
}
