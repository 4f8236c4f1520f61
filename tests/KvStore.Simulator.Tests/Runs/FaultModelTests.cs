using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Only a plan with disasters may destroy more than the slot map survives.</summary>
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
}
