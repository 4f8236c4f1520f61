using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Scenarios;

public sealed class FailureTests
{
    [Fact]
    [Trait("Category", "Gate")]
    public async Task The_very_first_writes_after_a_start_reach_every_node()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        foreach (var node in cluster.Nodes)
            (await node.AskAsync($"SET first:{node.Name} here")).ShouldBe("OK");
        await cluster.WaitUntilIdenticalAsync(keys: 3);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task A_killed_node_is_reported_missed_by_nobody_and_catches_up_when_it_is_started_again(int victim)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        var dying = cluster.Nodes[victim];
        var survivors = cluster.Nodes.Where(n => n != dying).ToList();
        (await survivors[0].AskAsync("SET before kill")).ShouldBe("OK");
        await cluster.WaitUntilIdenticalAsync(keys: 1);

        await dying.KillAsync();
        for (var i = 0; i < 200; i++)
            (await survivors[i % 2].AskAsync($"SET after:{i} kill")).ShouldBe("OK");
        foreach (var survivor in survivors)
        {
            await Eventually.AreTrueAsync(
                async () => (await survivor.InfoAsync())["kvstore_members_reachable"] == "2",
                () => $"{survivor.Name} did not report {dying.Name} unreachable:\n{survivor.Output}");
        }

        var returned = await cluster.RestartAsync(dying);
        await returned.WaitUntilReadyAsync(3);
        await cluster.WaitUntilIdenticalAsync(keys: 201);
        await returned.WaitUntilWritableAsync();
        (await returned.AskAsync("SET after return")).ShouldBe("OK");
        await cluster.WaitUntilIdenticalAsync(keys: 202);
    }

    [Fact]
    [Trait("Category", "Slow")]
    [Trait("Category", "Gate")]
    public async Task Writes_do_not_wait_for_a_killed_node_to_be_detected()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(
            3, "--set", "akka.cluster.failure-detector.acceptable-heartbeat-pause=1h");
        var survivor = cluster.Nodes[0];
        await cluster.Nodes[1].KillAsync();

        var replies = await survivor.AskAllAsync(Enumerable.Range(0, 1000).Select(static i => $"SET after:{i} kill"));

        replies.ShouldAllBe(static reply => reply == "OK");
        (await survivor.InfoAsync())["kvstore_members_reachable"].ShouldBe("3", "the failure is not detected yet");
    }

    [Theory]
    [InlineData("SIGTERM")]
    [InlineData("SHUTDOWN")]
    [Trait("Category", "Gate")]
    public async Task A_node_told_to_stop_leaves_and_the_others_forget_it(string how)
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        if (how == "SIGTERM")
            cluster.Nodes[1].Terminate();
        else
            (await cluster.Nodes[1].AskAsync(how)).ShouldBe("OK");
        (await cluster.Nodes[1].WaitForExitAsync()).ShouldBe(0);
        foreach (var node in (NodeUnderTest[])[cluster.Nodes[0], cluster.Nodes[2]])
        {
            await Eventually.AreTrueAsync(
                async () => (await node.InfoAsync())["kvstore_members"] == "2",
                () => $"{node.Name} still has the node that left:\n{node.Output}");
        }
    }
}
