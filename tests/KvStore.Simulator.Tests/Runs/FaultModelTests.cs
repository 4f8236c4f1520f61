using KvStore.Core.Replication.Consistency;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Only a plan with disasters may destroy more than the slot map survives.</summary>
[Trait("Category", "Gate")]
public sealed class FaultModelTests
{
    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public void A_group_loses_its_last_disk_only_in_a_plan_with_disasters(bool hasDisasters, int replaced)
    {
        var calm = CalmPlan.Of(PlanGenerator.Draw(1));
        var replace = new Fault(TimeSpan.FromSeconds(8), FaultKind.Replace, 0, 0, TimeSpan.FromSeconds(1), 0);
        var result = Simulation.Run(calm with
        {
            IsCalm = false,
            HasDisasters = hasDisasters,
            Groups = 2,
            Nodes = 4,
            Skews = new TimeSpan[4],
            Durability = new() { Folder = "data" },
            Replica = new() { WaitsForMajority = true, LeastVoters = 2 },
            Workload = calm.Workload with { Clients = 1, Think = TimeSpan.FromSeconds(1), OneNode = false, Tags = 2 },
            Faulty = TimeSpan.FromSeconds(10),
            Schedule = [replace, replace with { Machine = 2 }],
        });

        result.Violation.ShouldBeNull();
        result.Coverage.Of("fault Replace").ShouldBe(replaced);
        result.GotEveryCheck.ShouldBe(!hasDisasters);
    }

    [Fact]
    public void No_machine_joins_one_that_has_founded_another_database_without_its_data()
    {
        var calm = CalmPlan.Of(PlanGenerator.Draw(1));
        var emptied = new Fault(
            TimeSpan.FromSeconds(6), FaultKind.ReplaceAndStartFirst, 0, 0, TimeSpan.FromSeconds(20), 0);
        var result = Simulation.Run(calm with
        {
            IsCalm = false,
            Nodes = 3,
            Skews = new TimeSpan[3],
            Durability = new() { Folder = "data" },
            Replica = new() { LeastVoters = 3 },
            Workload = calm.Workload with
            {
                Clients = 1, Think = TimeSpan.FromSeconds(1), OneNode = false, Level = ConsistencyLevel.Quorum,
            },
            Faulty = TimeSpan.FromSeconds(12),
            Schedule = [emptied, emptied with { At = TimeSpan.FromSeconds(10), Kind = FaultKind.Join }],
        });

        (result.Coverage.Of("fault ReplaceAndStartFirst"), result.Coverage.Of("fault Join")).ShouldBe((1, 0));
        result.Violation.ShouldBeNull();
    }
}
