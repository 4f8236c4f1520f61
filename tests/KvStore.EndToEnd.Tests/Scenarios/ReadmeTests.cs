using System.Text;
using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>
/// The README's transcript on a machine that may be busy and has only the SDK. A socket replaces <c>nc</c>, and
/// StackExchange.Redis replaces <c>redis-cli</c>. <see cref="TranscriptTests"/> runs those programs themselves.
/// </summary>
public sealed class ReadmeTests
{
    [Fact]
    public async Task Three_processes_give_the_replies_of_the_README()
    {
        await using var local = new ReadmeCluster();
        await local.WaitUntilReadyAsync();
        var shown = new StringBuilder();

        foreach (var command in local.Commands)
        {
            shown.Append("$ ").Append(command).Append('\n').Append(await RunAsync(command));
            await WaitUntilReplicatedAsync(local);
        }

        shown.ToString().ShouldBe(local.Transcript, local.Output);
        await local.StopAsync();
    }

    private static async Task<string> RunAsync(string command) => WordsOf(command) switch
    {
        ["printf", var text, "|", "nc", "localhost", var port] =>
            await NodeUnderTest.TalkAsync(int.Parse(port), text.Replace(@"\n", "\n", StringComparison.Ordinal)),
        ["redis-cli", "-p", var port, "GET", var key] => await GetAsync(port, key),
        ["kv", .. var arguments] => await RunKvAsync(arguments),
        ["alias", _] => "",
        _ => throw new NotSupportedException($"This test cannot run the README's command: {command}"),
    };

    // Every second part is in quotes.
    private static string[] WordsOf(string command) =>
    [
        .. command.Split('\'').SelectMany(
            static (part, i) => i % 2 == 1 ? [part] : part.Split(' ', StringSplitOptions.RemoveEmptyEntries)),
    ];

    private static async Task<string> GetAsync(string port, string key)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync(
            Clients.SharedCluster.Patient(ConfigurationOptions.Parse($"127.0.0.1:{port}")));
        var value = await redis.GetDatabase().StringGetAsync(key);
        return value.IsNull ? "(nil)\n" : $"\"{value}\"\n";
    }

    private static async Task<string> RunKvAsync(string[] arguments)
    {
        await using var kv = ProductProcess.Start("kv", arguments);
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
        return kv.Output + "\n";
    }

    private static Task WaitUntilReplicatedAsync(ReadmeCluster local) => Eventually.AreTrueAsync(
        async () =>
        {
            var digests =
                await Task.WhenAll(local.Ports.Select(static port => NodeUnderTest.TalkAsync(port, "DEBUG DIGEST\n")));
            return Array.TrueForAll(digests, digest => digest == digests[0]);
        },
        () => $"the nodes did not become identical:\n{local.Output}");
}
