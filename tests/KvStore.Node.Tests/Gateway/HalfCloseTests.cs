using System.Net.Sockets;
using System.Text;

namespace KvStore.Node.Tests.Gateway;

/// <summary>What a client has sent last when it ends its input, on each transport.</summary>
public sealed class HalfCloseTests : NodeSpec
{
    [Theory]
    [InlineData("auto")]
    [InlineData("sockets")]
    public async Task A_last_line_runs_after_an_orderly_end_and_nothing_incomplete_does(string transport)
    {
        await using var fixture = await StartNodeAsync($"kv.gateway.transport = {transport}");
        (await fixture.TalkAsync("SET a b")).ShouldBe("OK\n");
        (await fixture.TalkAsync("SET a \"c")).ShouldBe("ERR Protocol error: unbalanced quotes in request\n");
        (await fixture.TalkAsync("*3\r\n$3\r\nSET\r\n$1\r\na\r\n$1\r\nd")).ShouldBeEmpty();
        (await fixture.TalkAsync("QUIT\nSET a e")).ShouldBe("OK\n");

        using (var reset = await BeginLineAsync(fixture, "SET a f"))
            reset.Client.Close(timeout: 0);
        await AwaitClientCountAsync(fixture, 1);
        using var killed = await BeginLineAsync(fixture, "SET a g");
        (await fixture.TalkAsync("CLIENT KILL TYPE normal\n")).ShouldBe("1\n");
        await AwaitClientCountAsync(fixture, 1);

        (await fixture.TalkAsync("PING\nGET a")).ShouldBe("PONG\nb\n");
    }

    [Fact]
    public async Task A_header_beyond_a_limit_is_answered_before_the_body_and_only_once()
    {
        await using var fixture = await StartNodeAsync("kv.limits.value = 1k");
        const string error = "-ERR value of 2000 bytes exceeds kv.limits.value (1024 bytes)\r\n";
        using var client = await fixture.ConnectAsync();
        await client.GetStream().WriteAsync("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2000\r\n"u8.ToArray());
        (await NodeFixture.ReadAsync(client, error.Length)).ShouldBe(error);
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(new string('v', 2000) + "\r\nGET k\r\n"));
        (await NodeFixture.ReadAsync(client, 5)).ShouldBe("$-1\r\n");
    }

    // The reply to PING shows that the node has read the line after it too.
    private static async Task<TcpClient> BeginLineAsync(NodeFixture fixture, string line)
    {
        var client = await fixture.ConnectAsync();
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes("PING\n" + line));
        (await NodeFixture.ReadAsync(client, 5)).ShouldBe("PONG\n");
        return client;
    }
}
