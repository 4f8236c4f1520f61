using System.Text;

namespace KvStore.Node.Tests.Gateway;

/// <summary>The clients of a node that is told to stop.</summary>
public sealed class PlannedStopTests : NodeSpec
{
    [Theory]
    [InlineData(true, "leader")]
    [InlineData(false, "leader")]
    [InlineData(true, "linearizable")]
    public async Task A_busy_one_gets_no_error_and_no_command_runs_without_its_reply(bool isAtLeader, string level)
    {
        await using var a = await StartNodeAsync("kv.node.name = a, kv.consistency.voters = 2");
        await using var b = await StartNodeAsync("kv.node.name = b, kv.consistency.voters = 2", join: a);
        await AwaitReplyAsync(b, "KVCLUSTER LEADER a\nCONSISTENCY linearizable\nDEL count\n", "OK\nOK\n0\n");
        var (stopping, other) = isAtLeader ? (a, b) : (b, a);
        using var client = await stopping.ConnectAsync();
        using var replies = new StreamReader(client.GetStream());
        (await AskAsync($"CONSISTENCY {level}")).ShouldBe("OK");

        var (stop, count) = (stopping.Node.StopAsync(), 0);
        while (await AskAsync("INCR count") is { } reply)
            reply.ShouldBe($"{++count}");
        await stop;

        await AwaitReplyAsync(other, "CONSISTENCY one\nINCRBY count 0\n", $"OK\n{count}\n");

        async Task<string?> AskAsync(string command)
        {
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(command + "\n"));
            return await replies.ReadLineAsync().WaitAsync(NodeFixture.Patience);
        }
    }

    [Fact]
    public async Task KvStores_own_client_is_told_that_nothing_more_runs()
    {
        await using var node = await StartNodeAsync();
        using var client = await node.ConnectAsync();
        await client.GetStream().WriteAsync("HELLO 3\r\nPING\r\n"u8.ToArray());
        await NodeFixture.ReadAsync(client, 1);

        await node.Node.StopAsync();

        (await NodeFixture.ReadToEndAsync(client)).ShouldEndWith("+PONG\r\n>1\r\n+stopping\r\n");
    }
}
