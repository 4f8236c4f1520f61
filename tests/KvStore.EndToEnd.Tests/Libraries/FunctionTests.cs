using KvStore.EndToEnd.Tests.Clients;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>Function libraries across nodes, restarts, backups and imports.</summary>
[Collection(nameof(SharedCluster))]
public sealed class FunctionTests(SharedCluster cluster)
{
    [Fact]
    public async Task Every_node_calls_the_version_that_any_node_has_just_loaded()
    {
        for (var version = 0; version < 30; version++)
        {
            await LoadAsync(version % 3, version);
            foreach (var command in (string[])["FCALL_RO", "FCALL"])
            {
                var replies = await cluster.OnEachNodeAsync(n => cluster.Databases[n].ExecuteAsync(command, "f", 0));
                replies.Select(static reply => (int)reply).ShouldBe([version, version, version]);
            }
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_library_is_imported_backed_up_restored_and_survives_a_crash()
    {
        await LoadAsync(0, version: 7);
        await using var node = await NodeUnderTest.StartAsync("n1");
        await node.WaitUntilWritableAsync();
        var backup = Path.Combine(node.DataFolder, "backup");

        (await KvAsync("import", $"redis://{cluster.Endpoints[1]}/15")).ShouldContain("1 function library imported");
        await KvAsync("backup", backup);
        (await node.AskAsync("FUNCTION FLUSH")).ShouldBe("OK");
        (await KvAsync("restore", "--replace", backup)).ShouldContain("function library lib restored");
        (await KvAsync("restore", "--newer", backup)).ShouldNotContain("library");
        await node.KillAsync();

        await using var restarted = await NodeUnderTest.StartAsync("n1", dataFolder: node.DataFolder);
        await restarted.WaitUntilWritableAsync();
        (await restarted.AskAsync("FCALL_RO f 0")).ShouldBe("7");

        async Task<string> KvAsync(params string[] arguments)
        {
            await using var kv = ProductProcess.Start("kv", [.. arguments, "--at", $"{node.GatewayPort}"]);
            (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
            return kv.Output;
        }
    }

    private async Task LoadAsync(int node, int version) => await cluster.Databases[node].ExecuteAsync(
        "FUNCTION", "LOAD", "REPLACE", $$$"""
        #!lua name=lib
        redis.register_function{function_name='f', callback=function() return {{{version}}} end, flags={'no-writes'}}
        """);
}
