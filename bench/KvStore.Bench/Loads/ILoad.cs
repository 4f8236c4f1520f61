using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>Requests that are sent to a server as fast as it answers.</summary>
internal interface ILoad
{
    /// <summary>What the results call it.</summary>
    string Name { get; }

    int Requests { get; }

    ILoad WithRequests(int requests);

    /// <summary>Sets up the data for one run. This is not measured.</summary>
    Task PrepareAsync(Server server) => Task.CompletedTask;

    Task<LoadResult> RunAsync(Server server);

    /// <summary>Prepares and runs, for a warm-up.</summary>
    async Task<LoadResult> RehearseAsync(Server server)
    {
        await PrepareAsync(server);
        return await RunAsync(server);
    }
}

/// <summary>What a load has met.</summary>
/// <param name="Requests">How many were answered.</param>
/// <param name="PerSecond">How many of them in a second.</param>
/// <param name="P50">Half of them had their reply within so many milliseconds.</param>
/// <param name="P99">99 % of them.</param>
/// <param name="P999">99.9 % of them.</param>
internal readonly record struct LoadResult(long Requests, double PerSecond, double P50, double P99, double P999)
{
    /// <summary>From how long each request took, in milliseconds.</summary>
    public static LoadResult Of(List<double> latencies, TimeSpan elapsed)
    {
        latencies.Sort();
        double At(double part) => latencies[Math.Min(latencies.Count - 1, (int)(latencies.Count * part))];
        return new(latencies.Count, latencies.Count / elapsed.TotalSeconds, At(0.5), At(0.99), At(0.999));
    }
}
