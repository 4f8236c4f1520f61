using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

public sealed class RebalanceTests
{
    private const int Keys = 1_000;

    [Fact]
    [Trait("Category", "Slow")]
    public async Task An_operator_adds_a_group_restores_a_backup_into_both_and_drains_the_first()
    {
        await using var first = await NodeUnderTest.StartAsync("n1");
        await using var second = await NodeUnderTest.StartAsync("n2", seeds: [first.Remoting], more: ["--group", "g2"]);
        await first.WaitUntilWritableAsync();
        await first.AskAllAsync(Enumerable.Range(0, Keys).Select(static n => $"SET k{n} {n}"));
        await Eventually.AreTrueAsync(
            async () => (await second.TalkAsync("KVSHARDS PLAN\n")).Contains("g1 -> g2"), () => second.Output);
        var backup = DataFolders.Next();
        (await KvAsync(second, "backup", backup)).ShouldStartWith($"{Keys} keys");

        await using (var kv = ProductProcess.Start(
            "kv", "rebalance", "--yes", "--throttle", "1", "--at", $"{second.GatewayPort}"))
        {
            await second.WaitForLineAsync(static line => line.Contains("from g1 to g2: copying"));
            await kv.KillAsync();
        }
        (await KvAsync(second, "rebalance", "--throttle", "0")).ShouldEndWith("done; slots: g1 8192, g2 8192");

        (await KvAsync(first, "restore", backup, "--replace")).ShouldBe($"{Keys} keys restored");
        (await first.InfoAsync())["local_keys"].ShouldBe("498");
        (await second.InfoAsync())["local_keys"].ShouldBe("502");

        (await KvAsync(first, "rebalance", "--drain", "g1", "--yes")).ShouldEndWith("g1 is drained: n1 can be stopped");
        await first.KillAsync();
        (await second.AskAllAsync(Enumerable.Range(0, Keys).Select(static n => $"GET k{n}")))
            .ShouldBe(Enumerable.Range(0, Keys).Select(static n => $"{n}"));
        await second.WaitForLineAsync(static line => line.Contains("group g2 now decides the slot map"));
    }

    private static async Task<string> KvAsync(NodeUnderTest node, params string[] words)
    {
        await using var kv = ProductProcess.Start("kv", [.. words, "--at", $"{node.GatewayPort}"]);
        (await kv.WaitForExitAsync()).ShouldBe(0, kv.Output);
        return kv.Output;
    }
}
