using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Tests.Runs;

public sealed class RecoveryPlanTests
{
    [Fact]
    public void Every_setting_of_consistency_and_cluster_is_drawn_or_has_a_reason_why_not()
    {
        var settings = File.ReadLines(Path.Combine(Mutants.Mutant.Root, "docs", "reference", "settings.md"))
            .Where(static line => line.StartsWith("| `kv.consistency.", StringComparison.Ordinal)
                || line.StartsWith("| `kv.cluster.", StringComparison.Ordinal))
            .Select(static line => line.Split('`')[1]);

        SettingDraws.Drawn.Select(static setting => setting.Name)
            .Concat(SettingDraws.NotDrawn.Select(static setting => setting.Name))
            .ShouldBe(settings, ignoreOrder: true);
    }

    [Fact]
    public void In_a_hundred_seeds_each_state_meets_each_kind_of_victim()
    {
        var triggers = Enumerable.Range(1, 100)
            .SelectMany(static seed => RecoveryPlan.Of(PlanGenerator.Draw(seed)).Schedule)
            .Select(static fault => fault.Trigger).OfType<Trigger>();

        triggers.DistinctBy(static trigger => (trigger.State, trigger.Victims)).Count()
            .ShouldBe(Enum.GetValues<RecoveryState>().Length * Enum.GetValues<Victims>().Length);
    }
}
