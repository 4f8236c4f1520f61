using System.Diagnostics;
using System.Numerics;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>
/// More data than memory, beside Garnet's storage tier. One node is loaded, restarted, read, overwritten and joined,
/// in that order. Only the reads have rounds.
/// </summary>
internal sealed partial class ColdValues(Bench bench, CacheDropper cache)
{
    private const string Name = "cold";
    private const string Overwrites = "steady overwrites";
    private const string NoHistory = "kv.history.retention=0";

    /// <summary>Overwriting the data this often takes several snapshot cycles.</summary>
    private const int MaxOverwritePasses = 10;

    private static readonly TimeSpan SnapshotPatience = TimeSpan.FromMinutes(15);

    private readonly List<Figure> _figures = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public static Part Part { get; } =
        new(Name, "4 GB of 4 KiB values with 192 MiB of memory for them, beside Garnet's storage tier", RunAsync);

    private int Keys => bench.Scaled(1_000_000);

    private long MemoryBytes => (192L << 20) * Keys / 1_000_000;

    private string[] Settings => [$"kv.limits.values-in-memory={MemoryBytes}", NoHistory];

    private string[] GarnetArguments =>
    [
        "--storage-tier", "--recover", "--memory", $"{MemoryBytes / 3}", "--page", $"{GarnetPageBytes}",
        // Without a read cache, a hot key would stay on the disk.
        "--readcache", "--readcache-memory", $"{MemoryBytes * 2 / 3}", "--readcache-page", $"{GarnetPageBytes}",
        "--index", $"{BitOperations.RoundUpToPowerOf2((uint)Keys * 16)}",
        // One read for a record instead of two, and a thread for each client that waits for one.
        "--initial-io-record-size", "4608", "--minthreads", "128",
    ];

    private long GarnetPageBytes => Math.Max(16 << 10, 1L << BitOperations.Log2((ulong)MemoryBytes / 48));

    private string Method => $"""
        * {Keys:N0} incompressible values of 4 KiB. Every byte of every reply is checked.
        * KvStore has its default log, and `{string.Join("`, `", Settings)}` (no history).
        * Garnet has the same memory for its log and read cache, and no append-only file:
          `--device-type RandomAccess {string.Join(' ', GarnetArguments)}`.
        * There is no memory cgroup. Throughout, `posix_fadvise` drops all servers' files from the page cache every
          {CacheDropper.IntervalMs} ms, and they are synced and dropped before each start and each sample of reads.
          Bytes read and written are `read_bytes` and `write_bytes` of `/proc/PID/io`. A cache below the kernel remains.
        * A load is one pipelined connection, and ends with its last reply. Garnet then takes a checkpoint. A restart
          follows a kill. Both sizes have the same settings. Times, peaks (`VmHWM`) and overwrites are measured once.
        * Reads have {Clients} clients, and no snapshot runs. {HotKeys:N0} keys are hot, and the single client reads
          {ProbedKeys:N0} of them. The node with all in memory has the setting off, and a twentieth of the keys.
          The disk's rate is that of `fio` with `O_DIRECT`, 4 KiB and a depth of {Clients}, on a file of the same size.
        * Overwrites are uniform, and are counted from the beginning of one snapshot to the beginning of the next.
        """;

    private static async Task<List<Figure>> RunAsync(Bench bench)
    {
        using var cache = new CacheDropper(bench.Launcher.FolderOf(""));
        return await new ColdValues(bench, cache).MeasureAsync();
    }

    private async Task<List<Figure>> MeasureAsync()
    {
        var (wantsTimes, wantsJoin) = (WantsStep("load") || WantsStep("restart"), WantsStep("join"));
        if (!wantsTimes && !wantsJoin && !WantsReads && !bench.Wants(Overwrites))
            return [];
        bench.Notes.Add(Method);
        var ours = Contender.KvStore("KvStore", 1, Settings);
        var garnets = wantsTimes || WantsReads ? bench.Admit([Contender.Garnet(GarnetArguments)]) : [];
        if (bench.Wants("time to load") || bench.Wants("time to restart"))
        {
            foreach (var contender in garnets.Prepend(ours))
            {
                await using var small = new RunningServers();
                await LoadAsync(small, contender, Keys / 10);
            }
        }
        await using var running = new RunningServers();
        Server node;
        await using (var others = new RunningServers())
        {
            // Garnet is first, because it does nothing after its load, whereas KvStore may continue a snapshot.
            var peers = new List<Server>();
            foreach (var garnet in garnets)
                peers.Add(await LoadAsync(others, garnet, Keys));
            node = await LoadAsync(running, ours, Keys);
            if (WantsReads)
                await ReadAsync(others, node, peers);
        }
        if (bench.Wants(Overwrites))
            await OverwriteAsync(node);
        if (wantsJoin)
            await JoinAsync(running, node);
        return _figures;
    }

    private bool WantsStep(string step) => bench.Wants($"time to {step}") || bench.Wants($"peak memory, {step}");

