using KvStore.Crossing.Tests.Judging;
using KvStore.Crossing.Tests.Operations;

namespace KvStore.Crossing.Tests.Plans;

/// <summary>Leaves out each operation and setting without which a plan still breaks the same rule.</summary>
internal static class Shrinker
{
    public static (Plan Plan, Violation Violation) Shrink(Plan plan, Violation violation, Func<Plan, Violation?> run)
    {
        plan = plan with { Operations = [.. plan.Operations.Take(violation.Operation)] };
        for (var at = plan.Operations.Count - 1; at >= 0; at--)
            Try(plan with { Operations = [.. plan.Operations.Where((_, other) => other != at)] });
        Try(plan with { IsConfined = false });
        Try(plan with { Small = null });
        foreach (var name in SettingTable.Varied.Select(static setting => setting.Name))
        {
            if (plan.Features.Contains(name, StringComparer.Ordinal))
                Try(Without(plan, name));
        }
        return (plan, violation);

        void Try(Plan smaller)
        {
            if (smaller != plan && run(smaller) is { } found && found.Rule == violation.Rule)
                (plan, violation) = (smaller, found);
        }
    }

    private static Plan Without(Plan plan, string setting) => plan with
    {
        Settings = plan.Settings.Without(setting),
        Operations =
        [
            .. plan.Operations.Select(operation =>
                operation is Reconfigure restart ? new Reconfigure(restart.Settings.Without(setting)) : operation),
        ],
    };
}
