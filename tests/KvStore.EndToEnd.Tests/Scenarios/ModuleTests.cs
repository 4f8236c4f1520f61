using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>The part of the modules' conformance that needs a log, <c>kv</c> or HTTP.</summary>
[Trait("Category", "Gate")]
public sealed class ModuleTests
{
    private static readonly string Reads =
        string.Concat(ModuleSample.All.Select(static s => s.Reading($"k{s.Kind}") + "\n"));

    [Fact]
    public async Task Every_value_is_watched_shown_undone_backed_up_and_exported()
    {
        await using var node = await NodeUnderTest.StartAsync("n1");
        await node.WaitUntilWritableAsync();
        await node.TalkAsync(string.Join('\n', ModuleSample.All.SelectMany(static s => s.Fill($"k{s.Kind}", 300))));
        var cursor = await node.AskAsync("KVWATCH k $");
        await node.TalkAsync(string.Join('\n', ModuleSample.All.Select(static s => s.Adding($"k{s.Kind}", 301))));
        var expected = await node.TalkAsync(Reads);
        var folder = DataFolders.Next();

        var changes = (await node.TalkAsync($"KVWATCH k {cursor}\n")).Split('\n');
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var types = await http.GetStringAsync(BackupApiTests.UriOf(node, "types"));
        foreach (var sample in ModuleSample.All)
        {
            changes.ShouldContain($"k{sample.Kind}");
            types.ShouldContain($"\"type\":\"{sample.Type}\"");
            var shown = await http.GetStringAsync(BackupApiTests.UriOf(node, $"keys/k{sample.Kind}"));
            shown.ShouldContain("\"value\":[[");
        }

        await KvAsync(node, "backup", Path.Combine(folder, "backup"));
        await KvAsync(node, "export", Path.Combine(folder, "keys.jsonl"));
        string[][] recoveries =
        [
            ["restore", "--until", "last-flush"],
            ["restore", Path.Combine(folder, "backup")],
            ["import", Path.Combine(folder, "keys.jsonl")],
        ];
        foreach (var recovery in recoveries)
        {
            (await node.AskAsync("FLUSHALL")).ShouldBe("OK");
            await KvAsync(node, recovery);
            (await node.TalkAsync(Reads)).ShouldBe(expected, customMessage: recovery[^1]);
        }
    }

    private static async Task KvAsync(NodeUnderTest node, params string[] words)
    {
        await using var kv = ProductProcess.Start("kv", [.. words, "--at", $"{node.GatewayPort}"]);
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
    }
}
