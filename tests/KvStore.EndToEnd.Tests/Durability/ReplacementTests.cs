using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Durability;

/// <summary>A node is lost, and no operator acts.</summary>
[Trait("Category", "Slow")]
public sealed class ReplacementTests
{
    [Fact]
    public async Task A_queue_within_a_small_memory_limit_outlives_a_dead_node_and_stays_empty_when_it_returns()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3, "--set", "kv.limits.memory=16m");
        var leader = await cluster.UntilOneLeaderAsync();
        var dead = cluster.Nodes.Last(node => node != leader);
        await UntilVotersAsync(leader);
        await leader.AskAsync("SET deleted v");
        await cluster.WaitUntilIdenticalAsync(keys: 1);

        await dead.KillAsync();
        await leader.AskAsync("DEL deleted");
        foreach (var jobs in Enumerable.Range(0, 500_000).Chunk(10_000))
        {
            var replies = await leader.AskAllAsync(jobs.SelectMany(static i =>
                (string[])[$"SET job:{i} v", $"LPUSH queue {i}", "RPOP queue", $"DEL job:{i}"]));
            replies.ShouldNotContain(static reply => reply.Contains("OOM", StringComparison.Ordinal));
        }
        await Eventually.AreTrueAsync(async () => (await leader.InfoAsync())["tombstones"] == "0", () => leader.Output);
        await cluster.RestartAsync(dead);

        await UntilVotersAsync(leader);
        await cluster.WaitUntilIdenticalAsync(keys: 0);
        await leader.UntilLoggedAsync($"the voters have forgotten the absent replica {dead.Name}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_emptied_node_or_a_new_one_takes_over_the_vote(bool isSameName)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            3, "--set", "kv.consistency.level=linearizable",
            "--set", $"kv.replication.forget-after={(isSameName ? "1h" : "5s")}");
        var (first, dead) = (cluster.Nodes[0], cluster.Nodes[2]);
        await UntilVotersAsync(first);
        (await first.AskAsync("SET k v")).ShouldBe("OK");

        await dead.KillAsync();
        var successor = await (isSameName ? cluster.RestartAsync(dead, emptied: true) : cluster.AddAsync());
        await Eventually.AreTrueAsync(
            async () => (await first.InfoAsync())["replicas_forgotten_by_vote"] == "1", () => first.Output);
        await UntilVotersAsync(first);
        await cluster.Nodes[1].KillAsync();

        await Eventually.AreTrueAsync(async () => await successor.AskAsync("GET k") == "v", () => successor.Output);
    }

    private static Task UntilVotersAsync(NodeUnderTest node) => Eventually.AreTrueAsync(
        async () => (await node.TalkAsync("KVDATA VOTERS\nKVDATA VOTERS PENDING\n")).Split('\n')
            is [_, _, _, "", "(nil)", ""],
        () => node.Output);
}
