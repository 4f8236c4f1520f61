using System.Globalization;
using KvStore.Simulator.Commands;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>
/// Whole clusters from fixed seeds. <c>KV_SIM_SEEDS</c> asks for more of them and <c>KV_SIM_FIRST</c> for others, as
/// <c>.ci/run</c> and <c>.ci/long</c> do.
/// </summary>
public sealed class SeedTests
{
    private static SweepSettings Sweep =>
        new(Number("KV_SIM_FIRST") ?? 1, Number("KV_SIM_SEEDS") ?? 1, Limit: null, Jobs: 2, StopsAtFirst: false);

    [Fact]
    public void Seeds_at_level_one_pass() => Pass(Sweep);

    /// <summary>As many clients of all nodes that ask for a quorum: what they see has to be linearizable.</summary>
    [Fact]
    public void Seeds_at_quorum_pass() =>
        Pass(Sweep, static seed => PlanGenerator.WithVoters(PlanGenerator.Draw(seed)), " --quorum");

    /// <summary>The same at level linearizable, where what clients write depends on what they find.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void Seeds_at_level_linearizable_pass() =>
        Pass(Sweep, static seed => PlanGenerator.WithBallots(PlanGenerator.Draw(seed)), " --linearizable");

    [Fact]
    public void Seeds_at_level_leader_pass() => Pass(Sweep, WithLeader, " --leader");

    [Fact]
    public void Seeds_at_level_leader_without_faults_are_linearizable() =>
        Pass(Sweep, static seed => CalmPlan.Of(WithLeader(seed)), " --leader --calm");

    /// <summary>
    /// An empty disk that is full at the start of a process: the node ends at once, and is started again. Two clusters
    /// whose operators have forgotten each other's replicas: they see each other, and are healed. A key that expired by
    /// one clock that was minutes ahead was collected where the others showed it. A power cut after which the clock had
    /// lost time brought an expired value back. A resolver downed every member but one that was joining, which became a
    /// cluster of its own. A machine joined while all others waited to be let in, and was told to found a cluster of
    /// which they did not know. Two replicas compared keyspaces while only one of them had collected a hundred
    /// tombstones. A restarted node was admitted by one cluster after it had joined another.
    /// </summary>
    [Theory]
    [InlineData(215)]
    [InlineData(1371)]
    [InlineData(7000106)]
    [InlineData(40002242)]
    [InlineData(40002625)]
    [InlineData(50000657)]
    [InlineData(50000734)]
    [InlineData(60001320)]
    [InlineData(60002030)]
    [Trait("Category", "Slow")]
    public void A_seed_that_once_failed_passes(long seed) =>
        Pass(new SweepSettings(seed, Count: 1, Limit: null, Jobs: 1, StopsAtFirst: false));

    /// <summary>In this seed, a late copy of a status from when the leader was loading once deposed it.</summary>
    [Fact]
    public void Each_element_is_delivered_once_across_handovers_and_restarts() => Pass(
        new SweepSettings(2, Count: 1, Limit: null, Jobs: 1, StopsAtFirst: false),
        static seed => CalmPlan.Of(LeaderPlan.WithCollections(PlanGenerator.Draw(seed))),
        " --collections --calm");

    [Fact]
    public void Slots_move_between_groups_under_faults() => Pass(
        new SweepSettings(2, Count: 1, Limit: null, Jobs: 1, StopsAtFirst: false),
        static seed => WithGroups(seed, static plan => plan),
        " --groups");

    /// <summary>This seed fails if a node stops before the gateways of other groups have had notice.</summary>
    [Fact]
    [Trait("Category", "Slow")]
    public void No_command_fails_while_slots_move_and_nodes_restart() => Pass(
        new SweepSettings(28, Count: 1, Limit: null, Jobs: 1, StopsAtFirst: false),
        static seed => WithGroups(seed, static plan => CalmPlan.Of(LeaderPlan.Of(plan))),
        " --groups --leader --calm");

    [Fact]
    public void Every_kind_of_fault_is_drawn()
    {
        var drawn = Enumerable.Range(1, 200)
            .SelectMany(static seed => PlanGenerator.WithVoters(WithLeader(seed)).Schedule
                .Concat(CalmPlan.Of(WithLeader(seed)).Schedule)
                .Concat(WithGroups(seed, static plan => plan).Schedule))
            .Select(static fault => fault.Kind)
            .ToHashSet();
        Enum.GetValues<FaultKind>().Where(kind => !drawn.Contains(kind)).ShouldBeEmpty();
    }

    private static RunPlan WithLeader(long seed) => LeaderPlan.Of(PlanGenerator.Draw(seed));

    private static RunPlan WithGroups(long seed, Func<RunPlan, RunPlan> level) =>
        GroupPlan.WithMoves(level(GroupPlan.WithGroups(PlanGenerator.Draw(seed))));

    private static void Pass(SweepSettings settings) => Pass(settings, PlanGenerator.Draw, "");

    private static void Pass(SweepSettings settings, Func<long, RunPlan> draw, string options)
    {
        var failed = new List<string>();
        var summary = new SweepSummary();
        new SeedSweep<RunResult>(seed => Simulation.Run(draw(seed)), TimeProvider.System).Run(settings, (result, _) =>
        {
            summary.Add(result);
            if (result.Violation is { } violation)
                failed.Add(
                    $"kv-sim replay {result.Plan.Seed}{options} --trace\n{violation.Invariant}: {violation.Message}");
            return false;
        });
        string.Join('\n', failed).ShouldBeEmpty();
        ((long?)summary.Seeds).ShouldBe(settings.Count);
        summary.Operations.ShouldBeGreaterThan(0);
    }

    private static long? Number(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text
            ? long.Parse(text, CultureInfo.InvariantCulture)
            : null;
}
