using System.CommandLine;
using System.Globalization;
using KvStore.Simulator.Coverage;
using KvStore.Simulator.Plans;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Commands;

/// <summary><c>kv-sim run</c>: seed after seed, to the end whatever fails, and then what they were.</summary>
internal static class RunCommand
{
    /// <summary>What of a message is read in passing; a replay prints all of it.</summary>
    private const int MessageLength = 300;

    private const int DefaultSeeds = 100;

    /// <summary>The command.</summary>
    /// <param name="time">The wall's.</param>
    /// <param name="processorTime">What this process has had of the processor; null when no caller needs it.</param>
    /// <param name="simulate">Runs a plan; null for a simulation.</param>
    public static Command Create(
        TimeProvider time, Func<TimeSpan>? processorTime = null, Func<RunPlan, RunResult>? simulate = null)
    {
        var sweeps = new SweepOptions(DefaultSeeds);
        var coverage = new Option<bool>("--coverage") { Description = "Print everything that was hit, and how often." };
        var folder = new Option<string>("--failures")
        {
            Description = "The folder to which the plans of failing seeds are written.",
            DefaultValueFactory = static _ => SavedPlans.DefaultFolder,
            HelpName = "FOLDER",
        };
        var minShare = new Option<int?>("--min-share")
        {
            Description = "Fail if excuses leave an invariant a smaller share of its runs; by default "
                + $"{JudgementTable.DefaultMinPercent}, or {JudgementTable.DisasterMinPercent} with --disasters.",
            HelpName = "PERCENT",
        };
        var plans = new PlanOptions();
        var command = new Command("run", "Runs seeds, and says what failed.");
        sweeps.AddTo(command);
        command.Options.Add(coverage);
        command.Options.Add(folder);
        command.Options.Add(minShare);
        plans.AddTo(command);
        command.SetAction(parsed =>
        {
            var settings = sweeps.Settings(parsed);
            var sweep = new SeedSweep<RunResult>(
                seed => (simulate ?? (static plan => Simulation.Run(plan)))(plans.Draw(parsed, seed)), time);
            var output = parsed.InvocationConfiguration.Output;
            var progress = new SweepProgress(output, output == Console.Out && !Console.IsOutputRedirected, settings);
            var summary = new SweepSummary { Jobs = settings.Jobs };
            var processor = processorTime?.Invoke();
            summary.Wall = sweep.Run(settings, (result, wall) =>
            {
                summary.Add(result);
                summary.Wall = wall;
                Report(result, summary, plans.Arguments(parsed), parsed.GetValue(folder)!, progress, output);
                return result.Violation is not null;
            });
            summary.Processor = processorTime?.Invoke() - processor;
            progress.Clear();
            summary.Write(output);
            var first = plans.Draw(parsed, settings.First);
            var targets = CoverageTargets.For(first);
            if (parsed.GetValue(coverage))
                CoverageReport.WriteAll(summary.Coverage, targets, output);
            CoverageReport.WriteMissing(summary.Coverage, targets, summary.Seeds, output);
            var shortfalls = summary.Judgements.Shortfalls(parsed.GetValue(minShare) ?? MinShareOf(first));
            shortfalls.ForEach(shortfall => output.WriteLine($"FAIL  {shortfall}"));
            return summary.Failed == 0 && shortfalls.Count == 0 ? 0 : 1;
        });
        return command;
    }

    // Every mishap ends linearizability, by design.
    private static int MinShareOf(Plans.RunPlan plan) => Plans.GrowthPlan.HasMishap(plan) ? 0
        : plan.HasDisasters ? JudgementTable.DisasterMinPercent
        : JudgementTable.DefaultMinPercent;

    private static void Report(
        RunResult result, SweepSummary sum, string arguments, string folder, SweepProgress progress, TextWriter output)
    {
        if (result.Violation is { } violation)
        {
            progress.Clear();
            var message = violation.Message.ReplaceLineEndings(" ");
            output.WriteLine(
                $"seed {result.Plan.Seed}: {violation.Invariant}: {(message.Length > MessageLength ? message[..MessageLength] + "…" : message)}");
            output.WriteLine($"  kv-sim replay {result.Plan.Seed}{arguments} --trace");
            output.Write("  ");
            SavedPlans.TryWrite(result.Plan, SavedPlans.PathOf(result.Plan, arguments, folder), output, output);
        }
        progress.Show(
            sum.Seeds,
            sum.Wall,
            string.Create(
                CultureInfo.InvariantCulture,
                $"{sum.Simulated.TotalHours:F2} simulated hours, {sum.Speed:F0} cluster-minutes a minute and core, {sum.Failed} failed"));
    }
}
