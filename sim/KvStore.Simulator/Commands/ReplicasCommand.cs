using System.CommandLine;
using System.Globalization;
using KvStore.Core.TestKit.Chaos;

namespace KvStore.Simulator.Commands;

/// <summary>
/// <c>kv-sim replicas</c>: replicas alone, without the actors, the network and the clients around them. A seed takes a
/// thousandth of what a whole cluster takes, and so many more can be run.
/// </summary>
internal static class ReplicasCommand
{
    private const int DefaultSeeds = 1_000;

    /// <summary>The command.</summary>
    /// <param name="time">The wall's.</param>
    /// <param name="play">Says what did not hold of a seed; null for the chaos of replicas.</param>
    public static Command Create(TimeProvider time, Func<long, string?>? play = null)
    {
        var sweeps = new SweepOptions(DefaultSeeds);
        var command = new Command("replicas", "Runs seeds of replicas alone: many more, of less, in the same time.");
        sweeps.AddTo(command);
        command.SetAction(parsed =>
        {
            var settings = sweeps.Settings(parsed);
            var output = parsed.InvocationConfiguration.Output;
            var progress = new SweepProgress(output, output == Console.Out && !Console.IsOutputRedirected, settings);
            var (seeds, failed) = (0L, 0L);
            var sweep = new SeedSweep<(long Seed, string? Violation)>(
                seed => (seed, (play ?? Play)(seed)), time);
            var wall = sweep.Run(settings, (result, wall) =>
            {
                seeds++;
                if (result.Violation is { } violation)
                {
                    failed++;
                    progress.Clear();
                    output.WriteLine($"seed {result.Seed}: {violation}");
                    output.WriteLine($"  kv-sim replicas --from {result.Seed} --seeds 1");
                }
                progress.Show(seeds, wall, $"{failed} failed");
                return result.Violation is not null;
            });
            progress.Clear();
            output.WriteLine(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"seeds       {seeds}, {failed} with a violation, in {wall.TotalSeconds:F1} s"));
            return failed == 0 ? 0 : 1;
        });
        return command;
    }

    // A run is drawn from 32 bits.
    private static string? Play(long seed) => ChaosRun.Run(unchecked((int)seed), hasHashes: true);
}
