using System.Diagnostics;
using System.Globalization;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>
/// Empty jobs, added and run by a script of <c>bench/jobs</c>. Each job adds the next, so their number in flight is
/// constant. A request is a job, and its latency lasts from adding it to its end. A sample is one line each way:
/// <code>
/// input:  JOBS IN_FLIGHT
/// output: ELAPSED_MS LATENCY_MS...
/// </code>
/// </summary>
internal sealed record JobLoad(string Name, string Program, string[] Arguments) : ILoad, IDisposable
{
    public const string BullMQ = "BullMQ jobs";
    public const string Sidekiq = "Sidekiq jobs";
    public const string Limiter = "checks of rate-limiter-flexible";

    // Sidekiq 6's default, and enough jobs to keep so many workers busy.
    private const int Concurrency = 10;
    private const int InFlight = 50;

    private static readonly string Modules = Path.GetFullPath("artifacts/queues");

    // By port, and shared by copies. A script outlives its samples, because Node.js needs a warm-up too.
    private readonly Dictionary<int, Process> _scripts = [];

    public int Requests { get; init; } = 10_000;

    /// <summary>The package that a script for Node.js needs; null for other programs.</summary>
    private string? Package { get; init; }

    private bool IsInstalled =>
        Launcher.IsInstalled(Program) && (Package is null || Directory.Exists($"{Modules}/node_modules/{Package}"));

    /// <summary>Creates the loads with these names. One whose library is missing is left out, and named.</summary>
    public static IEnumerable<JobLoad> Installed(params string[] names)
    {
        JobLoad[] all =
        [
            new(BullMQ, "node", ["bench/jobs/bullmq.mjs"]) { Package = "bullmq" },
            new(Sidekiq, "sidekiq", ["--require", "./bench/jobs/sidekiq.rb", "--concurrency", $"{Concurrency}"]),
            new(Limiter, "node", ["bench/jobs/limiter.mjs"]) { Package = "rate-limiter-flexible" },
        ];
        foreach (var load in all.Where(load => names.Contains(load.Name, StringComparer.Ordinal)))
        {
            if (load.IsInstalled)
                yield return load;
            else
                Console.Error.WriteLine($"{load.Name} are left out: the library is not installed");
        }
    }

    public ILoad WithRequests(int requests) => this with { Requests = requests };

    public async Task<LoadResult> RunAsync(Server server)
    {
        if (!_scripts.TryGetValue(server.Port, out var script))
            _scripts[server.Port] = script = Start(server.Port);
        await script.StandardInput.WriteLineAsync($"{Requests} {InFlight}");
        var line = await script.StandardOutput.ReadLineAsync().WaitAsync(Launcher.Patience)
            ?? throw new InvalidOperationException($"{Name} failed on {server.Name}; see the script's error above.");
        var times = line.Split(' ').Select(static ms => double.Parse(ms, CultureInfo.InvariantCulture)).ToList();
        return LoadResult.Of(times[1..], TimeSpan.FromMilliseconds(times[0]));
    }

    public void Dispose()
    {
        foreach (var script in _scripts.Values)
        {
            script.Kill();
            script.Dispose();
        }
    }

    private Process Start(int port) => Process.Start(new ProcessStartInfo(Program, Arguments)
    {
        UseShellExecute = false,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        Environment =
        {
            ["REDIS_URL"] = $"redis://127.0.0.1:{port}",
            ["CONCURRENCY"] = $"{Concurrency}",
            ["CLIENT_MODULES"] = Modules,
        },
    })!;
}