    /// <summary>Starts and fills a server, and restarts it if that is wanted.</summary>
    private async Task<Server> LoadAsync(RunningServers running, Contender contender, int keys)
    {
        cache.Flush();
        var server = running.Add(await contender.StartAsync(bench.Launcher));
        var clock = Stopwatch.StartNew();
        await LongValues.SetAsync(server, Enumerable.Range(0, keys));
        AddStep("load", server, keys, clock.Elapsed);
        if (!WantsStep("restart"))
            return server;
        if (Peer.Garnet.Runs(server.Name))
            await Lifecycle.SaveAsync(server);
        await running.StopAsync(server);
        cache.Flush();
        clock.Restart();
        server = running.Add(await server.RestartAsync!());
        AddStep("restart", server, keys, clock.Elapsed);
        await CheckAsync(server, keys);
        return server;
    }

    private async Task OverwriteAsync(Server node)
    {
        node.ResetPeak();
        var (marks, clock) = (new List<(long Sets, long WrittenBytes, double Seconds)>(), Stopwatch.StartNew());
        var (begun, sets) = (await SnapshotsBegunAsync(node), 0L);
        // Small data takes longer, because a snapshot also waits for 64 MB of log.
        var maxSets = MaxOverwritePasses * Math.Max(Keys, 20_000L);
        while (marks.Count < 2)
        {
            if (sets > maxSets)
                throw new InvalidOperationException($"{sets:N0} overwrites did not span a snapshot cycle.");
            sets += await LongValues.SetAsync(
                node, Enumerable.Range(0, Keys / 200).Select(_ => Random.Shared.Next(Keys)));
            var now = await SnapshotsBegunAsync(node);
            if (now > begun)
                marks.Add((sets, node.DiskBytes().Written, clock.Elapsed.TotalSeconds));
            begun = now;
        }
        var setBytes = (double)(marks[1].Sets - marks[0].Sets) * LongValues.ValueBytes;
        Add(
            Overwrites,
            node.Name,
            "bytes written for each byte set",
            [(marks[1].WrittenBytes - marks[0].WrittenBytes) / setBytes],
            ("MB set", [setBytes / 1e6]),
            ("MB set a second", [setBytes / 1e6 / (marks[1].Seconds - marks[0].Seconds)]),
            ("peak resident MB", [PeakMb(node)]));
        await CheckAsync(node, Keys);
    }

    private async Task JoinAsync(RunningServers running, Server donor)
    {
        cache.Flush();
        donor.ResetPeak();
        var clock = Stopwatch.StartNew();
        var joiner = running.Add(await donor.AddReplicaAsync!()) with { Name = "KvStore, joiner" };
        AddStep("join", joiner, Keys, clock.Elapsed);
        Add("peak memory, join", "KvStore, donor", Figure.Resident, [PeakMb(donor)]);
        await CheckAsync(joiner, Keys);
    }

    private static async Task<long> SnapshotsBegunAsync(Server node)
    {
        // One reply, because a snapshot may end between two.
        var info = await Resp.InfoAsync(node.Port, "persistence");
        return Resp.NumberOf(info, "aof_rewrites") + Resp.NumberOf(info, "aof_rewrite_in_progress");
    }

    private static async Task CheckAsync(Server server, int keys)
    {
        await LongValues.GetAsync(server, keys, TimeSpan.FromMilliseconds(200), Clients);
        // Garnet would read its whole log to count.
        if (!Peer.Garnet.Runs(server.Name) && (await Resp.CallAsync(server.Port, "DBSIZE")).Integer != keys)
            throw new InvalidOperationException($"{server.Name} does not have {keys:N0} keys.");
    }

    private static double PeakMb(Server server) => Server.PeakResidentBytes(server.Processes[0]) / 1e6;

    private void AddStep(string step, Server server, int keys, TimeSpan time)
    {
        var (read, written) = server.DiskBytes();
        if (bench.Wants($"time to {step}"))
        {
            Add(
                $"time to {step}, {server.Name}",
                $"{(double)keys * LongValues.ValueBytes / 1e6:N0} MB",
                "s",
                [time.TotalSeconds],
                ("MB read", [read / 1e6]),
                ("MB written", [written / 1e6]));
        }
        if (keys == Keys)
            Add($"peak memory, {step}", server.Name, Figure.Resident, [PeakMb(server)]);
    }

    private void Add(
        string row, string server, string unit, double[] values, params (string Head, double[] Values)[] details)
    {
        if (!bench.Wants(row))
            return;
        var columns = details.ToDictionary(
            static d => d.Head, static d => (IReadOnlyList<double>)d.Values, StringComparer.Ordinal);
        _figures.Add(new Figure(Name, row, server, unit, values, columns));
        // A run is long, and a failure of a later step would lose the tables.
        var more = details.Select(static d => $"; {Report.Short(Figure.MedianOf(d.Values))} {d.Head}");
        Console.Error.WriteLine(
            $"{_clock.Elapsed.TotalSeconds,4:0} s: {row}, {server}: {Report.Short(Figure.MedianOf(values))} {unit}"
            + string.Concat(more));
    }
}
