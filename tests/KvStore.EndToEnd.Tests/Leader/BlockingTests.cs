using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Leader;

[Trait("Category", "Slow")]
public sealed class BlockingTests : IAsyncLifetime
{
    private readonly List<StreamReader> _clients = [];
    private ClusterUnderTest _cluster = null!;

    public async Task InitializeAsync() => _cluster = await ClusterUnderTest.StartAsync(3);

    public async Task DisposeAsync()
    {
        _clients.ForEach(static client => client.Dispose());
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Waiters_are_served_in_order_and_outlast_a_disconnect_a_killed_leader_and_a_stopped_one()
    {
        var leader = await _cluster.UntilOneLeaderAsync();
        var (one, other) = (_cluster.Nodes.First(n => n != leader), _cluster.Nodes.Last(n => n != leader));
        foreach (var node in _cluster.Nodes)
            await node.WaitUntilWritableAsync();
        var (gone, goneOnLeader) = (await BlockAsync(one, 1), await BlockAsync(leader, 1));
        var (first, second) = (await BlockAsync(other, 1), await BlockAsync(leader, 2));
        var third = await BlockAsync(one, 2);

        gone.Dispose();
        goneOnLeader.Dispose();
        await UntilBlockedAsync(one, 1);
        await UntilBlockedAsync(leader, 1);
        (await other.AskAsync("RPUSH q a b")).ShouldBe("2");
        (await ReadAsync(first), await ReadAsync(second)).ShouldBe(("a", "b"));
        (await ReadAsync(await SendAsync(other, "BLPOP empty 0.05"))).ShouldBe("(nil)");

        await leader.KillAsync();
        var successor = await _cluster.UntilOneLeaderAsync(except: leader);
        (await other.AskAsync("RPUSH q c")).ShouldBe("1");
        (await ReadAsync(third)).ShouldBe("c");

        var follower = successor == one ? other : one;
        var (stays, leaves) = (await BlockAsync(follower, 1), await BlockAsync(successor, 1));
        successor.Terminate();
        (await ReadAsync(leaves)).ShouldStartWith("ERR LOADING ");
        (await successor.WaitForExitAsync()).ShouldBe(0, successor.Output);
        (await follower.AskAsync("RPUSH q d")).ShouldBe("1");
        (await ReadAsync(stays)).ShouldBe("d");
    }

    private static async Task<string?> ReadAsync(StreamReader client) =>
        await client.ReadLineAsync().WaitAsync(ProductProcess.Patience);

    private static Task UntilBlockedAsync(NodeUnderTest node, int clients) => Eventually.AreTrueAsync(
        async () => (await node.InfoAsync())["blocked_clients"] == $"{clients}",
        () => $"{node.Name} does not have {clients} blocked clients:\n{node.Output}");

    private async Task<StreamReader> BlockAsync(NodeUnderTest node, int blockedAfterwards)
    {
        var client = await SendAsync(node, "BLMOVE q taken LEFT LEFT 0");
        await UntilBlockedAsync(node, blockedAfterwards);
        return client;
    }

    private async Task<StreamReader> SendAsync(NodeUnderTest node, string line)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, node.GatewayPort);
        await socket.SendAsync(Encoding.ASCII.GetBytes(line + "\n"));
        _clients.Add(new StreamReader(new NetworkStream(socket, ownsSocket: true)));
        return _clients[^1];
    }
}
