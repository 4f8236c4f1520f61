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
    public void Seeds_at_level_one_pass() => Pass("");

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_at_quorum_pass() => Pass("--quorum");

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_at_level_linearizable_pass() => Pass("--linearizable");

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_at_level_linearizable_with_collections_pass() => Pass("--collections --linearizable");

    [Fact]
    [Trait("Category", "Gate")]
    public void Mirrors_of_a_watch_end_equal_to_the_database_under_faults_and_moves() =>
        Pass("--clients 2 --think-ms 500 --groups --watch");

    [Fact]
    [Trait("Category", "Gate")]
    public void Sketches_and_time_series_converge_at_level_one() =>
        Pass("--clients 4 --think-ms 100 --modules", Only(7, count: 2));

    [Fact]
    [Trait("Category", "Gate")]
    public void Sketches_and_time_series_are_linearizable() =>
        Pass("--clients 4 --think-ms 100 --linearizable --modules", Only(7, count: 2));

    [Fact]
    [Trait("Category", "Gate")]
    public void Seeds_at_protocol_20_pass() => Pass("--leader --protocol-20");

    [Fact]
    public void Seeds_at_level_leader_pass() => Pass("--leader");

    [Fact]
    [Trait("Category", "Slow")]
    public void Seeds_at_level_leader_without_faults_are_linearizable() => Pass("--leader --calm");

    [Fact]
    [Trait("Category", "Gate")]
    public void Chunked_strings_without_faults_are_linearizable() => Pass("--leader --chunks --calm");

    [Fact]
    [Trait("Category", "Slow")]
    public void Seeds_with_runs_and_patches_pass() => Pass("--leader --bulk");

    [Fact]
    [Trait("Category", "Gate")]
    public void Slots_move_between_groups_under_faults() => Pass("--groups", Only(2));

    [Fact]
    [Trait("Category", "Slow")]
    public void Seeds_with_lasting_faults_pass() => Pass("--liveness");

    [Fact]
    [Trait("Category", "Gate")]
    public void Overload_at_two_levels_only_slows_the_heavy_clients() => Pass("--overload", Only(3));

    [Fact]
    [Trait("Category", "Gate")]
    public void Resets_and_loss_on_all_links_leave_one_leader() => Pass("--leader --resets", Only(11));

    [Fact]
    [Trait("Category", "Gate")]
    public void With_one_copy_the_loss_of_a_node_loses_no_acknowledged_write() => Pass("--leader --losses", Only(8));

    [Fact]
    [Trait("Category", "Gate")]
    public void Voters_that_lose_sectors_keep_every_commit_without_an_operator() =>
        Pass("--linearizable --damage", Only(101, count: 2));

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

    private static SweepSettings Only(long first, int count = 1) =>
        new(first, count, Limit: null, Jobs: count, StopsAtFirst: false);

    private static void Pass(string arguments, SweepSettings? seeds = null)
    {
        var (settings, draw, options) = (seeds ?? Sweep, PlanArguments.Parse(arguments), $" {arguments}".TrimEnd());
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
