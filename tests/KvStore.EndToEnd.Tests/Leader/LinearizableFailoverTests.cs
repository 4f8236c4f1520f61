using System.Net;
using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;
using Xunit.Abstractions;

namespace KvStore.EndToEnd.Tests.Leader;

/// <summary>The leader fails at level linearizable. tests/chaos/failover has more faults, clients and rounds.</summary>
public sealed class LinearizableFailoverTests(ITestOutputHelper output)
{
    [Fact]
    public async Task When_the_leader_is_killed_the_other_nodes_see_no_error_and_each_increment_counts_once()
    {
        // The timeout is long, because a busy machine must not look like a lost majority.
        await using var cluster = await ClusterUnderTest.StartAsync(
            3,
            "--set", "kv.consistency.voters=3",
            "--set", "kv.consistency.conditional=linearizable",
            "--set", "kv.consistency.timeout=60s");
        var load = new CounterLoad(output, () => string.Join("\n\n", cluster.Nodes.Select(static n => n.Output)));
        foreach (var node in cluster.Nodes)
        {
            await node.WaitUntilWritableAsync();
            await Eventually.AreTrueAsync(
                async () => await node.TalkAsync("CONSISTENCY all\nDEL nothing\n") == "OK\n0\n",
                () => $"not all nodes vote:\n{node.Output}");
            await load.AddAsync(node.Name, async () =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(IPAddress.Loopback, node.GatewayPort);
                return new NetworkStream(socket, ownsSocket: true);
            });
        }
        await load.UntilProgressAsync();
        var killed = await cluster.UntilOneLeaderAsync();

        await killed.KillAsync();
        await load.FinishAsync();

        var survivors = load.Clients.Where(client => client.Node != killed.Name).ToList();
        survivors.SelectMany(static client => client.Errors).ShouldBeEmpty();
        survivors.ShouldAllBe(static client => !client.WasDisconnected);
        var successor = await cluster.UntilOneLeaderAsync(except: killed);
        load.ShouldExplain(long.Parse(await successor.AskAsync("INCRBY counter 0")));
    }
}
