namespace KvStore.Node.Tests.Store;

public sealed class LargeValueTests : NodeSpec
{
    private const int ValueBytes = 17 << 20;

    [Fact]
    public async Task A_value_longer_than_a_frame_reaches_a_node_that_joins_and_is_committed_in_a_transaction()
    {
        await using var first = await StartNodeAsync("kv.node.name = first");
        await AwaitUpgradeAsync(first);
        (await first.TalkAsync(Set("a", ValueBytes))).ShouldBe("+OK\r\n");

        await using var later = await StartNodeAsync("kv.node.name = later", join: first);
        await AwaitUpgradeAsync(later);
        await AwaitReplyAsync(later, "CONSISTENCY linearizable\nSTRLEN a\n", $"OK\n{ValueBytes}\n");
        (await later.TalkAsync($"CONSISTENCY linearizable\r\nMULTI\r\n{Set("b", ValueBytes)}EXEC\r\n"))
            .ShouldEndWith("*1\r\n+OK\r\n");

        await AwaitReplyAsync(later, "STRLEN b\n", $"{ValueBytes}\n");
    }

    [Fact]
    public async Task Transactions_that_outgrow_their_shared_memory_all_finish()
    {
        await using var node = await StartNodeAsync("kv.limits { request = 8m, input = 32m }");
        var transaction = $"MULTI\r\n{string.Concat(Enumerable.Repeat(Set("a", 500_000), 10))}EXEC\r\n";

        var replies = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => node.TalkAsync(transaction)));

        replies.ShouldAllBe(static reply => reply.Contains("*10\r\n+OK", StringComparison.Ordinal));
    }

    private static string Set(string key, int bytes) =>
        $"*3\r\n$3\r\nSET\r\n$1\r\n{key}\r\n${bytes}\r\n{new string('v', bytes)}\r\n";

    private Task AwaitUpgradeAsync(NodeFixture node) =>
        AwaitReplyAsync(node, "CONFIG GET proto-max-bulk-len\n", "proto-max-bulk-len\n67108864\n\n");
}
