using System.Text.Json;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

/// <summary>Settings that change while a node runs, and the file that keeps them.</summary>
[Trait("Category", "Slow")]
public sealed class SettingsTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task What_was_changed_is_kept_in_the_file_and_a_signal_has_it_read_again()
    {
        await File.WriteAllTextAsync(_file, "# by hand\nkv.gateway.max-clients = 50\n");
        await using var node = await NodeUnderTest.StartAsync("n1", more: ["--config", _file]);
        await node.WaitUntilReadyAsync(1);
        (await node.AskAsync("CONFIG SET maxclients 60 timeout 90")).ShouldBe("OK");
        (await node.AskAsync("CONFIG REWRITE")).ShouldBe("OK");
        (await node.AskAsync("CONFIG SET timeout 120")).ShouldBe("OK");
        (await node.AskAsync("CONFIG REWRITE")).ShouldBe("OK");
        var lines = await File.ReadAllLinesAsync(_file);
        lines[..2].ShouldBe(["# by hand", "kv.gateway.max-clients = 50"]);
        lines[3..^1].ShouldBe(["kv.gateway.idle-timeout = 120s", "kv.gateway.max-clients = 60"]);

        await File.AppendAllTextAsync(_file, "kv.gateway.max-clients = 70\n");
        node.HangUp();
        await Eventually.AreTrueAsync(
            async () => await MaxClientsAsync(node) == "70", static () => "the file was not taken over");
        await File.AppendAllTextAsync(_file, "kv.gateway.max-clients = many\n");
        node.HangUp();
        await node.WaitForLineAsync(
            static l => l.Contains("configuration not reloaded", StringComparison.Ordinal));
        (await MaxClientsAsync(node)).ShouldBe("70");
    }

    [Fact]
    public async Task Without_a_file_there_is_nothing_to_rewrite()
    {
        await using var node = await NodeUnderTest.StartAsync("n1");
        await node.WaitUntilReadyAsync(1);
        (await node.AskAsync("CONFIG REWRITE")).ShouldBe("ERR The server is running without a config file");
    }

    [Fact]
    public async Task What_is_logged_may_be_JSON_and_says_who_has_administered_the_node()
    {
        await using var node = await NodeUnderTest.StartAsync("n1", more: ["--set", "kv.logging.format=json"]);
        await node.WaitUntilReadyAsync(1);
        (await node.AskAsync("ACL SETUSER eve on >secret")).ShouldBe("OK");
        var line = await node.WaitForLineAsync(static l => l.Contains("ACL SETUSER", StringComparison.Ordinal));
        var logged = JsonDocument.Parse(line).RootElement;
        logged.GetProperty("level").GetString().ShouldBe("INFO");
        logged.GetProperty("message").GetString()!
            .ShouldMatch(
                "^client 127.0.0.1:[0-9]+ \\(user 'default'\\) ran ACL SETUSER eve \\(redacted\\) \\(redacted\\)$");
        logged.GetProperty("time").GetDateTime().ShouldBeGreaterThan(DateTime.UnixEpoch);
    }

    private static async Task<string> MaxClientsAsync(NodeUnderTest node) =>
        (await node.TalkAsync("CONFIG GET maxclients\n")).Split('\n')[1];
}
