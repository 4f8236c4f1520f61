using System.CommandLine;
using System.Globalization;
using KvStore.Simulator.Commands;

namespace KvStore.Simulator.Tests.Commands;

public sealed class BatchCommandTests
{
    [Theory]
    [InlineData("replicas --from 1 --seeds 1", 0, "1 9")]
    [InlineData("replicas --from 7 --seeds 1", 1, "7 9")]
    [InlineData("replicas --no-such-option", 1, "9")]
    public async Task Every_line_runs_and_one_failure_fails_the_batch(string first, int code, string seeds)
    {
        var played = new List<long>();
        using var input = new StringReader($"{first}\n\nreplicas --from 9 --seeds 1\n");
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var root = new RootCommand { ReplicasCommand.Create(TimeProvider.System, Play) };
        root.Subcommands.Add(BatchCommand.Create(root, input));

        var found = await root.Parse("batch").InvokeAsync(new() { Output = output, Error = output });

        (found, string.Join(' ', played)).ShouldBe((code, seeds));
        output.ToString().ShouldStartWith($"-- kv-sim {first}");

        string? Play(long seed)
        {
            played.Add(seed);
            return seed == 7 ? "contents differ" : null;
        }
    }
}
