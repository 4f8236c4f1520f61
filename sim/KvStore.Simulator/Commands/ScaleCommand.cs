using System.CommandLine;
using System.Globalization;
using KvStore.Core.Slots;
using KvStore.Simulator.Runs;

namespace KvStore.Simulator.Commands;

/// <summary><c>kv-sim scale</c>: the traffic of each node as the cluster grows, as a Markdown table.</summary>
internal static class ScaleCommand
{
    public static Command Create()
    {
        var sizes = new Argument<int[]>("groups")
        {
            Description = "The numbers of groups, of three nodes each.",
            DefaultValueFactory = static _ => [1, 3, 11, 33],
        };
        sizes.Validators.Add(static result =>
        {
            if (result.Tokens.Any(static t => int.TryParse(t.Value, out var n) && n is < 1 or > RangeSet.Ranges))
                result.AddError($"A cluster has 1 to {RangeSet.Ranges} groups.");
        });
        var command = new Command("scale", "Prints what each node sends in a second, idle and under load.") { sizes };
        command.SetAction(parsed =>
        {
            var output = parsed.InvocationConfiguration.Output;
            output.WriteLine("| Nodes | Groups | Load | Messages | Between stores | kB | kB, busiest node |");
            output.WriteLine("|--:|--:|---|--:|--:|--:|--:|");
            foreach (var groups in parsed.GetValue(sizes)!)
            {
                var (idle, loaded) = ScaleRun.Run(groups);
                output.WriteLine(Row(groups, "idle", idle));
                output.WriteLine(Row(groups, "loaded", loaded));
            }
        });
        return command;
    }

    private static string Row(int groups, string load, Traffic sent) => string.Create(
        CultureInfo.InvariantCulture,
        $"| {groups * ScaleRun.GroupSize} | {groups} | {load} | {sent.Messages:F0} | {sent.StoreMessages:F0} "
        + $"| {sent.Bytes / 1000:F1} | {sent.BusiestBytes / 1000:F1} |");
}
