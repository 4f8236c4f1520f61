using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Checks;
using KvStore.Simulator.Disk;
using KvStore.Simulator.Network;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Tests.Checks;

/// <summary>Which checks a run gets after a fork or a failover.</summary>
[Trait("Category", "Gate")]
public sealed class JudgementTests
{
    /// <summary>Two groups of one node in memory. The second gets slots, and loses its only copy of them.</summary>
    private static RunPlan Fork =>
        Small(nodes: 2, At(4, FaultKind.Rebalance, machine: 0), At(9, FaultKind.Kill, machine: 1))
            with { Groups = 2, HasDisasters = true };

    [Fact]
    public void A_forked_run_that_does_not_settle_gets_the_checks_that_need_no_rest()
    {
        var result = Simulation.Run(Fork, new RunOptions { Invariant = static view => new NeverSettles(view) });

        result.Violation.ShouldBeNull();
        Of(result, NeverSettles.Called).Standing.ShouldBe(Standing.Judged);
        Of(result, "progress").Standing.ShouldBe(Standing.Judged);
        Of(result, "rebalances end").Excuses.ShouldBe(["fork: a group was founded again"]);
        Of(result, "waiters are served").Standing.ShouldBe(Standing.NotApplicable);
        result.GotEveryCheck.ShouldBeFalse();
    }

    [Theory]
    [InlineData("g1", "progress")]
    [InlineData("g2", null)]
    public void A_fork_excuses_only_its_own_group_from_settling(string group, string? violation) =>
        (Simulation.Run(Fork, new RunOptions { Invariant = view => new NeverSettles(view.Of(group)) })
            .Violation?.Invariant).ShouldBe(violation);

    [Fact]
    public void The_leader_is_judged_before_a_partition_and_after_it_but_not_while_two_lead()
    {
        var plan = Small(nodes: 3, At(4, FaultKind.IsolateLeader, machine: 0));
        plan = plan with { Workload = plan.Workload with { Level = ConsistencyLevel.Leader } };
        RunView? run = null;

        var result = Simulation.Run(plan, new RunOptions { Invariant = view => new Settles(run = view) });

        result.Violation.ShouldBeNull();
        Of(result, "the leader is linearizable").Standing.ShouldBe(Standing.Judged);
        Of(result, "the leader is linearizable").Omissions.ShouldContain(StablePeriods.Gaps);
        var periods = run!.Periods.All;
        int[] seconds = [3, 7, 11];
        seconds.Select(static s => TimeSpan.FromSeconds(s))
            .Select(time => periods.Any(period => period.From <= time && time < period.Until))
            .ShouldBe([true, false, true]);
    }

    private static Judgement Of(RunResult result, string name) => result.Judgements.Single(j => j.Invariant == name);

    private static Fault At(int second, FaultKind kind, int machine) =>
        new(TimeSpan.FromSeconds(second), kind, machine, Other: 0, Duration: TimeSpan.FromSeconds(4), Value: 0);

    private static RunPlan Small(int nodes, params Fault[] faults) => new()
    {
        Seed = 1,
        Nodes = nodes,
        Replica = new(),
        StableAfter = TimeSpan.FromSeconds(10),
        Faulty = TimeSpan.FromSeconds(14),
        Links = LinkFaults.None,
        Disks = DiskFaults.None,
        Schedule = faults,
        Skews = [.. Enumerable.Repeat(TimeSpan.Zero, nodes)],
        Workload = new()
        {
            Clients = 2,
            Keys = 4,
            Tags = 2,
            Think = TimeSpan.FromMilliseconds(200),
            MaxValueBytes = 20,
            Patience = LeaderPlan.LongPatience,
        },
    };

    private sealed class Settles(RunView view) : Invariant(view)
    {
        public override string Name => "settles";
    }

    private sealed class NeverSettles(RunView view) : Invariant(view)
    {
        public const string Called = "never settles";

        public override string Name => Called;

        public override string? WhatIsUnsettled() => "something is left";

        public override void AtEnd() => Checked();
    }
}
