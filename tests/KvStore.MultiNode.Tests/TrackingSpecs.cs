using System.Net;
using System.Net.Sockets;
using System.Text;

namespace KvStore.MultiNode.Tests;

/// <summary>CLIENT TRACKING on real connections to one node, with writes on another.</summary>
[Trait("Category", "Gate")]
public sealed class TrackingSpecs : StoreSpec
{
    [Fact]
    public async Task Writes_on_another_node_invalidate_in_both_modes()
    {
        var nodes = await StartStoresAsync(2);
        var writer = nodes[0].Client;
        using var reader = await Connection.OpenAsync(nodes[1], "TRACKING ON");
        using var broadcast = await Connection.OpenAsync(nodes[1], "TRACKING ON BCAST PREFIX h");

        foreach (var change in (string[])["HSET h a 1 b 2", "EXPIRE h 1000", "PERSIST h", "HDEL h a", "DEL h"])
        {
            await reader.SendAsync("HSTRLEN h none", ":0\r\n");
            await writer.TalkAsync(change + "\n");
            await reader.ExpectAsync(Invalidate("h"));
            await broadcast.ExpectAsync(Invalidate("h"));
        }
        await writer.TalkAsync("FLUSHALL\n");
        await reader.ExpectAsync(">2\r\n$10\r\ninvalidate\r\n_\r\n");
        await broadcast.ExpectAsync(">2\r\n$10\r\ninvalidate\r\n_\r\n");

        // On one of the two nodes, the leader runs this transaction for a follower.
        for (var i = 0; i < nodes.Length; i++)
        {
            using var forwarding = await Connection.OpenAsync(nodes[i], "TRACKING ON");
            await forwarding.SendAsync(
                $"MULTI\r\nEXISTS k{i}\r\nINCR n{i}\r\nEXEC", "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n:0\r\n:1\r\n");
            await nodes[1 - i].Client.TalkAsync($"SET k{i} 1\n");
            await forwarding.ExpectAsync(Invalidate($"k{i}"));
        }

        reader.Dispose();
        await AwaitAssertAsync(async () =>
            (await nodes[1].Client.TalkAsync("INFO clients\n")).ShouldContain("tracking_clients:1"));
    }

    private static string Invalidate(string key) => $">2\r\n$10\r\ninvalidate\r\n*1\r\n${key.Length}\r\n{key}\r\n";

    private sealed class Connection : IDisposable
    {
        private readonly TcpClient _client = new();

        public static async Task<Connection> OpenAsync(SpecNode node, string tracking)
        {
            var connection = new Connection();
            await connection._client.ConnectAsync(IPAddress.Loopback, node.GatewayPort);
            await connection.SendAsync($"CLIENT REPLY SKIP\r\nHELLO 3\r\nCLIENT {tracking}", "+OK\r\n");
            return connection;
        }

        public async Task SendAsync(string lines, string expected)
        {
            await _client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(lines + "\r\n"));
            await ExpectAsync(expected);
        }

        public async Task ExpectAsync(string expected)
        {
            var bytes = new byte[expected.Length];
            await _client.GetStream().ReadExactlyAsync(bytes).AsTask().WaitAsync(SpecNode.Patience);
            Encoding.ASCII.GetString(bytes).ShouldBe(expected);
        }

        public void Dispose() => _client.Dispose();
    }
}
