using System.Diagnostics;
using System.Globalization;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>
/// What the README shows is what a new user sees, right after the first start: <c>local</c> begins with nothing, and as
/// soon as it says what to try, every command is run, each 50 ms after the one before: faster than a person types, and
/// as long as a write may take to reach the other nodes.
/// </summary>
[Trait("Category", "Alone")]
[Collection("Alone")]
public sealed class TranscriptTests
{
    /// <summary>What .NET tells a terminal before it prints; a person does not see it.</summary>
    private const string TerminalMode = "\u001b[?1h\u001b=";

    private static int Starts =>
        int.Parse(Environment.GetEnvironmentVariable("KV_COLD_STARTS") ?? "1", CultureInfo.InvariantCulture);

    [ProgramsFact("script")]
    public async Task The_transcript_of_the_README_is_true_from_the_first_moment_on()
    {
        for (var start = 0; start < Starts; start++)
        {
            await using var local = new ReadmeCluster();
            await local.WaitUntilReadyAsync();
            (await RunAsync([.. local.Commands])).ShouldBe(local.Transcript, $"start {start + 1}\n{local.Output}");
            await local.StopAsync();
        }
    }

    // On a terminal of its own, where kv prints what it prints to people.
    private static async Task<string> RunAsync(List<string> commands)
    {
        var file = Path.Combine(DataFolders.Next(), "transcript");
        var lines = new List<string> { "shopt -s expand_aliases" };
        foreach (var command in commands)
        {
            var quoted = command.Replace("'", "'\\''", StringComparison.Ordinal);
            lines.AddRange(["sleep 0.05", $"echo '$ {quoted}'", command]);
        }
        await File.WriteAllLinesAsync(file, lines);
        using var shell = Process.Start(new ProcessStartInfo("script", ["-qefc", $"bash {file}", "/dev/null"])
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        })!;
        var output = await shell.StandardOutput.ReadToEndAsync().WaitAsync(ProductProcess.Patience);
        return output.Replace(TerminalMode, "", StringComparison.Ordinal).Replace("\r", "", StringComparison.Ordinal);
    }
}
