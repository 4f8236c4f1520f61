using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

internal sealed partial class ColdValues
{
    private const int Clients = 50;
    private const string Uniform = "uniform GET";
    private const string Probe = "p99 of one client of hot keys";
    private const string ReadBytes = "bytes read a request";

    private static readonly int[] Pipelines = [1, 16];

    /// <summary>They take a fifth of the memory.</summary>
    private int HotKeys => Keys / 100;

    /// <summary>So few that one client reads each many times before uniform reads have replaced the memory.</summary>
    private int ProbedKeys => HotKeys / 10;

    private TimeSpan SampleTime => TimeSpan.FromSeconds(Math.Clamp(2 * bench.Scale, 0.5, 2));

    private bool WantsHot => Pipelines.Any(pipeline => bench.Wants(HotRow(pipeline)));

    private bool WantsReads => WantsHot || bench.Wants(Uniform) || bench.Wants(Probe);

    private static string HotRow(int pipeline) => $"GET of hot keys, P={pipeline}";

    private async Task ReadAsync(RunningServers running, Server node, List<Server> peers)
    {
        using var fio = new Fio(bench.Launcher.FolderOf("fio"), (long)Keys * LongValues.ValueBytes, Clients);
        var hasFio = Launcher.IsInstalled(Fio.Program);
        if (!hasFio)
            await Console.Error.WriteLineAsync("The disk's own rate is left out: fio is not installed");
        else if (bench.Wants(Uniform))
            await fio.FillAsync();
        await AwaitNoSnapshotAsync(node);
        Server[] servers = [node, .. peers];
        if (WantsHot)
        {
            var whole = running.Add(
                await Contender.KvStore("KvStore, all in memory", 1, NoHistory).StartAsync(bench.Launcher));
            await LongValues.SetAsync(whole, Enumerable.Range(0, Keys / 20));
            await AwaitNoSnapshotAsync(whole);
            // Both have just started, and need some seconds of load to reach their full rate.
            foreach (var started in (Server[])[whole, node])
                await LongValues.GetAsync(started, HotKeys, 3 * SampleTime, Clients);
            foreach (var pipeline in Pipelines)
                await CompareAsync(HotRow(pipeline), [.. servers.Prepend(whole).Select(s => Of(s, HotKeys, pipeline))]);
            await running.StopAsync(whole);
        }
        var subjects = servers.Select(s => Of(s, Keys, 1)).ToList();
        if (hasFio)
            subjects.Insert(0, ("the disk", async () => new(await fio.ReadAsync(SampleTime), 4096, 0, 0)));
        await CompareAsync(Uniform, subjects);
        if (bench.Wants(Probe))
            await ProbeAsync(servers);

        (string, Func<Task<Sample>>) Of(Server server, int keys, int pipeline) =>
            (server.Name, () => SampleAsync(server, keys, pipeline));
    }

    private async Task CompareAsync(string row, List<(string Name, Func<Task<Sample>> SampleAsync)> subjects)
    {
        if (!bench.Wants(row))
            return;
        // Two samples are discarded. They fill the servers' memory, and let the JIT optimise.
        foreach (var (_, sampleAsync) in subjects.Concat(subjects))
            await sampleAsync();
        var samples = await bench.InTurnsAsync(subjects, static subject => subject.SampleAsync());
        foreach (var ((name, _), own) in subjects.Zip(samples))
        {
            Add(
                row,
                name,
                Figure.Rate,
                [.. own.Select(static s => s.Load.PerSecond)],
                ("p50 ms", [.. own.Select(static s => s.Load.P50)]),
                (Figure.P99, [.. own.Select(static s => s.Load.P99)]),
                (ReadBytes, [.. own.Select(static s => s.ReadBytes)]),
                (Figure.Cpu, [.. own.Select(static s => s.CpuMicroseconds)]),
                (Figure.Resident, [.. own.Select(static s => s.ResidentMb)]));
        }
    }

    private async Task<Sample> SampleAsync(Server server, int keys, int pipeline)
    {
        cache.Flush();
        var (usage, read) = (server.Usage(), server.DiskBytes().Read);
        var load = await LongValues.GetAsync(server, keys, SampleTime, Clients, pipeline);
        var readBytes = (double)(server.DiskBytes().Read - read) / load.Requests;
        if (keys == Keys && readBytes < LongValues.ValueBytes / 2)
            Warn($"**{server.Name} read under half of the values from the device, so a cache hid the disk.**");
        await server.AwaitIdleAsync();
        var cpu = (server.Usage() - usage).Cpu.TotalMicroseconds / load.Requests;
        return new Sample(load, readBytes, cpu, server.ResidentBytes() / 1e6);
    }

    private async Task ProbeAsync(Server[] servers)
    {
        var samples = await bench.InTurnsAsync(servers, async server =>
        {
            await LongValues.GetAsync(server, ProbedKeys, SampleTime / 4, Clients);
            var idle = await LongValues.GetAsync(server, ProbedKeys, SampleTime, clients: 1);
            return (Idle: (Own: idle, Others: default(Sample)), Hot: await BesideAsync(server, ProbedKeys),
                Cold: await BesideAsync(server, Keys));
        });
        foreach (var (server, own) in servers.Zip(samples))
        {
            AddProbe(server, "idle", own.ConvertAll(static s => s.Idle));
            // This shows how much of the delay comes from busy cores rather than from the disk.
            AddProbe(server, "beside GET of hot keys", own.ConvertAll(static s => s.Hot));
            AddProbe(server, "beside uniform GET", own.ConvertAll(static s => s.Cold));
        }

        async Task<(LoadResult, Sample)> BesideAsync(Server server, int keys)
        {
            var others = SampleAsync(server, keys, 1);
            return (await LongValues.GetAsync(server, ProbedKeys, SampleTime, clients: 1), await others);
        }
    }

    private void AddProbe(Server server, string state, List<(LoadResult Own, Sample Others)> samples) => Add(
        $"{Probe}, {server.Name}",
        state,
        "µs",
        [.. samples.Select(static s => s.Own.P99 * 1000)],
        ("p50 µs", [.. samples.Select(static s => s.Own.P50 * 1000)]),
        ("requests", [.. samples.Select(static s => (double)s.Own.Requests)]),
        ("others' requests a second", [.. samples.Select(static s => s.Others.Load.PerSecond)]),
        ($"others' {ReadBytes}", [.. samples.Select(static s => s.Others.ReadBytes)]));

    private void Warn(string warning)
    {
        if (!bench.Notes.Contains(warning, StringComparer.Ordinal))
            bench.Notes.Add(warning);
    }

    // One snapshot may follow another after a moment.
    private static async Task AwaitNoSnapshotAsync(Server node)
    {
        var clock = Stopwatch.StartNew();
        for (var quiet = 0; quiet < 4;)
        {
            if (clock.Elapsed > SnapshotPatience)
                throw new TimeoutException("gave up waiting: the snapshot ends");
            await Task.Delay(TimeSpan.FromMilliseconds(500));
            quiet = await Resp.NumberAsync(node.Port, "aof_rewrite_in_progress") == 0 ? quiet + 1 : 0;
        }
    }

    private readonly record struct Sample(LoadResult Load, double ReadBytes, double CpuMicroseconds, double ResidentMb);
}
