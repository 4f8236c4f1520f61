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

    /// <summary>Narrows a part to these workloads' rows and KvStore contenders; null for all.</summary>
    public IReadOnlyList<Workload>? Only { get; init; }

    /// <summary>Narrows a part to the rows that contain this text.</summary>
    public string RowText { get; init; } = "";

    /// <summary>Narrows <see cref="Cliffs"/> to these commands, or to "reads" or "writes"; empty for all.</summary>
    public IReadOnlyList<string> Commands { get; init; } = [];

    /// <summary>The members of a key in <see cref="Cliffs"/>.</summary>
    public IReadOnlyList<int> Sizes { get; init; } = [];

    /// <summary>The consistency levels of <see cref="Cliffs"/>.</summary>
    public IReadOnlyList<string> Levels { get; init; } = [];

    /// <summary>Sizes samples by time; null for each load's own number of requests.</summary>
    public Pacing? Pacing { get; init; }

    /// <summary>Paragraphs on the part's method, which are printed before its tables.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Doubles the time of samples, if they are sized by time.</summary>
    public Bench WithLongSamples() =>
        Pacing is null ? this : this with { Pacing = Pacing with { SampleSeconds = 2 * Pacing.SampleSeconds } };

    public int Scaled(int count) => Math.Max(1000, (int)(count * Scale));

    /// <summary>Lets time pass; less of it in a run that is scaled down.</summary>
    public Task WaitAsync(TimeSpan time) => Task.Delay(time * Math.Min(1, Scale));

    public bool Wants(string row) =>
        row.Contains(RowText, StringComparison.Ordinal) && (Only?.Any(w => w.CoversRow(row)) ?? true);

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
        await using var running = new RunningServers();
        return await CompareRunningAsync(part, await running.StartAsync(Launcher, Admit(contenders)), rows);
    }

    /// <summary>As above, with servers that are already running.</summary>
    public async Task<List<Figure>> CompareRunningAsync(
        string part, IReadOnlyList<Server> servers, params (string Row, Func<string, ILoad> LoadOf)[] rows)
    {
        var figures = new List<Figure>();
        foreach (var (row, loadOf) in rows.Where(r => Wants(r.Row)))
        {
            var warm = new List<(Server Server, ILoad Load)>();
            foreach (var server in servers)
                warm.Add((server, await WarmUpAsync(server, loadOf(server.Name))));
            var samples = await InTurnsAsync(warm, static turn => MeasureAsync(turn.Server, turn.Load));
            figures.AddRange(servers.Zip(samples, (server, own) => FigureOf(part, row, server.Name, own)));
        }
        return figures;
    }

    /// <summary>Measures each subject once a round, and returns each one's samples.</summary>
    public async Task<List<TSample>[]> InTurnsAsync<TSubject, TSample>(
        IReadOnlyList<TSubject> subjects, Func<TSubject, Task<TSample>> measureAsync)
    {
        var samples = subjects.Select(static _ => new List<TSample>()).ToArray();
        for (var round = 0; round < Rounds; round++)
        {
            foreach (var (subject, own) in subjects.Zip(samples))
            {
                Noise.Sample();
                own.Add(await measureAsync(subject));
            }
        }
        return samples;
    }

    /// <summary>Returns the wanted, installed contenders, each KvStore after its <see cref="Base"/>.</summary>
    public List<Contender> Admit(IEnumerable<Contender> contenders)
    {
        var admitted = new List<Contender>();
        foreach (var contender in contenders.Where(IsWanted))
        {
            if (Base is not null && contender.OnBuild is not null)
                admitted.Add(contender.OnBuild(Base));
            if (Launcher.IsInstalled(contender.Program))
                admitted.Add(contender);
            else
                Console.Error.WriteLine($"{contender.Name} is left out: {contender.Program} is not installed");
        }
        return admitted;
    }

    private bool IsWanted(Contender contender) =>
        Only is null || Only.Any(w => w.Ours == contender.Name
            || (w.Against?.Contains(contender.Name, StringComparer.Ordinal)
                ?? Peer.All.Any(peer => peer.Runs(contender.Name))));

    private async Task<ILoad> WarmUpAsync(Server server, ILoad load)
    {
        if (Pacing is null)
            await load.RehearseAsync(server);
        else
            load = await Pacing.WarmUpAsync(server, load, Scale);
        await server.AwaitIdleAsync();
        return load;
    }

    private static async Task<Sample> MeasureAsync(Server server, ILoad load)
    {
        await load.PrepareAsync(server);
        var before = server.Usage();
        var result = await load.RunAsync(server);
        var residentBytes = server.ResidentBytes();
        // Deferred work counts as this server's CPU time, and must not slow the next one down.
        await server.AwaitIdleAsync();
        return new Sample(result, server.Usage() - before, residentBytes);
    }

    private static Figure FigureOf(string part, string row, string server, List<Sample> samples) =>
        new(
            part,
            row,
            server,
            Figure.Rate,
            Values(samples, static s => s.Load.PerSecond),
            new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
        {
            ["p50 ms"] = Values(samples, static s => s.Load.P50),
            [Figure.P99] = Values(samples, static s => s.Load.P99),
            ["p99.9 ms"] = Values(samples, static s => s.Load.P999),
            [Figure.Cpu] = Values(samples, static s => s.Usage.Cpu.TotalMicroseconds / s.Load.Requests),
            ["switches a request"] = Values(samples, static s => (double)s.Usage.Switches / s.Load.Requests),
            [Figure.Resident] = Values(samples, static s => s.ResidentBytes / 1e6),
        });

    private static double[] Values(List<Sample> samples, Func<Sample, double> value) => [.. samples.Select(value)];

    private readonly record struct Sample(LoadResult Load, Usage Usage, long ResidentBytes);
}
