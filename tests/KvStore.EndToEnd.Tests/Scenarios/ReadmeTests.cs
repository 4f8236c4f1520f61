using System.Diagnostics;
using System.Text;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>
/// The README's transcript on a machine that may be busy and has only the SDK. <see cref="TranscriptTests"/> runs it in
/// a shell.
/// </summary>
public sealed class ReadmeTests
{
    [Fact]
    public async Task Three_processes_give_the_replies_of_the_README()
    {
        await using var local = new ReadmeCluster();
        await local.WaitUntilReadyAsync();
        var shown = new StringBuilder();
        var alive = local.Ports.ToList();

        foreach (var command in local.Commands.ToList())
        {
            shown.Append("$ ").Append(command).Append('\n').Append(await RunAsync(command));
            if (command.StartsWith("kill ", StringComparison.Ordinal))
                alive.RemoveAt(0);
            await WaitUntilReplicatedAsync(local, alive);
        }

        shown.ToString().ShouldBe(local.Transcript, local.Output);
        await local.StopAsync();
    }

    private static async Task<string> RunAsync(string command) => command.Split(' ') switch
    {
        ["kv", .. var arguments] => await RunKvAsync(arguments),
        ["kill", "-9", var pid, ..] => Kill(int.Parse(pid)),
        ["alias", _] => "",
        _ => throw new NotSupportedException($"This test cannot run the README's command: {command}"),
    };

    private static string Kill(int pid)
    {
        using var node = Process.GetProcessById(pid);
        node.Kill();
        return "";
    }

    private static async Task<string> RunKvAsync(string[] arguments)
    {
        await using var kv = ProductProcess.Start("kv", arguments);
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
        return kv.Output + "\n";
    }

    private static Task WaitUntilReplicatedAsync(ReadmeCluster local, List<int> ports) => Eventually.AreTrueAsync(
        async () =>
        {
            var digests =
                await Task.WhenAll(ports.Select(static port => NodeUnderTest.TalkAsync(port, "DEBUG DIGEST\n")));
            return Array.TrueForAll(digests, digest => digest == digests[0]);
        },
        () => $"the nodes did not become identical:\n{local.Output}");
}
