using KvStore.Simulator.Commands;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Faults;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>
/// Replays the plans in <c>SavedPlans</c>. Most once failed, and are named after what must happen. Each folder has its
/// own class, because xUnit runs only classes in parallel.
/// </summary>
public static class SavedPlanTests
{
    /// <summary>The only excuses that a plan may need.</summary>
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["a-merged-write-may-replace-a-collected-key"] = ["a merged write replaced a collected key"],
        ["a-crash-loop-behind-a-broken-link-does-not-stop-collection"] =
            ["a crash or a second rebuild interrupted a return"],
        ["a-slow-disk-beside-a-crash-loop-does-not-stop-collection"] =
            ["a crash or a second rebuild interrupted a return"],
        ["an-empty-node-loads-from-an-old-leader-that-fails-again"] = ["a merge ended a stable period"],
        // The old copy starts alone and writes, which is beyond the fault model. No last copy may go even so.
        ["an-old-copy-with-a-slow-clock-does-not-overrule-the-majority"] =
            ["two histories used one version", "a majority lost its data"],
    };

    private static string Folder => Path.Combine(AppContext.BaseDirectory, "SavedPlans");

    private static TheoryData<string> PlansIn(string kind) =>
        [.. Directory.GetFiles(Path.Combine(Folder, kind)).Select(static path => Path.GetRelativePath(Folder, path))];

    private static IEnumerable<string> ExcusesOf(string file)
    {
        var result = Simulation.Run(PlanFile.Read(Path.Combine(Folder, file)));
        result.Violation.ShouldBeNull();
        return result.Judgements.SelectMany(static judgement => judgement.Excuses);
    }

    private static void Pass(string file) =>
        ExcusesOf(file).Except(Allowed.GetValueOrDefault(Path.GetFileNameWithoutExtension(file), [])).ShouldBeEmpty();

    [Trait("Category", "Gate")]
    public sealed class Safety
    {
        public static TheoryData<string> Plans => PlansIn("Safety");

        [Theory]
        [MemberData(nameof(Plans))]
        public void A_plan_passes_every_check(string file) => Pass(file);

        [Theory]
        [InlineData("an-empty-pair-does-not-replace-the-first-node.plan")]
        [InlineData("an-empty-pair-with-a-slow-clock-does-not-replace-the-first-node.plan")]
        [InlineData("a-restarted-node-serves-beside-a-preferred-database.plan")]
        [InlineData("an-old-copy-and-a-non-voter-do-not-overrule-the-majority.plan")]
        [InlineData("an-old-copy-and-a-laggard-do-not-overrule-the-last-voter.plan")]
        public void Two_histories_stay_until_the_operator_keeps_one(string file)
        {
            var result = Simulation.Run(PlanFile.Read(Path.Combine(Folder, file)));
            result.Violation.ShouldBeNull();
            result.Coverage.Of(SimulatedOperator.Chose).ShouldBe(1);
        }

        [Fact]
        public void A_loss_of_all_copies_is_noticed_before_the_next_reply_is_judged() =>
            ExcusesOf("all-nodes-lose-their-memory.plan").ShouldContain("a majority lost its data");

        [Theory]
        [InlineData("a-return-waits-for-an-unreadable-value.plan")]
        [InlineData("a-late-renewal-keeps-a-value-whose-read-has-failed.plan")]
        public void A_failed_read_of_a_cold_value_loses_nothing(string file) =>
            Simulation.Run(PlanFile.Read(Path.Combine(Folder, file))).Violation.ShouldBeNull();
    }

    /// <summary>Plans that reach states which few seeds do.</summary>
    [Trait("Category", "Gate")]
    public sealed class Coverage
    {
        [Theory]
        [InlineData("cold-values-at-level-one.plan")]
        [InlineData("cold-values-at-level-linearizable.plan")]
        public void Cold_values_are_read_and_repaired_under_faults(string file)
        {
            var result = Simulation.Run(PlanFile.Read(Path.Combine(Folder, "Coverage", file)));
            var summary = new SweepSummary();
            summary.Add(result);

            result.Violation.ShouldBeNull();
            summary.Judgements.Shortfalls(JudgementTable.DefaultMinPercent, minExcusedRuns: 1).ShouldBeEmpty();
            foreach (var target in CoverageTargets.Cold)
                result.Coverage.Of(target.Name).ShouldBeGreaterThan(0, target.Name);
        }
    }

    /// <summary>Known faults at protocol 20. Move a plan to <c>Safety</c> when its fault is mended.</summary>
    [Trait("Category", "Gate")]
    public sealed class Open
    {
        [Theory]
        [InlineData("a-majority-commits-in-time-after-a-split-and-a-handover.plan", "a majority serves")]
        public void A_plan_still_shows_its_fault(string file, string invariant) =>
            Simulation.Run(PlanFile.Read(Path.Combine(Folder, "Open", file))).Violation.ShouldNotBeNull()
                .Invariant.ShouldBe(invariant);
    }

    [Trait("Category", "Slow")]
    public sealed class Liveness
    {
        public static TheoryData<string> Plans => PlansIn("Liveness");

        [Theory]
        [MemberData(nameof(Plans))]
        public void A_plan_passes_every_check(string file) => Pass(file);
    }
}
