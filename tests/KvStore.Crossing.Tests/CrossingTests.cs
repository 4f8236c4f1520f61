using System.Globalization;
using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Plans;
using KvStore.Crossing.Tests.Sites;
using Xunit.Abstractions;

namespace KvStore.Crossing.Tests;

/// <summary>
/// Crosses settings, types, requests, procedures and faults under hard limits of memory and disk, as Pebble's
/// metamorphic tests do: any mix must give Redis's answers. See docs/internals/testing.md.
/// </summary>
public sealed class CrossingTests(ITestOutputHelper output)
{
    /// <summary>
    /// <c>KV_CROSSING_SEEDS</c> is their number from <c>KV_SEED</c> on, or a list with commas. The default ones rename
    /// a huge key, replay patched documents, return with much data, and fill a disk in several ways. They must find
    /// this test's mutants.
    /// </summary>
    public static TheoryData<int> Seeds => Environment.GetEnvironmentVariable("KV_CROSSING_SEEDS") switch
    {
        null or "" => [6, 26, 50, 436, 1110, 1124, 3041, 3130, 8031, 8082],
        var list when list.Contains(',') => [.. list.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(Number)],
        var count => [.. Enumerable.Range(TestSeed.Value, Number(count))],
    };

    [ProgramsTheory(RedisProcess.Program, RedisProcess.Program8)]
    [MemberData(nameof(Seeds))]
    [Trait("Category", "Gate")]
    public Task Simulated_nodes_keep_every_promise(int seed) => RunAsync(PlanGenerator.Draw(seed, Scale.Simulated));

    [RealSiteTheory]
    [MemberData(nameof(Seeds))]
    [Trait("Category", "Slow")]
    public Task Real_nodes_keep_every_promise(int seed) => RunAsync(PlanGenerator.Draw(seed, Scale.Real));

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    // A run blocks its thread, which must not be one of xunit's.
    private Task RunAsync(Plan plan) => Task.Factory.StartNew(
        () => Judge(plan), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Judge(Plan plan)
    {
        if (Run(plan) is not { } violation)
            return;
        if (Environment.GetEnvironmentVariable("KV_SHRINK") == "1")
            (plan, violation) = Shrinker.Shrink(plan, violation, Run);
        Assert.Fail($"{violation}\n{plan}");
    }

    private Violation? Run(Plan plan)
    {
        using var trial = new Trial(plan);
        var violation = trial.Run();
        output.WriteLine($"{trial.Replies.Counts.Compared} replies compared, {trial.Replies.Counts.Refused} refusals");
        return violation;
    }
}

/// <summary>A theory that needs both versions of Redis, network namespaces and a tmpfs.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class RealSiteTheoryAttribute : TheoryAttribute
{
    public RealSiteTheoryAttribute() => Skip = ProcessSite.IsPermitted
        ? ProgramsFactAttribute.ReasonToSkip([RedisProcess.Program, RedisProcess.Program8])
        : "network namespaces and mounts are not permitted here: run as root on Linux";
}
