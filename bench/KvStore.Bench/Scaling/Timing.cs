namespace KvStore.Bench.Scaling;

/// <summary>The cost of a case on one server.</summary>
/// <param name="CpuMs">The CPU time of the command thread.</param>
/// <param name="WallMs">The time until the whole reply has arrived.</param>
/// <param name="WaitMs">The longest wait of another client.</param>
/// <param name="Error">The first error that any client got; null for none.</param>
internal sealed record Timing(double CpuMs, double WallMs, double WaitMs, string? Error)
{
    /// <summary>A shorter time counts as this much, because the cost of waking a thread varies by as much.</summary>
    private const double ResolutionMs = 0.1;

    // The cost of a round of consensus varies by about this much, so a shorter command is never listed.
    private const double MinListedMs = 1;

    private const double MaxRatio = 3;

    // Caches alone change the ratio by less from one size to the next.
    private const double MaxRatioGrowth = 2;

    /// <summary>Noise only adds time, so the least of each time counts, but any error does.</summary>
    public static Timing BestOf(IReadOnlyList<Timing> runs) => new(
        runs.Min(static run => run.CpuMs),
        runs.Min(static run => run.WallMs),
        runs.Min(static run => run.WaitMs),
        runs.Select(static run => run.Error).FirstOrDefault(static error => error is not null));

    /// <summary>Takes off the CPU time of a trivial command: a round trip, and any round of consensus.</summary>
    public Timing Above(Timing trivial) => this with { CpuMs = Math.Max(ResolutionMs, CpuMs - trivial.CpuMs) };

    /// <summary>Says why it is listed; null if it is within the bounds.</summary>
    /// <param name="redis">The same case in Redis. If that has failed, only growth is judged.</param>
    /// <param name="smaller">Both at the previous size; null for none.</param>
    public string? Fault(Timing redis, (Timing Ours, Timing Redis)? smaller)
    {
        if (Error is not null || CpuMs < MinListedMs)
            return Error;
        if (redis.Error is not null)
            return CpuMs > MaxRatio * smaller?.Ours.CpuMs ? "grows, and Redis lacks it" : null;
        var ratio = CpuMs / redis.CpuMs;
        var grows = smaller is var (ours, theirs) && ours.CpuMs >= MinListedMs
            && ratio > Math.Max(1, MaxRatioGrowth * ours.CpuMs / theirs.CpuMs);
        return ratio > MaxRatio ? "slow" : grows ? "grows faster" : null;
    }
}
