using System.Diagnostics;
using System.Globalization;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Loads;

/// <summary>
/// Measures replication lag during another load. The result has that load's rate, but its percentiles are of the time
/// from a write's reply until a replica returns the value.
/// </summary>
internal sealed record LagLoad(ILoad Background) : ILoad
{
    // A replica that is this far behind has lost the write.
    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(30);

    /// <summary>The time between two looks at a replica, whose lag is long enough for that.</summary>
    public TimeSpan Pause { get; init; }

    public string Name => Background.Name;

    public int Requests => Background.Requests;

    public ILoad WithRequests(int requests) => this with { Background = Background.WithRequests(requests) };

    public async Task<LoadResult> RunAsync(Server server)
    {
        await using var writer = new KvClient($"127.0.0.1:{server.Port}");
        await using var reader = new KvClient($"127.0.0.1:{server.ReplicaPort}");
        // Connecting is not lag.
        await ProbeAsync(writer, reader);
        var running = Background.RunAsync(server);
        var lags = new List<double>();
        do
            lags.Add(await ProbeAsync(writer, reader));
        while (!running.IsCompleted);
        var load = await running;
        return LoadResult.Of(lags, TimeSpan.Zero) with { Requests = load.Requests, PerSecond = load.PerSecond };
    }

    private async Task<double> ProbeAsync(KvClient writer, KvClient reader)
    {
        var value = Stopwatch.GetTimestamp().ToString(CultureInfo.InvariantCulture);
        await writer.SetAsync("lag", value);
        var clock = Stopwatch.StartNew();
        while ((await reader.GetAsync("lag")).ToString() != value)
        {
            if (clock.Elapsed > MaxLag)
                throw new TimeoutException($"A write did not reach the replica in {MaxLag.TotalSeconds} s.");
            await Task.Delay(Pause);
        }
        return clock.Elapsed.TotalMilliseconds;
    }
}
