using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Replays the traffic of libraries at one node, so that their CPU time does not hide the server's.</summary>
internal static class Replays
{
    /// <summary>A node that spins between requests would count its client's time as its own.</summary>
    public const string NoSpin = "kv.gateway.spin=off";

    private const string Warm = "replay";
    private const string First = "first-jobs";

    // About half a second of a server's CPU time, which is counted in ticks of 10 ms.
    private const int BullMQJobs = 10_000;
    private const int ShortJobs = 100_000;

    private const int FirstJobs = 2000;

    // Enough for the JIT to optimise even the code that runs once for a pipeline.
    private const int WarmUpReplays = 40;
    private const int WarmReplays = 5;

    private static readonly string[] Settings = [Throughput.NoLog, NoSpin];
    private static readonly string PlainBuild = Path.GetFullPath("src/KvStore.Host/bin/Release/net11.0/KvStore.Host");

    public static IEnumerable<Part> Parts { get; } =
    [
        new(Warm, "The recorded commands of job queues and a rate limiter, at one node without a log", CompareAsync),
        new(First, "The first 2,000 of BullMQ's jobs at a new node, beside later ones", MeasureFirstJobsAsync),
    ];

    private static async Task<List<Figure>> CompareAsync(Bench bench)
    {
        bench = bench with { Pacing = Pacing.Brief with { MaxWarmUpSeconds = 15 } };
        bench.Notes.Add("Compare the CPU time. The rates include the waits of blocking commands that find nothing.");
        var rows = new List<(string Row, Func<string, ILoad> LoadOf)>();
        foreach (var library in JobLoad.Installed(JobLoad.BullMQ, JobLoad.Sidekiq, JobLoad.Limiter))
        {
            if (!bench.Wants(library.Name))
                continue;
            var jobs = bench.Scaled(library.Name == JobLoad.BullMQ ? BullMQJobs : ShortJobs);
            var replay = await ReplayLoad.RecordAsync(bench.Launcher, library, jobs);
            rows.Add((library.Name, _ => replay));
        }
        return await bench.CompareAsync(
            Warm, [.. Contender.RedisAndValkey(), Contender.KvStore("KvStore", 1, Settings)], [.. rows]);
    }

    private static async Task<List<Figure>> MeasureFirstJobsAsync(Bench bench)
    {
        if (JobLoad.Installed(JobLoad.BullMQ).FirstOrDefault() is not { } library)
            return [];
        var replay = await ReplayLoad.RecordAsync(bench.Launcher, library, FirstJobs);
        var contenders = bench.Admit(
        [
            Contender.KvStore("precompiled", 1, Settings),
            Contender.KvStoreAt(PlainBuild, "plain build", 1, Settings),
        ]);
        var samples = await bench.InTurnsAsync(contenders, async contender =>
        {
            await using var server = await contender.StartAsync(bench.Launcher);
            await server.AwaitIdleAsync();
            var first = await MicrosecondsOfJobAsync(server, replay, replays: 1);
            await MicrosecondsOfJobAsync(server, replay, (int)Math.Ceiling(WarmUpReplays * bench.Scale));
            return (First: first, Warm: await MicrosecondsOfJobAsync(server, replay, WarmReplays));
        });
        return
        [
            .. contenders.Zip(samples, static (contender, own) => new Figure(
                First,
                JobLoad.BullMQ,
                contender.Name,
                "CPU µs a job at first",
                own.ConvertAll(static sample => sample.First),
                new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
                {
                    ["when warm"] = own.ConvertAll(static sample => sample.Warm),
                    ["first × warm"] = own.ConvertAll(static sample => sample.First / sample.Warm),
                })),
        ];
    }

    // It includes the compilation that the replays cause on other threads.
    private static async Task<double> MicrosecondsOfJobAsync(Server server, ILoad replay, int replays)
    {
        var before = server.Usage();
        for (var i = 0; i < replays; i++)
            await replay.RehearseAsync(server);
        await server.AwaitIdleAsync();
        return (server.Usage() - before).Cpu.TotalMicroseconds / (replays * replay.Requests);
    }
}
