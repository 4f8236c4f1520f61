using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Leader;

/// <summary>An endless script on the leader of three real nodes.</summary>
[Trait("Category", "Slow")]
public sealed class LongScriptTests
{
    [Theory]
    [InlineData("kv.consistency.level=linearizable")]
    [InlineData("kv.gateway.transport=sockets")]
    public async Task Every_node_answers_BUSY_and_kills_a_script_that_came_through_any_node(string setting)
    {
        await using var cluster =
            await ClusterUnderTest.StartAsync(3, "--set", "kv.scripts.time-limit=10m", "--set", setting);
        var leader = await cluster.UntilOneLeaderAsync();
        (await leader.AskAsync("CONFIG SET busy-reply-threshold 10")).ShouldBe("OK");

        foreach (var (caller, killer) in cluster.Nodes.SelectMany(a => cluster.Nodes.Select(b => (a, b))))
        {
            var script = caller.AskAsync("EVAL \"redis.call('set', 'k', 1) while true do end\" 0");
            // A follower is busy only after the leader, where a command that came earlier would wait.
            foreach (var node in cluster.Nodes.OrderBy(node => node == leader))
                await UntilPingSaysAsync(node, "BUSY");
            (await killer.AskAsync("SCRIPT KILL")).ShouldBe("OK");
            (await script).ShouldContain("killed by user");
            foreach (var node in cluster.Nodes)
                await UntilPingSaysAsync(node, "PONG");
            (await leader.AskAsync("EXISTS k")).ShouldBe("0");
        }
    }

    private static Task UntilPingSaysAsync(NodeUnderTest node, string word) => Eventually.AreTrueAsync(
        async () => (await node.AskAsync("PING")).Contains(word, StringComparison.Ordinal),
        () => $"{node.Name} does not answer {word}");
}
