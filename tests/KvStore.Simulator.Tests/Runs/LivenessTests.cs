using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;
using KvStore.Simulator.Shrinking;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>The checks of the liveness mode, shown on plans that ask for more than the store promises.</summary>
public sealed class LivenessTests
{
    [Fact]
    public void A_lost_majority_is_reported_with_the_faults_and_the_view_of_each_node()
    {
        var violation = Simulation.Run(Plan(8, Dead(1), Dead(2))).Violation.ShouldNotBeNull();
        violation.Invariant.ShouldBe("a majority serves");
        violation.Message.ShouldContain("healed at 15.0 s: n1; sick: n2 Dead, n3 Dead");
        violation.Message.ShouldContain("n1 of g1 serves");
        violation.Message.ShouldContain("n3 of g1 is down");
    }

    [Theory]
    [InlineData(4, null)]
    [InlineData(6, "a majority serves")]
    public void A_later_pause_may_last_five_seconds(int seconds, string? broken)
    {
        var pause = Dead(2) with { Kind = LastingKind.Paused, After = TimeSpan.FromSeconds(7) };
        (Simulation.Run(Plan(7 + seconds, Dead(1), pause)).Violation?.Invariant).ShouldBe(broken);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public void Tombstones_that_are_never_given_up_are_reported()
    {
        var plan = Plan(60, Dead(2));
        plan = plan with
        {
            Replica = plan.Replica with { ForgetAfterMs = 0, MemoryLimitBytes = 450_000 },
            Liveness = plan.Liveness! with { KeyBytes = 2_000 },
        };
        Simulation.Run(plan).Violation.ShouldNotBeNull().Invariant.ShouldBe("memory stays level");
    }

    [Fact]
    public void A_saved_plan_replays_exactly()
    {
        var flapping = new LastingFault(LastingKind.Loss, 0, TimeSpan.Zero, TimeSpan.FromSeconds(1), 40);
        var plan = Plan(8, flapping, Dead(1), Dead(2));
        Simulation.Run(PlanFile.Parse(PlanFile.ToText(plan))).Hash.ShouldBe(Simulation.Run(plan).Hash);
    }

    [Fact]
    public void Shrinking_drops_lasting_faults_and_keeps_the_nodes_and_their_logs()
    {
        var shrinker = new Shrinker(
            static plan =>
                new(plan, plan.Liveness!.Faults.Contains(Dead(2)) ? new("", "") : null, 0, default, 0, 0, new()),
            maxRuns: 100,
            static _ => { });
        var smallest = shrinker.Shrink(Plan(8, Dead(1), Dead(2)))!.Plan;
        smallest.Liveness!.Faults.ShouldBe([Dead(2)]);
        smallest.Nodes.ShouldBe(3);
        smallest.Durability.ShouldNotBeNull();
    }

    [Fact]
    public void Seeds_draw_every_lasting_fault_and_leave_each_group_a_majority()
    {
        var plans = Enumerable.Range(1, 200).Select(static n => LivenessGenerator.Draw(n, n % 2 == 0)).ToList();
        plans.SelectMany(static plan => plan.Liveness!.Faults).Select(static fault => fault.Kind).Distinct()
            .ShouldBe(Enum.GetValues<LastingKind>(), ignoreOrder: true);
        foreach (var plan in plans)
        {
            plan.Liveness!.Faults.Select(static fault => fault.Machine).Distinct().CountBy(m => m % plan.Groups)
                .ShouldAllBe(sick => sick.Value == plan.GroupSize / 2);
        }
    }

    private static LastingFault Dead(int machine) => new(LastingKind.Dead, machine, TimeSpan.Zero, TimeSpan.Zero, 0);

    private static RunPlan Plan(int seconds, params LastingFault[] faults) => LivenessGenerator.Draw(1) with
    {
        Nodes = 3,
        Replica = new(),
        Faulty = LivenessPlan.Forming,
        Schedule = [],
        Liveness = new() { Duration = TimeSpan.FromSeconds(seconds), Faults = faults },
    };
}
