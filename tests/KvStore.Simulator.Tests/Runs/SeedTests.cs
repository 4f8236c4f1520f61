using System.Globalization;
using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Commands;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>
/// Whole clusters from fixed seeds. <c>KV_SIM_SEEDS</c> asks for more of them and <c>KV_SIM_FIRST</c> for others.
/// </summary>
public sealed class SeedTests
{
    private static SweepSettings Sweep =>
        new(Number("KV_SIM_FIRST") ?? 1, Number("KV_SIM_SEEDS") ?? 1, Limit: null, Jobs: 2, StopsAtFirst: false);

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_at_level_one_pass() => Pass(Sweep);

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_at_quorum_pass() =>
        Pass(Sweep, static seed => ConsensusPlan.Of(WithLeader(seed), ConsistencyLevel.Quorum), " --quorum");

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_at_level_linearizable_pass() => Pass(
        Sweep, static seed => ConsensusPlan.Of(WithLeader(seed), ConsistencyLevel.Linearizable), " --linearizable");

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_at_level_linearizable_with_collections_pass() => Pass(
        Sweep,
        static seed => ConsensusPlan.Of(
            LeaderPlan.WithCollections(PlanGenerator.Draw(seed)), ConsistencyLevel.Linearizable),
        " --collections --linearizable");

    [Fact]
    [Trait("Category", "Gate")]
    public void Mirrors_of_a_watch_end_equal_to_the_database_under_faults_and_moves() => Pass(
        Sweep,
        static seed =>
        {
            var plan = GroupPlan.WithGroups(PlanGenerator.Draw(seed));
            var workload = plan.Workload with { Clients = 2, Think = TimeSpan.FromMilliseconds(500) };
            return GroupPlan.WithMoves(plan with { Workload = workload, HasWatchers = true });
        },
        " --clients 2 --think-ms 500 --groups --watch");

    [Fact]
    [Trait("Category", "Gate")]
    public void Sketches_and_time_series_converge_at_level_one() => PassWithModules(static plan => plan, "");

    [Fact]
    [Trait("Category", "Gate")]
    public void Sketches_and_time_series_are_linearizable() => PassWithModules(
        static plan => ConsensusPlan.Of(LeaderPlan.Of(plan), ConsistencyLevel.Linearizable), " --linearizable");

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_with_terms_lose_no_acknowledged_write() =>
        Pass(Sweep, static seed => TermsPlan.Of(WithLeader(seed)), " --leader --terms");

    [Fact]
    public void Seeds_at_level_leader_pass() => Pass(Sweep, WithLeader, " --leader");

    [Fact]
    [Trait("Category", "Slow")]
    public void Seeds_at_level_leader_without_faults_are_linearizable() =>
        Pass(Sweep, static seed => CalmPlan.Of(WithLeader(seed)), " --leader --calm");

    [Fact]
    [Trait("Category", "Gate")]
    public void Chunked_strings_without_faults_are_linearizable() => Pass(
        Sweep, static seed => PlanGenerator.WithChunks(CalmPlan.Of(WithLeader(seed))), " --leader --chunks --calm");

    [Fact]
    [Trait("Category", "Slow")]
    public void Seeds_with_runs_and_patches_pass() =>
        Pass(Sweep, static seed => BulkPlan.Of(WithLeader(seed)), " --leader --bulk");

    [Fact]
    [Trait("Category", "Gate")]
    public void Slots_move_between_groups_under_faults() => Pass(
        new SweepSettings(2, Count: 1, Limit: null, Jobs: 1, StopsAtFirst: false),
        static seed => WithGroups(seed, static plan => plan),
        " --groups");

    [Fact]
    [Trait("Category", "Slow")]
    public void Seeds_with_lasting_faults_pass() =>
        Pass(Sweep, static seed => LivenessGenerator.Draw(seed), " --liveness");

    [Fact]
    [Trait("Category", "Gate")]
    public void Overload_at_two_levels_only_slows_the_heavy_clients() => Pass(
        new SweepSettings(3, Count: 1, Limit: null, Jobs: 1, StopsAtFirst: false),
        static seed => OverloadPlan.Draw(seed),
        " --overload");

