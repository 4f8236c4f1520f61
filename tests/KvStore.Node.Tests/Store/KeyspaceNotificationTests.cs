using System.Net.Sockets;
using System.Text;

namespace KvStore.Node.Tests.Store;

/// <summary>Every node applies every change, and tells its own subscribers of it.</summary>
public sealed class KeyspaceNotificationTests : NodeSpec
{
    [Fact]
    public async Task Each_node_notifies_its_own_subscribers_once_with_the_event_of_the_command()
    {
        const string notify = "kv.notify-keyspace-events = EA, kv.node.name = ";
        var clock = new ForwardClock();
        await using var here = await StartNodeAsync(notify + "here", time: clock);
        await using var there = await StartNodeAsync(notify + "there", join: here, time: clock);
        await AwaitNamedEventsAsync(here, there);
        using var local = await ListenAsync(here);
        using var remote = await ListenAsync(there);

        (await here.TalkAsync("INCR hits\nEXPIRE hits 100\n")).ShouldBe("1\n1\n");
        await ExpectAsync(local, "incrby hits", "expire hits");
        await ExpectAsync(remote, "incrby hits", "expire hits");

        clock.Forward(TimeSpan.FromSeconds(100));
        await ExpectAsync(local, "expired hits");
        await ExpectAsync(remote, "expired hits");
        (await there.TalkAsync("CONFIG GET notify-keyspace-events\n")).ShouldBe("notify-keyspace-events\nAE\n\n");
    }

    [Fact]
    public async Task Nothing_is_published_unless_it_is_chosen()
    {
        await using var fixture = await StartNodeAsync();
        using var client = await ListenAsync(fixture);
        await fixture.TalkAsync("SET a 1\nPUBLISH __keyevent@0__:end x\n");
        await ExpectAsync(client, "end x");
    }

    // A node serves before gossip has spread its subscription to the topic. Until then it gets writes by backfill,
    // which carries no event names. WAIT ensures that no backfill is left to overtake the next write.
    private async Task AwaitNamedEventsAsync(NodeFixture writer, NodeFixture reader)
    {
        using var probe = await ListenAsync(reader, "incrby");
        await AwaitAssertAsync(async () =>
        {
            (await writer.TalkAsync("INCR probe\nWAIT 1 0\n")).ShouldEndWith("\n1\n");
            probe.Available.ShouldBePositive();
        });
    }

    private static async Task<TcpClient> ListenAsync(NodeFixture fixture, string events = "*")
    {
        var client = await fixture.ConnectAsync();
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"PSUBSCRIBE __keyevent@0__:{events}\n"));
        var answer = $"psubscribe __keyevent@0__:{events} 1\n";
        (await NodeFixture.ReadAsync(client, answer.Length)).ShouldBe(answer);
        return client;
    }

    private static async Task ExpectAsync(TcpClient client, params string[] events)
    {
        var expected = string.Concat(events.Select(static e => $"pmessage __keyevent@0__:* __keyevent@0__:{e}\n"));
        (await NodeFixture.ReadAsync(client, expected.Length)).ShouldBe(expected);
    }
}
