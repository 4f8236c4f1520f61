using System.CommandLine;
using KvStore.Simulator.Commands;
using KvStore.Simulator.Plans;

namespace KvStore.Simulator.Tests.Runs;

/// <summary>Draws plans as <c>kv-sim run</c> does.</summary>
internal static class PlanArguments
{
    public static Func<long, RunPlan> Parse(string arguments)
    {
        var (command, options) = (new Command("run"), new PlanOptions());
        options.AddTo(command);
        var parsed = command.Parse(arguments);
        parsed.Errors.ShouldBeEmpty();
        return seed => options.Draw(parsed, seed);
    }
}