    [Fact]
    [Trait("Category", "Gate")]
    public void Resets_and_loss_on_all_links_leave_one_leader() => Pass(
        new SweepSettings(11, Count: 1, Limit: null, Jobs: 1, StopsAtFirst: false),
        static seed => BadLinksPlan.Of(CalmPlan.Of(WithLeader(seed))),
        " --leader --resets");

    [Fact]
    [Trait("Category", "Gate")]
    public void With_one_copy_the_loss_of_a_node_loses_no_acknowledged_write() => Pass(
        new SweepSettings(8, Count: 1, Limit: null, Jobs: 1, StopsAtFirst: false),
        static seed => OneCopyPlan.WithLosses(WithLeader(seed)),
        " --leader --losses");

    [Fact]
    [Trait("Category", "Gate")]
    public void Voters_that_lose_sectors_keep_every_commit_without_an_operator() => Pass(
        new SweepSettings(101, Count: 2, Limit: null, Jobs: 1, StopsAtFirst: false),
        static seed => DamagePlan.Of(ConsensusPlan.Of(WithLeader(seed), ConsistencyLevel.Linearizable)),
        " --linearizable --damage");

    [Fact]
    public void Every_kind_of_fault_is_drawn()
    {
        var drawn = Enumerable.Range(1, 200)
            .SelectMany(static seed => ConsensusPlan.Of(WithLeader(seed), ConsistencyLevel.Quorum).Schedule
                .Concat(GrowthPlan.WithResizes(WithLeader(seed)).Schedule)
                .Concat(GrowthPlan.WithMishap(WithLeader(seed)).Schedule)
                .Concat(CalmPlan.Of(WithLeader(seed)).Schedule)
                .Concat(OneCopyPlan.WithLosses(WithLeader(seed)).Schedule)
                .Concat(BadLinksPlan.Of(WithLeader(seed)).Schedule)
                .Concat(DamagePlan.Of(WithLeader(seed)).Schedule)
                .Concat(LeaderPlan.WithCollections(PlanGenerator.Draw(seed)).Schedule)
                .Concat(WithGroups(seed, static plan => plan).Schedule)
                .Concat(GroupPlan.WithPins(WithGroups(seed, static plan => plan)).Schedule))
            .Select(static fault => fault.Kind)
            .ToHashSet();
        Enum.GetValues<FaultKind>().Where(kind => !drawn.Contains(kind)).ShouldBeEmpty();
    }

    private static RunPlan WithLeader(long seed) => LeaderPlan.Of(PlanGenerator.Draw(seed));

    private static RunPlan WithGroups(long seed, Func<RunPlan, RunPlan> level) =>
        GroupPlan.WithMoves(level(GroupPlan.WithGroups(PlanGenerator.Draw(seed))));

    private static void PassWithModules(Func<RunPlan, RunPlan> level, string options) => Pass(
        new SweepSettings(7, Count: 2, Limit: null, Jobs: 2, StopsAtFirst: false),
        seed =>
        {
            var plan = PlanGenerator.Draw(seed);
            var workload = plan.Workload with { Clients = 4, Think = TimeSpan.FromMilliseconds(100), Modules = true };
            return level(plan with { Workload = workload });
        },
        $" --clients 4 --think-ms 100{options} --modules");

    private static void Pass(SweepSettings settings) => Pass(settings, PlanGenerator.Draw, "");

    private static void Pass(SweepSettings settings, Func<long, RunPlan> draw, string options)
    {
        using var failed = new StringWriter(CultureInfo.InvariantCulture);
        var summary = new SweepSummary();
        new SeedSweep<RunResult>(seed => Simulation.Run(draw(seed)), TimeProvider.System).Run(settings, (result, _) =>
        {
            summary.Add(result);
            if (result.Violation is { } violation)
            {
                failed.WriteLine($"seed {result.Plan.Seed}{options}: {violation.Invariant}: {violation.Message}");
                SavedPlans.TryWrite(result.Plan, SavedPlans.PathOf(result.Plan, options), failed, failed);
            }
            return false;
        });
        failed.ToString().ShouldBeEmpty();
        summary.Judgements.Shortfalls(JudgementTable.DefaultMinPercent, minExcusedRuns: 1).ShouldBeEmpty();
        ((long?)summary.Seeds).ShouldBe(settings.Count);
        summary.Operations.ShouldBeGreaterThan(0);
    }

    private static long? Number(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? long.Parse(text, CultureInfo.InvariantCulture)
            : null;
}
