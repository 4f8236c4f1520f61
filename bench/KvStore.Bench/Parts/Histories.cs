using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>The cost of keeping and archiving the log, and of restoring a moment from it.</summary>
internal static class Histories
{
    /// <summary>A sample spans one round of the archive.</summary>
    private static readonly Pacing Pacing = new(SampleSeconds: 4, MaxWarmUpSeconds: 6);

    public static Part[] Parts { get; } =
    [
        new("history", "One node without history, with it, and with an archive in a folder", CompareAsync),
        new("undo", "Undoing FLUSHALL on one node with kv restore --until", UndoAsync),
    ];

    private static Task<List<Figure>> CompareAsync(Bench bench)
    {
        RedisLoad[] loads =
            [new("set") { Requests = 150_000 }, new("set") { Pipeline = 16 }, new("set") { Pipeline = 64 }];
        return (bench with { Pacing = Pacing, Base = null }).CompareAsync(
            "history",
            [
                Contender.KvStore("no history", 1, "kv.history.retention=0s"),
                Contender.KvStore("history"),
                Contender.KvStore("archive", 1, $"kv.archive.folder=\"{bench.Launcher.FolderOf("archive")}\""),
            ],
            [.. loads.Select(static load => (load.Name, (Func<string, ILoad>)(_ => new SteadyLoad(load))))]);
    }

    private static async Task<List<Figure>> UndoAsync(Bench bench)
    {
        int[] sizes = [bench.Scaled(1_000_000), bench.Scaled(10_000_000)];
        var samples = await bench.InTurnsAsync(sizes, keys => UndoFlushAsync(bench, keys));
        return
        [
            .. sizes.Zip(samples, static (keys, own) => new Figure(
                "undo", "strings of 64 bytes", $"{keys:N0} keys", "seconds", own.ConvertAll(static s => s.Kv.Seconds),
                new Dictionary<string, IReadOnlyList<double>>(StringComparer.Ordinal)
                {
                    ["kv's peak MB"] = own.ConvertAll(static s => s.Kv.PeakMb),
                    ["node's peak MB before"] = own.ConvertAll(static s => s.BeforeMb),
                    ["node's peak MB after"] = own.ConvertAll(static s => s.AfterMb),
                })),
        ];
    }

    private static async Task<Sample> UndoFlushAsync(Bench bench, int keys)
    {
        await using var server = await Contender.KvStore("KvStore").StartAsync(bench.Launcher);
        await Filler.FillAsync(server.Port, keys);
        await server.AwaitIdleAsync();
        var (moment, beforeMb) = (DateTime.UtcNow, PeakMb());
        await server.AwaitIdleAsync();
        await Resp.CallAsync(server.Port, "FLUSHALL");
        var run = await ToolRun.MeasureAsync(
            ToolRun.Kv, "restore", "--at", $"{server.Port}", "--until", $"{moment:yyyy-MM-ddTHH:mm:ss.fff}Z");
        return (await Resp.CallAsync(server.Port, "DBSIZE")).Integer == keys
            ? new Sample(run, beforeMb, PeakMb())
            : throw new InvalidOperationException("The restore has lost keys.");

        double PeakMb() => Server.PeakResidentBytes(server.Processes[0]) / 1e6;
    }

    private sealed record Sample(ToolRun Kv, double BeforeMb, double AfterMb);

    /// <summary>Runs twice and is measured once, so that each sample pays for its own server's uploads.</summary>
    private sealed record SteadyLoad(ILoad Load) : ILoad
    {
        public string Name => Load.Name;

        public int Requests => Load.Requests;

        public ILoad WithRequests(int requests) => new SteadyLoad(Load.WithRequests(requests));

        public Task PrepareAsync(Server server) => Load.RunAsync(server);

        public Task<LoadResult> RunAsync(Server server) => Load.RunAsync(server);
    }
}
