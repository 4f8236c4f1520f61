using System.Text;

namespace KvStore.Node.Tests.Sharding;

/// <summary>Commands cross the borders of groups between real nodes.</summary>
public sealed class RoutedNodeTests : NodeSpec
{
    private const string SecondGroup = "akka.cluster.roles = [kv-group-g2]\n";

    [Fact]
    public async Task A_gateway_without_slots_forwards_commands_and_blocks_in_the_other_group()
    {
        await using var owner = await StartNodeAsync("kv.node.name = owner");
        await using var gateway = await StartNodeAsync(SecondGroup + "kv.node.name = gateway", join: owner);
        using var worker = await gateway.ConnectAsync();
        await worker.GetStream().WriteAsync(Encoding.ASCII.GetBytes("BLPOP jobs 0\n"));
        await AwaitReplyContainingAsync(gateway, "INFO clients\n", "blocked_clients:1");
        (await gateway.TalkAsync("SET a 1\nINCR a\nEVAL \"return redis.call('GET', 'a')\" 0\nDBSIZE\nRPUSH jobs x\n"))
            .ShouldBe("OK\n2\n2\n1\n1\n");
        (await NodeFixture.ReadAsync(worker, 8)).ShouldBe("jobs\nx\n\n");
        (await owner.TalkAsync("GET a\n")).ShouldBe("2\n");
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_node_that_stops_gracefully_fails_no_command_of_another_group()
    {
        await using var leader = await StartNodeAsync("kv.node.name = leader");
        await using var follower = await StartNodeAsync("kv.node.name = follower", join: leader);
        await using var third = await StartNodeAsync("kv.node.name = third", join: follower);
        await AwaitVotersAsync(leader, third);
        await using var gateway = await StartNodeAsync(SecondGroup + "kv.node.name = gateway", join: third);
        await AwaitReplyContainingAsync(gateway, "KVSHARDS STATUS\n", "follower");
        var stopped = new TaskCompletionSource();
        Task[] clients = [.. Enumerable.Range(0, 4).Select(n => CountAsync(gateway, $"n{n}", stopped.Task))];
        await AwaitReplyAsync(follower, "EXISTS n0 n1 n2 n3\n", "4\n");
        await leader.Node.StopAsync();
        stopped.SetResult();
        await Task.WhenAll(clients).WaitAsync(NodeFixture.Patience);
    }

    private static async Task CountAsync(NodeFixture gateway, string key, Task stopped)
    {
        using var client = await gateway.ConnectAsync();
        using var replies = new StreamReader(client.GetStream());
        for (var (count, afterStop) = (1, 0); afterStop < 10; count++)
        {
            afterStop += stopped.IsCompleted ? 1 : 0;
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"INCR {key}\nGET {key}\n"));
            (await replies.ReadLineAsync(), await replies.ReadLineAsync()).ShouldBe(($"{count}", $"{count}"));
        }
    }
}
