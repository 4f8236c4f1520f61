using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Operations;
using KvStore.Crossing.Tests.Plans;
using Xunit.Abstractions;

namespace KvStore.Crossing.Tests;

public sealed class PlanTests(ITestOutputHelper output)
{
    /// <summary>The features on which the use of memory and disk depends most.</summary>
    private static readonly string[] MainFeatures =
    [
        SettingTable.Memory, SettingTable.ValuesInMemory, SettingTable.Eviction, "small disk", "three nodes",
        "two groups", "string", "hash", "json", "huge keys", "patch", "RENAME", "DUMP", "Extreme", "Transaction",
        "Script", "Save", "Crash", "Replace", "Return", "unequal nodes", "ForeignFile",
    ];

    [Fact]
    public void Every_setting_has_values_to_try_or_a_reason_why_not()
    {
        var settings = File.ReadLines(Path.Combine(Repository.Root, "docs", "reference", "settings.md"))
            .Where(static line => line.StartsWith("| `", StringComparison.Ordinal))
            .Select(static line => line.Split('`')[1])
            .ToList();
        var varied = SettingTable.Varied.Select(static setting => setting.Name).ToList();
        var exempt = SettingTable.Exempt.SelectMany(static row => row.Prefixes).ToList();

        settings.Except(varied).Where(name => !exempt.Exists(prefix => Begins(name, prefix))).ShouldBeEmpty();
        varied.Except(settings).ShouldBeEmpty();
        exempt.Where(prefix => !settings.Exists(name => Begins(name, prefix))).ShouldBeEmpty();

        static bool Begins(string name, string prefix) => name.StartsWith(prefix, StringComparison.Ordinal);
    }

    [Fact]
    public void A_seed_always_draws_the_same_plan() =>
        PlanGenerator.Draw(7, Scale.Real).ToString().ShouldBe(PlanGenerator.Draw(7, Scale.Real).ToString());

    [Fact]
    public void In_300_seeds_each_main_feature_meets_each_other()
    {
        var plans = Enumerable.Range(1, 300).Select(static seed => PlanGenerator.Draw(seed, Scale.Simulated)).ToList();
        var met = plans.SelectMany(static plan => PairsOf([.. plan.Features])).ToHashSet();
        var all = PairsOf([.. plans.SelectMany(static plan => plan.Features).Distinct()]).ToList();
        output.WriteLine($"{met.Count} of {all.Count} pairs of features have met. These have not:");
        output.WriteLine(string.Join('\n', all.Except(met)));

        // A node that is cut off reaches no other group, so an oracle could not predict its clients' replies.
        PairsOf(MainFeatures).Except(met).ShouldBe([("Return", "two groups")]);
    }

    [Fact]
    public void In_300_seeds_a_small_node_is_away_in_every_way()
    {
        var ways = from plan in Plans(300, Scale.Simulated)
                   from absence in plan.Operations.OfType<Absence>()
                   where absence.Node == plan.Small!.Node
                   select (absence.IsCutOff, absence.IsBrief, plan.Settings.IsDurable);

        ways.Distinct().Count().ShouldBe(2 * 2 * 2);
    }

    [Fact]
    public void In_3000_seeds_each_procedure_inside_a_node_meets_a_huge_key_of_each_type()
    {
        Medium[] media = [Medium.ScheduledBackup, Medium.RdbFile, Medium.Download, Medium.Sync, Medium.ConsoleUndo];
        var met = from plan in Plans(3000, Scale.Real)
                  from rest in plan.Operations.Select((_, at) => plan.Operations.Skip(at).ToList())
                  where rest is [Flush, Fill { Set.Keys: 1 }, ..]
                  from trip in rest.Skip(2).TakeWhile(static next => next is not Request).OfType<RoundTrip>()
                  select (((Fill)rest[1]).Set.Kind.Name, trip.Medium);

        var all = DataKind.Huge(sketchBytes: 0).SelectMany(kind => media.Select(medium => (kind.Name, medium)));
        all.Except(met).ShouldBeEmpty();
    }

    [Fact]
    public void A_shrunk_plan_keeps_only_what_breaks_the_rule()
    {
        var plan = Enumerable.Range(1, 100).Select(static seed => PlanGenerator.Draw(seed, Scale.Simulated))
            .First(plan => Break(plan) is not null);

        var (shrunk, _) = Shrinker.Shrink(plan, Break(plan)!, Break);

        shrunk.Operations.ShouldHaveSingleItem().ShouldBeOfType<Save>();
        shrunk.Settings.Values.Keys.ShouldBe([SettingTable.Memory]);

        static Violation? Break(Plan plan) =>
            plan.Settings.Has(SettingTable.Memory) && plan.Operations.Any(static operation => operation is Save)
                ? new(Rule.Survival, plan.Operations.Count, "")
                : null;
    }

    private static IEnumerable<Plan> Plans(int seeds, Scale scale) =>
        Enumerable.Range(1, seeds).Select(seed => PlanGenerator.Draw(seed, scale));

    private static IEnumerable<(string, string)> PairsOf(string[] features) =>
        from one in features
        from other in features
        where string.CompareOrdinal(one, other) < 0
        select (one, other);
}
