using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Parts that load each <see cref="Shape"/>, and measure the memory or the time that it takes.</summary>
internal static class Footprint
{
    // A node returns what a start or a load has left behind after a few quiet seconds, and the JIT later.
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(20);

    private enum Variant
    {
        Loaded,
        OneByOne,
        Restarted,
        Joined,
    }

    public static IEnumerable<Part> Parts { get; } =
    [
        new("footprint", "Growth of resident memory for collections, in one round", static bench => MeasureAsync(
            bench,
            "footprint",
            (Contender.KvStore("KvStore"), Variant.Loaded),
            (Contender.KvStore("KvStore, one by one"), Variant.OneByOne))),
        new("footprint-replicas", "The same on the largest of three nodes, after a restart, and after a join",
            static bench => MeasureAsync(
                bench,
                "footprint-replicas",
                (Contender.KvStore("KvStore × 3", 3), Variant.Loaded),
                (Contender.KvStore("KvStore, restarted"), Variant.Restarted),
                (Contender.KvStore("KvStore, joined"), Variant.Joined))),
        new("loading", "Small collections through redis-cli --pipe, without a log", LoadAsync),
    ];

    private static IEnumerable<Shape> Wanted(Bench bench, IEnumerable<Shape> shapes) =>
        shapes.Select(shape => shape.Scaled(bench.Scaled)).Where(shape => bench.Wants(shape.Row));

    private static async Task<List<Figure>> MeasureAsync(
        Bench bench, string part, params (Contender Contender, Variant Variant)[] ours)
    {
        var subjects = Contender.RedisAndValkey().Select(static c => (Contender: c, Variant: Variant.Loaded))
            .Concat(ours)
            .SelectMany(s => bench.Admit([s.Contender]).Select(contender => (contender, s.Variant)))
            .ToList();
        var figures = new List<Figure>();
        foreach (var shape in Wanted(bench, [.. Shape.Small, .. Shape.Large]))
        {
            // All servers run together, so that they share the waits.
            await using var running = new RunningServers();
            var servers = await running.StartAsync(bench.Launcher, subjects.Select(static s => s.contender));
            var baselines = new List<Server>();
            foreach (var (server, (contender, variant)) in servers.Zip(subjects))
                baselines.Add(variant == Variant.Joined ? await JoinEmptyAsync(bench, running, contender) : server);
            await bench.WaitAsync(Quiet);
            var empty = baselines.ConvertAll(
                static s => (Resident: s.LargestResidentBytes(), Own: s.LargestPrivateBytes()));
            var loaded = new List<(Server Server, double Seconds)>();
            foreach (var (server, (_, variant)) in servers.Zip(subjects))
                loaded.Add(await FillAsync(bench, running, server, shape, variant));
            await bench.WaitAsync(Quiet);
            foreach (var ((server, seconds), before) in loaded.Zip(empty))
            {
                if ((await Resp.CallAsync(server.ReplicaPort, "DBSIZE")).Integer != shape.Keys)
                    throw new InvalidOperationException($"{server.Name} does not have all of {shape.Row}.");
                var resident = server.LargestResidentBytes();
                var details = new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
                {
                    ["MB without libraries"] = [(server.LargestPrivateBytes() - before.Own) / 1e6],
                    [Figure.Resident] = [resident / 1e6],
                    ["s to load"] = [seconds],
                };
                var growth = (resident - before.Resident) / 1e6;
                figures.Add(new Figure(part, shape.Row, server.Name, "MB", [growth], details));
            }
        }
        return figures;
    }

    // An empty member of a cluster is larger than a node that is alone.
    private static async Task<Server> JoinEmptyAsync(Bench bench, RunningServers running, Contender contender) =>
        running.Add(await running.Add(await contender.StartAsync(bench.Launcher)).AddReplicaAsync!());

    // Returns the server that is to be measured, and the time of the load.
    private static async Task<(Server Server, double Seconds)> FillAsync(
        Bench bench, RunningServers running, Server server, Shape shape, Variant variant)
    {
        using var pipe = new Pipe(
            bench.Launcher, (variant == Variant.OneByOne ? shape with { MembersAtOnce = 1 } : shape).Commands());
        var seconds = await pipe.SendAsync(server);
        await server.AwaitIdleAsync();
        var measured = variant switch
        {
            Variant.Restarted => await running.RestartAsync(server),
            Variant.Joined => running.Add(await server.AddReplicaAsync!()),
            _ => server,
        };
        return (measured, seconds);
    }

    private static async Task<List<Figure>> LoadAsync(Bench bench)
    {
        await using var running = new RunningServers();
        var servers = await running.StartAsync(bench.Launcher, Collections.Contenders(bench));
        var figures = new List<Figure>();
        foreach (var shape in Wanted(bench, Shape.Small))
        {
            using var pipe = new Pipe(bench.Launcher, shape.Commands());
            async Task<double> RateAsync(Server server)
            {
                var seconds = await pipe.SendAsync(server);
                await Resp.CallAsync(server.Port, "FLUSHALL");
                await server.AwaitIdleAsync();
                return pipe.Commands / seconds;
            }
            // The first load warms up. The part `footprint` has the time of a load into a new server.
            foreach (var server in servers)
                await RateAsync(server);
            var rates = await bench.InTurnsAsync(servers, RateAsync);
            figures.AddRange(
                servers.Zip(rates, (s, own) => new Figure("loading", shape.Row, s.Name, Figure.Rate, own)));
        }
        return figures;
    }
}
