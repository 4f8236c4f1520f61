using System.Security.Cryptography;
using System.Text;

namespace KvStore.MultiNode.Tests;

/// <summary>
/// Publish/subscribe, scripts and keyspace events across nodes. Starting a cluster takes seconds, so each test checks
/// several things in turn.
/// </summary>
[Trait("Category", "Gate")]
public sealed class SubscriberSpecs : StoreSpec
{
    private const int Count = 500;

    [Fact]
    public async Task Counts_messages_events_and_monitors_span_the_cluster()
    {
        var nodes = await StartStoresAsync(3);
        var clients = Array.ConvertAll(nodes, static node => node.Client);
        await AwaitLinksAsync(clients);

        await SubscribersAreCountedAndReachedAsync(clients);
        for (var writer = 0; writer < clients.Length; writer++)
        {
            var reader = clients[(writer + 1) % clients.Length];
            await MessagesFollowWritesAsync(clients[writer], reader, $"w{writer}");
            await EventsHaveTheirNamesAsync(clients[writer], reader, $"e{writer}");
            await MonitorShowsOwnClientsAsync(clients[writer]);
        }

        await CrashAsync(nodes[2]);
        await clients[0].SubscribeAsync("SUBSCRIBE late\n");
        (await clients[1].TalkAsync("PUBLISH late x\n")).ShouldBe("1\n");
        await AwaitAssertAsync(async () => (await clients[0].TalkAsync("PUBLISH news x\n")).ShouldBe("2\n"));
    }

    [Fact]
    public async Task A_script_is_known_on_every_node_until_it_is_flushed()
    {
        var nodes = await StartStoresAsync(3);
        var clients = Array.ConvertAll(nodes, static node => node.Client);
        await AwaitLinksAsync(clients);

        for (var i = 0; i < 30; i++)
        {
            var (first, second) = (clients[i % 3], clients[(i + 1 + (i / 3 % 2)) % 3]);
            var (loaded, evaluated, piped) = ($"return {i}", $"return {i} + 0", $"return {i} * 1");
            await first.TalkAsync($"SCRIPT LOAD \"{loaded}\"\n");
            (await second.TalkAsync($"EVALSHA_RO {Digest(loaded)} 0\n")).ShouldBe($"{i}\n");
            await first.TalkAsync($"EVAL \"{evaluated}\" 0\n");
            (await second.TalkAsync($"EVALSHA_RO {Digest(evaluated)} 0\n")).ShouldBe($"{i}\n");
            // Without the first reply, nothing but the gateway keeps the two in order.
            (await first.TalkAsync($"CLIENT REPLY SKIP\nSCRIPT LOAD \"{piped}\"\nEVALSHA {Digest(piped)} 0\n"))
                .ShouldBe($"{i}\n");
        }

        await clients[1].TalkAsync("SCRIPT FLUSH\n");
        foreach (var client in clients)
            (await client.TalkAsync($"EVALSHA_RO {Digest("return 0")} 0\n")).ShouldContain("NOSCRIPT");

        await clients[0].TalkAsync("SCRIPT LOAD \"return 42\"\n");
        await CrashAsync(nodes[0]);
        await AwaitReachableAsync(nodes[1], nodes[2]);
        (await clients[2].TalkAsync($"EVALSHA {Digest("return 42")} 0\n")).ShouldBe("42\n");
    }

    [Fact]
    public async Task A_node_that_joins_learns_the_scripts_and_subscribers()
    {
        var first = (await StartStoresAsync(1))[0];
        await first.Client.TalkAsync("SCRIPT LOAD \"return 42\"\n");
        await first.Client.SubscribeAsync("SUBSCRIBE news\n");

        var joined = await StartStoreAsync("joined", ReserveAddresses(1)[0], [first.Proxy]);

        var commands = $"EVALSHA_RO {Digest("return 42")} 0\nPUBLISH news x\n";
        await AwaitAssertAsync(async () => (await joined.Client.TalkAsync(commands)).ShouldBe("42\n1\n"));
    }

    private static string Digest(string script) =>
        Convert.ToHexStringLower(SHA1.HashData(Encoding.ASCII.GetBytes(script)));

    private static async Task<string> WordsAsync(SpecClient client, string line) =>
        string.Join(' ', (await client.TalkAsync(line + "\n")).Split('\n', StringSplitOptions.RemoveEmptyEntries));

    // A node may serve before it has heard from every other.
    private async Task AwaitLinksAsync(SpecClient[] clients)
    {
        foreach (var client in clients)
            await client.SubscribeAsync("SSUBSCRIBE linked\n");
        foreach (var client in clients)
            await AwaitAssertAsync(async () => (await client.TalkAsync("SPUBLISH linked x\n")).ShouldBe("3\n"));
    }

