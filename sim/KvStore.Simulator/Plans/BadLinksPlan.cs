using KvStore.Simulator.Runtime;

namespace KvStore.Simulator.Plans;

/// <summary>
/// Adds resets and loss on all links to a calm plan. No link is down for nearly as long as the leader timeout, so the
/// checks of a calm run still apply, except that a command may get an error.
/// </summary>
internal static class BadLinksPlan
{
    /// <summary>The cluster has formed by then.</summary>
    public static readonly TimeSpan From = TimeSpan.FromSeconds(6);

    /// <summary>A short reset and the reconnect after it.</summary>
    private const int LongestResetMs = 400;

    /// <summary>Long enough for a few round trips at the longest delays.</summary>
    private const int ShortestGapMs = 300;

    private static readonly int[] LossPercents = [0, 2, 10];

    public static RunPlan Of(RunPlan plan)
    {
        var random = new Streams(plan.Seed).BadLinks;
        var loss = new Fault(From, FaultKind.Loss, 0, 0, plan.Faulty, LossPercents[random.Next(LossPercents.Length)]);
        var handovers = plan.Schedule.Where(static fault => fault.Kind == FaultKind.MoveLeader);
        return plan with
        {
            HasBadLinks = true,
            Schedule = [.. handovers.Append(loss).Concat(Resets(plan, random)).OrderBy(static fault => fault.At)],
        };
    }

    // One in three hits all links of a machine, as a firewall does that reloads its rules.
    private static IEnumerable<Fault> Resets(RunPlan plan, Random random)
    {
        var longestGapMs = random.Next(ShortestGapMs, 4 * ShortestGapMs);
        for (var at = From; at < plan.Faulty; at += TimeSpan.FromMilliseconds(random.Next(ShortestGapMs, longestGapMs)))
        {
            var kind = random.Next(3) == 0 ? FaultKind.Isolate : FaultKind.Reset;
            var duration = TimeSpan.FromMilliseconds(random.Next(30, LongestResetMs));
            yield return new(at, kind, random.Next(64), random.Next(64), duration, Value: 0);
            at += duration;
        }
    }
}
