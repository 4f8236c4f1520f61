using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Replays the plans in <c>SavedPlans</c>. Each once failed, and is named after what must happen.</summary>
public sealed class SavedPlanTests
{
    public static TheoryData<string> QuickPlans => PlansIn("Quick");

    public static TheoryData<string> SlowPlans => PlansIn("Slow");

    public static TheoryData<string> LivenessPlans => PlansIn("Liveness");

    private static string Folder => Path.Combine(AppContext.BaseDirectory, "SavedPlans");

    [Theory]
    [MemberData(nameof(QuickPlans))]
    public void A_quick_plan_passes_every_check(string file) => Pass(file);

    [Theory]
    [MemberData(nameof(SlowPlans))]
    [Trait("Category", "Slow")]
    public void A_slow_plan_passes_every_check(string file) => Pass(file);

    // Each simulates minutes of lasting faults, which is too long for the gate. .ci/long runs them.
    [Theory]
    [MemberData(nameof(LivenessPlans))]
    [Trait("Category", "Slow")]
    public void A_liveness_plan_passes_every_check(string file) => Pass(file);

    [Fact]
    public void A_loss_of_all_copies_is_noticed_before_the_next_reply_is_judged()
    {
        var result = Simulation.Run(PlanFile.Read(Path.Combine(Folder, "all-nodes-lose-their-memory.plan")));

        result.Violation.ShouldBeNull();
        result.Judgements.Select(static judgement => judgement.Excuse).ShouldContain("a majority lost its data");
    }

    private static TheoryData<string> PlansIn(string kind) =>
        [.. Directory.GetFiles(Path.Combine(Folder, kind)).Select(static path => Path.GetRelativePath(Folder, path))];

    private static void Pass(string file)
    {
        var result = Simulation.Run(PlanFile.Read(Path.Combine(Folder, file)));
        result.Violation.ShouldBeNull();
        result.Judgements.Select(static judgement => judgement.Excuse).OfType<string>().ShouldBeEmpty();
    }
}
