using System.Net.Sockets;
using KvStore.Client;
using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

[Trait("Category", "Gate")]
public sealed class ResumedClientTests
{
    private const int Callers = 10, Calls = 300;

    [Fact]
    public async Task Clients_of_a_killed_leader_get_one_reply_each_through_KvClient_and_the_proxy()
    {
        await using var cluster = await ClusterUnderTest.StartAsync(3);
        var leader = await cluster.UntilOneLeaderAsync();
        var nodes = string.Join(
            ',', cluster.Nodes.OrderBy(node => node != leader).Select(static node => $"127.0.0.1:{node.GatewayPort}"));
        var port = ReservedPorts.Next();
        await using var proxy = ProductProcess.Start("kv", "proxy", "--listen", $"{port}", "--at", nodes);
        await proxy.UntilLoggedAsync("listening");
        await using var own = new KvClient(nodes);
        await using var other = await ConnectionMultiplexer.ConnectAsync(
            SharedCluster.Patient(ConfigurationOptions.Parse($"127.0.0.1:{port}")));
        var redis = other.GetDatabase();
        await using var plain = new KvClient($"127.0.0.1:{port},resumesSessions=false");
        var pops = Task.WhenAll(own.ExecuteAsync("BLPOP", "jobs", 0), plain.ExecuteAsync("BLPOP", "jobs", 0));

        const string Script = "redis.call('incr', 'runs') return redis.error_reply('RENEW the lease')";
        (await Should.ThrowAsync<KvErrorException>(own.ExecuteAsync("EVAL", Script, 0))).Code.ShouldBe("ERR");
        ((long)await own.GetAsync("runs")).ShouldBe(1);
        using var subscriber = await SubscribeAsync(port);
        var survivor = cluster.Nodes.First(node => node != leader);
        await using var publisher = new KvClient($"127.0.0.1:{survivor.GatewayPort}");

        var published = PublishAsync(publisher, until: pops);
        var counts = await Task.WhenAll(Enumerable.Range(0, 2 * Callers).Select(async caller =>
        {
            var seen = new List<long>();
            for (var call = 0; call < Calls; call++)
            {
                var increment = caller % 2 == 0 ? own.IncrementAsync("n") : redis.StringIncrementAsync("n");
                seen.Add(await increment);
                if (seen[^1] == Callers * Calls)
                    await leader.KillAsync();
            }
            return seen;
        }));

        counts.SelectMany(static seen => seen).Order().ShouldBe(Enumerable.Sequence(1L, 2 * Callers * Calls, 1));
        await own.ExecuteAsync("RPUSH", "jobs", "one", "two");
        (await pops).Select(static pop => (string?)pop.Items[1].Value).ShouldBe(["one", "two"], ignoreOrder: true);
        foreach (var number in Enumerable.Range(0, await published))
            (await ReadLinesAsync(subscriber, 7)).ShouldBe($"*3 $7 message $1 c ${$"{number}".Length} {number}");
    }

    // A library would subscribe again by itself.
    private static async Task<StreamReader> SubscribeAsync(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync("127.0.0.1", port);
        var reader = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        await socket.SendAsync("SUBSCRIBE c\r\n"u8.ToArray());
        (await ReadLinesAsync(reader, 6)).ShouldBe("*3 $9 subscribe $1 c :1");
        return reader;
    }

    private static async Task<int> PublishAsync(KvClient client, Task until)
    {
        var count = 0;
        for (; !until.IsCompleted && count < 100_000; count++)
        {
            await client.PublishAsync("c", count);
            await client.GetAsync("n");
        }
        return count;
    }

    private static async Task<string> ReadLinesAsync(StreamReader reader, int count)
    {
        var lines = new string?[count];
        for (var i = 0; i < count; i++)
            lines[i] = await reader.ReadLineAsync().WaitAsync(ProductProcess.Patience);
        return string.Join(' ', lines);
    }
}
