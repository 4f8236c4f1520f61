using System.Diagnostics;
using System.Globalization;

namespace KvStore.Bench.Servers;

/// <summary>A server that was started to be measured, with its replicas where it has some.</summary>
/// <param name="Name">What the results call it.</param>
/// <param name="Port">Where its clients connect, on loopback.</param>
/// <param name="Processes">The process that takes the load first.</param>
internal sealed record Server(string Name, int Port, IReadOnlyList<Process> Processes) : IAsyncDisposable
{
    // CPU time advances in ticks of 10 ms, and an idle server may use one in an interval.
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IdleCpu = TimeSpan.FromMilliseconds(15);

    // A server that is never idle is still measured.
    private const int MaxIdleIntervals = 20;

    /// <summary>Where clients reach the last of its replicas; its own port where it has none.</summary>
    public int ReplicaPort { get; init; } = Port;

    /// <summary>Where its clients speak TLS; null where they do not.</summary>
    public int? TlsPort { get; init; }

    /// <summary>The other nodes, to be ended after it.</summary>
    public IReadOnlyList<Server> Replicas { get; init; } = [];

    /// <summary>Starts one more, and returns when it has everything; null where that is not measured.</summary>
    public Func<Task<Server>>? AddReplicaAsync { get; init; }

    /// <summary>Starts it again from its folder, after it was disposed; null where that is not measured.</summary>
    public Func<Task<Server>>? RestartAsync { get; init; }

    public bool IsRedisOrValkey => Peer.RedisAndValkey.Any(peer => peer.Runs(Name));

    private IEnumerable<Process> All => Processes.Concat(Replicas.SelectMany(static r => r.All));

    /// <summary>What all its processes have used since they were started.</summary>
    public Usage Usage() => All.Aggregate(default(Usage), static (sum, process) => sum + Of(process));

    /// <summary>CPU time of the threads on which .NET optimizes hot methods. They end when long idle.</summary>
    public TimeSpan JitTime() => TimeSpan.FromMicroseconds(
        All.SelectMany(static p => Directory.EnumerateDirectories($"/proc/{p.Id}/task")).Sum(JitNanoseconds) / 1000);

    /// <summary>Waits for work that it has deferred, such as replication, for at most a second.</summary>
    public async Task AwaitIdleAsync()
    {
        for (var i = 0; i < MaxIdleIntervals; i++)
        {
            var before = Usage();
            await Task.Delay(IdleInterval);
            if ((Usage() - before).Cpu < IdleCpu && !(IsRedisOrValkey && All.Any(HasChild)))
                return;
        }
    }

    /// <summary>Resident memory of the first process, in bytes.</summary>
    public long ResidentBytes() => Field(Processes[0], "status", "VmRSS:") * 1024;

    /// <summary>Resident memory of the largest of its processes and its replicas', in bytes.</summary>
    public long LargestResidentBytes() => All.Max(static process => Field(process, "status", "VmRSS:")) * 1024;

    /// <summary>The same without the pages of programs and libraries, which processes share.</summary>
    public long LargestPrivateBytes() =>
        All.Max(static process => Field(process, "status", "VmRSS:") - Field(process, "status", "RssFile:")) * 1024;

    /// <summary>The most resident memory that a process has had, in bytes; 0 if it has ended.</summary>
    public static long PeakResidentBytes(Process process) => Field(process, "status", "VmHWM:") * 1024;

    /// <summary>Lowers the peak of the first process to its present resident memory.</summary>
    public void ResetPeak() => File.WriteAllText($"/proc/{Processes[0].Id}/clear_refs", "5");

    /// <summary>What the first process has read from the device, and has caused to be written to it.</summary>
    public (long Read, long Written) DiskBytes() =>
        (Field(Processes[0], "io", "read_bytes:"), Field(Processes[0], "io", "write_bytes:"));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var process in All)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }
    }

    // Redis rewrites its log in a child process.
    private static bool HasChild(Process process)
    {
        var path = $"/proc/{process.Id}/task/{process.Id}/children";
        return File.Exists(path) && File.ReadAllText(path).Length > 0;
    }

    private static Usage Of(Process process)
    {
        process.Refresh();
        var switches = 0L;
        foreach (var thread in Directory.EnumerateDirectories($"/proc/{process.Id}/task"))
        {
            var name = $"task/{Path.GetFileName(thread)}/status";
            switches += Field(process, name, "voluntary_ctxt_switches:")
                + Field(process, name, "nonvoluntary_ctxt_switches:");
        }
        return new Usage(process.TotalProcessorTime, switches);
    }

    private static long JitNanoseconds(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/comm").StartsWith(".NET Tiered", StringComparison.Ordinal)
                ? long.Parse(File.ReadAllText($"{thread}/schedstat").Split(' ')[0], CultureInfo.InvariantCulture)
                : 0;
        }
        catch (IOException)
        {
            // The thread has just ended.
            return 0;
        }
    }

    private static long Field(Process process, string file, string name)
    {
        try
        {
            var line = File.ReadLines($"/proc/{process.Id}/{file}")
                .FirstOrDefault(l => l.StartsWith(name, StringComparison.Ordinal));
            return line is null
                ? 0
                : long.Parse(
                    line[name.Length..].Replace("kB", "", StringComparison.Ordinal), CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            // The thread has ended meanwhile.
            return 0;
        }
    }
}

/// <summary>What processes have used.</summary>
/// <param name="Cpu">Time on all processors.</param>
/// <param name="Switches">How often a thread gave its processor up, or was taken off it.</param>
internal readonly record struct Usage(TimeSpan Cpu, long Switches)
{
    public static Usage operator +(Usage a, Usage b) => new(a.Cpu + b.Cpu, a.Switches + b.Switches);

    public static Usage operator -(Usage a, Usage b) => new(a.Cpu - b.Cpu, a.Switches - b.Switches);
}
