namespace KvStore.Node.Tests.Store;

/// <summary>Two nodes that were given unlike limits: what the replica compares is what the gateway applies.</summary>
public sealed class UnlikeLimitsTests : NodeSpec
{
    [Theory]
    [InlineData("key", "1k", "kv.limits.key is 1024 on this node but 65536 on 'first'")]
    [InlineData("value", "1m", "kv.limits.value is 1048576 on this node but 67108864 on 'first'")]
    public async Task The_node_that_came_later_refuses_writes_in_a_line_and_the_first_goes_on(
        string limit, string value, string why)
    {
        await using var first = await StartNodeAsync("kv.node.name = first");
        await using var later =
            await StartNodeAsync($"kv.node.name = later, kv.limits.{limit} = {value}", join: first);
        await AwaitReplyAsync(
            later, "SET k v\n", $"ERR MISCONF {why}. Set the same value on all nodes to resume writes.\n");
        (await later.TalkAsync("INFO replication\n")).ShouldContain($"\nwrites_refused_because:{why}");
        (await first.TalkAsync("SET k v\nGET k\n")).ShouldBe("OK\nv\n");
    }

    [Fact]
    public async Task A_limit_that_is_changed_while_the_nodes_run_applies_to_all_of_them()
    {
        await using var first = await StartNodeAsync("kv.node.name = first");
        await using var later = await StartNodeAsync("kv.node.name = later", join: first);
        await AwaitReplyAsync(later, "SET k v\n", "OK\n");
        (await later.TalkAsync("CONFIG SET maxmemory 100mb\nSET k v\n")).ShouldBe("OK\nOK\n");
        await AwaitReplyAsync(first, "CONFIG GET maxmemory\n", await later.TalkAsync("CONFIG GET maxmemory\n"));
        (await first.TalkAsync("SET k v\n")).ShouldBe("OK\n");
    }
}
