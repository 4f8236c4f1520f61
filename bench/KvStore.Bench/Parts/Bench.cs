using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>What all parts share.</summary>
/// <param name="Launcher">Starts servers.</param>
/// <param name="Noise">Is asked before each measurement.</param>
/// <param name="Rounds">How often each is measured, in turns with the others.</param>
/// <param name="Scale">Of the requests and keys: 1 for a run whose figures count.</param>
internal sealed record Bench(Launcher Launcher, Noise Noise, int Rounds, double Scale)
{
    /// <summary>The program of another build, which is measured in turns with this one; null for none.</summary>
    public string? Base { get; init; }

    public int Scaled(int count) => Math.Max(1000, (int)(count * Scale));

    /// <summary>
    /// Gives the same loads to all servers in turns, so that they meet the same noise. A server that is not installed
    /// is left out, and named.
    /// </summary>
    public async Task<List<Figure>> CompareAsync(
        string part, IEnumerable<Contender> contenders, params RedisLoad[] loads) =>
        await CompareAsync(
            part,
            contenders,
            [.. loads.Select(l => (l.Name, (Func<string, ILoad>)(_ => l with { Requests = Scaled(l.Requests) })))]);

    /// <summary>As above, with a load for each server by its name.</summary>
    public async Task<List<Figure>> CompareAsync(
        string part, IEnumerable<Contender> contenders, params (string Row, Func<string, ILoad> LoadOf)[] rows)
    {
        var servers = new List<Server>();
        try
        {
            foreach (var contender in Installed(WithBase(contenders)))
                servers.Add(await contender.StartAsync(Launcher));
            return await CompareRunningAsync(part, servers, rows);
        }
        finally
        {
            foreach (var server in servers)
                await server.DisposeAsync();
        }
    }

    /// <summary>As above, with servers that are already running.</summary>
    public async Task<List<Figure>> CompareRunningAsync(
        string part, IReadOnlyList<Server> servers, params (string Row, Func<string, ILoad> LoadOf)[] rows)
    {
        var figures = new List<Figure>();
        foreach (var (row, loadOf) in rows)
        {
            var samples = servers.ToDictionary(static s => s, static _ => new List<Sample>());
            // The first round warms up.
            for (var round = 0; round <= Rounds; round++)
            {
                foreach (var server in servers)
                {
                    Noise.Sample();
                    var sample = await MeasureAsync(server, loadOf(server.Name));
                    if (round > 0)
                        samples[server].Add(sample);
                }
            }
            figures.AddRange(servers.Select(s => FigureOf(part, row, s.Name, samples[s])));
        }
        return figures;
    }

    /// <summary>Each KvStore behind its like of the <see cref="Base"/>.</summary>
    public IEnumerable<Contender> WithBase(IEnumerable<Contender> contenders) => contenders.SelectMany(
        c => Base is not null && c.OnBuild is not null ? [c.OnBuild(Base), c] : (Contender[])[c]);

    /// <summary>Those whose programs are there.</summary>
    public static IEnumerable<Contender> Installed(IEnumerable<Contender> contenders)
    {
        foreach (var contender in contenders)
        {
            if (Launcher.IsInstalled(contender.Program))
                yield return contender;
            else
                Console.Error.WriteLine($"{contender.Name} is left out: {contender.Program} is not installed");
        }
    }

    private static async Task<Sample> MeasureAsync(Server server, ILoad load)
    {
        var before = server.Usage();
        var result = await load.RunAsync(server);
        return new Sample(result, server.Usage() - before);
    }

    private static Figure FigureOf(string part, string row, string server, List<Sample> samples) =>
        new(
            part,
            row,
            server,
            "requests a second",
            Values(samples, static s => s.Load.PerSecond),
            new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
        {
            ["p50 ms"] = Values(samples, static s => s.Load.P50),
            ["p99 ms"] = Values(samples, static s => s.Load.P99),
            ["p99.9 ms"] = Values(samples, static s => s.Load.P999),
            ["CPU µs a request"] = Values(samples, static s => s.Usage.Cpu.TotalMicroseconds / s.Load.Requests),
            ["switches a request"] = Values(samples, static s => (double)s.Usage.Switches / s.Load.Requests),
        });

    private static double[] Values(List<Sample> samples, Func<Sample, double> value) => [.. samples.Select(value)];

    private readonly record struct Sample(LoadResult Load, Usage Usage);
}
