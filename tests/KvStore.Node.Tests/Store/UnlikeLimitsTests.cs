namespace KvStore.Node.Tests.Store;

/// <summary>Two nodes that were given unlike limits: what the replica compares is what the gateway applies.</summary>
public sealed class UnlikeLimitsTests : NodeSpec
{
    [Theory]
    [InlineData("key", "1k", "kv.limits.key is 1024 on this node but 65536 on 'first'")]
    [InlineData("value", "1m", "kv.limits.value is 1048576 on this node but 8388608 on 'first'")]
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
    public async Task A_limit_that_is_changed_while_the_nodes_run_has_to_be_changed_on_all_of_them()
    {
        await using var first = await StartNodeAsync("kv.node.name = first");
        await using var later = await StartNodeAsync("kv.node.name = later", join: first);
        await AwaitReplyAsync(later, "SET k v\n", "OK\n");
        (await later.TalkAsync("CONFIG SET maxmemory 100mb\n")).ShouldBe("OK\n");
        const string why = "ERR MISCONF kv.limits.memory is 104857600 on this node but 0 on 'first'. "
            + "Set the same value on all nodes to resume writes.\n";
        await AwaitReplyAsync(later, "SET k v\n", why);
        (await first.TalkAsync("SET k v\nCONFIG SET maxmemory 100mb\n")).ShouldBe("OK\nOK\n");
        await AwaitReplyAsync(later, "SET k v\n", "OK\n");
    }
}
