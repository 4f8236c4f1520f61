using System.Diagnostics;
using KvStore.Bench.Loads;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Parts;

/// <summary>Sizes samples by time, so that a fast server is measured for as long as a slow one.</summary>
/// <param name="SampleSeconds">The intended length of a sample.</param>
/// <param name="MaxWarmUpSeconds">Ends a warm-up even if the JIT is still busy.</param>
internal sealed record Pacing(double SampleSeconds, double MaxWarmUpSeconds)
{
    // A warm-up is a series of short runs. It ends after two in a row during which the JIT was nearly idle: methods
    // are promoted in waves, with a pause of 100 ms before each.
    private const double StepSeconds = 0.35;
    private const int QuietSteps = 2;
    private static readonly TimeSpan QuietJitTime = TimeSpan.FromMilliseconds(10);

    // redis-benchmark cannot time a run of less than a millisecond.
    private const double MinSampleSeconds = 0.05;

    // Four for each client.
    private const int MinRequests = 200;

    /// <summary>For many rows on the same servers, where each row also warms the next one up.</summary>
    public static Pacing Brief { get; } = new(SampleSeconds: 0.8, MaxWarmUpSeconds: 6);

    /// <summary>Warms the server up, and returns the load with as many requests as it answers in one sample.</summary>
    public async Task<ILoad> WarmUpAsync(Server server, ILoad load, double scale)
    {
        var clock = Stopwatch.StartNew();
        var result = await load.WithRequests(Math.Max(MinRequests, load.Requests / 5)).RehearseAsync(server);
        ILoad Lasting(double seconds) => load.WithRequests(
            Math.Max(MinRequests, (int)(result.PerSecond * Math.Max(MinSampleSeconds, seconds * scale))));
        // Without a JIT, one step is enough to find the rate.
        var quiet = server.IsRedisOrValkey ? QuietSteps - 1 : 0;
        while (quiet < QuietSteps && clock.Elapsed.TotalSeconds < MaxWarmUpSeconds * scale)
        {
            var before = server.JitTime();
            result = await Lasting(StepSeconds).RehearseAsync(server);
            quiet = server.JitTime() - before < QuietJitTime ? quiet + 1 : 0;
        }
        var note = quiet < QuietSteps ? ", cut short" : "";
        await Console.Error.WriteLineAsync(
            $"{server.Name}, {load.Name}: warm-up {clock.Elapsed.TotalSeconds:0.0} s{note}");
        return Lasting(SampleSeconds);
    }
}