    private async Task SubscribersAreCountedAndReachedAsync(SpecClient[] clients)
    {
        var subscribers = new List<SpecMessages>();
        foreach (var client in clients)
            subscribers.Add(await client.SubscribeAsync("SUBSCRIBE news\n"));
        (await WordsAsync(clients[0], "PUBSUB NUMSUB news")).ShouldBe("news 3");
        await clients[1].SubscribeAsync("PSUBSCRIBE other*\nSUBSCRIBE only\n");
        (await WordsAsync(clients[2], "PUBSUB NUMPAT\nPUBSUB CHANNELS o*\nPUBLISH others x")).ShouldBe("1 only 1");
        var sharded = await clients[2].SubscribeAsync("SSUBSCRIBE news\n");
        (await WordsAsync(clients[1], "PUBSUB SHARDNUMSUB news\nPUBSUB SHARDCHANNELS n*")).ShouldBe("news 1 news");

        var numbers = Enumerable.Range(0, Count).ToList();
        (await clients[0].TalkAsync(string.Concat(numbers.Select(static i => $"PUBLISH news {i}\n"))))
            .ShouldBe(string.Concat(Enumerable.Repeat("3\n", Count)));
        (await clients[0].TalkAsync("SPUBLISH news sharded\n")).ShouldBe("1\n");
        var expected = numbers.ConvertAll(static i => $"message news {i}");
        foreach (var subscriber in subscribers)
            await AwaitAssertAsync(() => subscriber.Read().ShouldBe(expected));
        await AwaitAssertAsync(() => sharded.Read().ShouldBe(["smessage news sharded"]));
    }

    private static async Task MessagesFollowWritesAsync(SpecClient writer, SpecClient reader, string key)
    {
        var subscriber = await reader.SubscribeAsync($"SUBSCRIBE {key}\n");
        for (var i = 1; i <= 60; i++)
        {
            var received = subscriber.NextAsync();
            var written = writer.TalkAsync((i % 3) switch
            {
                0 => $"SET {key} {i}\nPUBLISH {key} x\n",
                1 => $"MULTI\nSET {key} {i}\nPUBLISH {key} x\nEXEC\n",
                _ => $"INCR {key}\nPUBLISH {key} x\n",
            });
            await received;
            (await reader.TalkAsync($"GET {key}\n")).ShouldBe($"{i}\n");
            await written;
        }
    }

    private async Task EventsHaveTheirNamesAsync(SpecClient writer, SpecClient reader, string key)
    {
        await reader.TalkAsync("CONFIG SET notify-keyspace-events KA\n");
        // Until gossip has spread a new node's subscription to the topic, its writes come by backfill, without names.
        var probe = await reader.SubscribeAsync($"SUBSCRIBE __keyspace@0__:probe:{key}\n");
        await AwaitAssertAsync(async () =>
        {
            await writer.TalkAsync($"SETEX probe:{key} 100 1\nINCR probe:{key}\n");
            probe.Read().Select(static line => line.Split(' ')[^1]).ToHashSet().IsSupersetOf(["expire", "incrby"])
                .ShouldBeTrue();
        });
        var subscriber = await reader.SubscribeAsync($"PSUBSCRIBE __keyspace@0__:{key}*\n");
        string[] commands = ["INCR #", "EXPIRE # 100", "RENAME # #2", "HSET #h a 1 b 2", "SET # v PX 100000", "DEL #"];
        foreach (var command in commands)
        {
            var received = subscriber.NextAsync();
            await writer.TalkAsync(command.Replace("#", key, StringComparison.Ordinal) + "\n");
            await received;
        }

        await AwaitAssertAsync(() => subscriber.Read().Select(static line => line.Split(' ')[^1])
            .ShouldBe(["incrby", "expire", "rename_from", "rename_to", "hset", "set", "expire", "del"]));
        await reader.TalkAsync("CONFIG SET notify-keyspace-events \"\"\n");
    }

    private static async Task MonitorShowsOwnClientsAsync(SpecClient client)
    {
        var monitor = await client.SubscribeAsync("MONITOR\n");

        await client.TalkAsync("INCR m\nMULTI\nDECR m\nEXEC\n");

        monitor.Read().Select(static line => line[(line.IndexOf(']', StringComparison.Ordinal) + 2)..])
            .SkipWhile(static command => command == "\"MONITOR\"")
            .ShouldBe(["\"INCR\" \"m\"", "\"MULTI\"", "\"DECR\" \"m\"", "\"EXEC\""]);
    }
}
