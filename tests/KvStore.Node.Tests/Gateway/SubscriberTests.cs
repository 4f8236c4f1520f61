using System.Net.Sockets;
using System.Text;
using KvStore.Node.Tests.Disk;

namespace KvStore.Node.Tests.Gateway;

/// <summary>
/// Messages over real sockets: they reach connections that wait, that are busy, and that do not read.
/// </summary>
public sealed class SubscriberTests : NodeSpec
{
    [Fact]
    public async Task A_message_reaches_a_connection_that_waits_for_input()
    {
        await using var fixture = await StartNodeAsync();
        using var client = await SubscribeAsync(fixture, "SUBSCRIBE news\n", "subscribe news 1\n");
        (await fixture.TalkAsync("PUBLISH news hello\nPUBLISH x x\nPUBLISH news \"and more\"\n")).ShouldBe("1\n0\n1\n");
        await ExpectAsync(client, "message news hello\nmessage news and more\n");
        // It reads on as before.
        await SendAsync(client, "PING\nUNSUBSCRIBE\nGET a\n");
        await ExpectAsync(client, "PONG\nunsubscribe news 0\n(nil)\n");
    }

    [Fact]
    public async Task A_message_is_sent_between_the_pieces_of_a_request()
    {
        await using var fixture = await StartNodeAsync();
        using var client = await SubscribeResp3Async(fixture);
        await SendAsync(client, "*2\r\n$4\r\nECHO\r\n$10\r\n01234");
        (await fixture.TalkAsync("PUBLISH x 1\n")).ShouldBe("1\n");
        await ExpectAsync(client, ">3\r\n$7\r\nmessage\r\n$1\r\nx\r\n$1\r\n1\r\n");
        await SendAsync(client, "56789\r\n");
        await ExpectAsync(client, "$10\r\n0123456789\r\n");
    }

    [Fact]
    public async Task A_message_does_not_wait_for_a_command_that_does()
    {
        var folder = Directory.CreateTempSubdirectory("kvstore-subscriber-");
        try
        {
            var disk = new FaultyDisk(folder.FullName);
            await using var fixture = await StartNodeAsync(
                $"kv.durability = on, kv.data-folder = \"{folder.FullName}\"", disk: (disk, disk.Replica));
            using var client = await SubscribeResp3Async(fixture);
            disk.HoldSyncs();
            await SendAsync(client, "*1\r\n$4\r\nSAVE\r\n");
            await AwaitReplyContainingAsync(fixture, "INFO clients\n", "blocked_clients:1");
            for (var i = 0; i < 3; i++)
            {
                (await fixture.TalkAsync($"PUBLISH x {i}\n")).ShouldBe("1\n");
                await ExpectAsync(client, $">3\r\n$7\r\nmessage\r\n$1\r\nx\r\n$1\r\n{i}\r\n");
            }
            disk.ReleaseSyncs();
            await ExpectAsync(client, "+OK\r\n");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task Many_messages_come_in_order_between_whole_replies()
    {
        const int count = 20_000;
        await using var fixture = await StartNodeAsync();
        using var client = await SubscribeResp3Async(fixture);
        var reading = ReadLinesAsync(client, count);
        var publishing = fixture.TalkAsync(Repeat(0, count, static i => $"PUBLISH x {i}\n"));
        for (var i = 0; i < count; i += 100)
            await SendAsync(client, Repeat(i, 100, static n => $"*2\r\n$4\r\nECHO\r\n$6\r\n{n:000000}\r\n"));
        (await publishing).ShouldBe(Repeat(0, count, static _ => "1\n"));
        var (messages, replies) = await reading;
        messages.ShouldBe(Enumerable.Range(0, count));
        replies.ShouldBe(Enumerable.Range(0, count));
    }

    [Fact]
    public async Task A_subscriber_that_does_not_read_is_disconnected_and_the_others_get_everything()
    {
        await using var fixture = await StartNodeAsync("kv.limits.subscriber = 1m");
        using var slow = await SubscribeAsync(fixture, "SUBSCRIBE news\n", "subscribe news 1\n");
        using var quick = await SubscribeAsync(fixture, "SUBSCRIBE news\n", "subscribe news 1\n");
        var message = new string('m', 50_000);
        for (var i = 0; ; i++)
        {
            var receivers = await fixture.TalkAsync($"PUBLISH news {message}\n");
            await ExpectAsync(quick, $"message news {message}\n");
            if (receivers == "1\n")
                break;
            i.ShouldBeLessThan(10_000, "more than the system's buffers hold");
        }
        await AwaitClientCountAsync(fixture, 2);
        (await fixture.TalkAsync("INFO stats\n")).ShouldContain("client_output_buffer_limit_disconnections:1");
    }

    [Fact]
    public async Task A_monitor_is_sent_each_command_of_the_others_as_it_is_executed()
    {
        await using var fixture = await StartNodeAsync();
        using var monitor = await SubscribeAsync(fixture, "MONITOR\n", "OK\n");
        await fixture.TalkAsync("SET a 1\nSET b 2\n");
        using var lines = new StreamReader(monitor.GetStream());
        (await lines.ReadLineAsync().WaitAsync(NodeFixture.Patience)).ShouldEndWith("] \"SET\" \"a\" \"1\"");
        (await lines.ReadLineAsync().WaitAsync(NodeFixture.Patience)).ShouldEndWith("] \"SET\" \"b\" \"2\"");
    }

    [Fact]
    public async Task A_subscriber_that_stays_behind_is_disconnected_before_all_of_its_room_is_taken()
    {
        await using var fixture = await StartNodeAsync(
            "kv.limits.subscriber = 100m\nkv.limits.subscriber-soft = 64k\nkv.limits.subscriber-soft-time = 1s");
        using var slow = await SubscribeAsync(fixture, "SUBSCRIBE news\n", "subscribe news 1\n");
        // More than the system's buffers hold.
        var message = $"PUBLISH news {new string('m', 60_000)}\n";
        for (var i = 0; i < 300; i++)
            await fixture.TalkAsync(message);
        await AwaitClientCountAsync(fixture, 1);
    }

    [Fact]
    public async Task A_subscriber_for_which_messages_always_wait_is_answered_all_the_same()
    {
        const int length = 100_000;
        const int waiting = 200;
        await using var fixture = await StartNodeAsync();
        using var client = await SubscribeResp3Async(fixture);
        using var publisher = await fixture.ConnectAsync();
        var publish = $"*3\r\n$7\r\nPUBLISH\r\n$1\r\nx\r\n${length}\r\n{new string('m', length)}\r\n";
        var message = $">3\r\n$7\r\nmessage\r\n$1\r\nx\r\n${length}\r\n{new string('m', length)}\r\n";
        await SendAsync(publisher, Repeat(0, waiting, _ => publish));
        await ExpectAsync(publisher, Repeat(0, waiting, static _ => ":1\r\n"));
        await SendAsync(client, "*1\r\n$4\r\nPING\r\n");
        // Another one comes for each that is read, so that there is no end to them.
        for (var i = 0; await NodeFixture.ReadAsync(client, 7) != "+PONG\r\n"; i++)
        {
            i.ShouldBeLessThan(10 * waiting);
            await NodeFixture.ReadAsync(client, message.Length - 7);
            await SendAsync(publisher, publish);
            await ExpectAsync(publisher, ":1\r\n");
        }
    }

    [Fact]
    public async Task Subscriptions_end_with_their_connection_however_it_ends()
    {
        await using var fixture = await StartNodeAsync();
        using var quits = await SubscribeAsync(fixture, "SUBSCRIBE news\n", "subscribe news 1\n");
        using var leaves = await SubscribeAsync(fixture, "PSUBSCRIBE n*\n", "psubscribe n* 1\n");
        using var breaks = await SubscribeAsync(fixture, "SSUBSCRIBE news\n", "ssubscribe news 1\n");
        (await fixture.TalkAsync("CLIENT LIST\n")).ShouldContain(" flags=P db=0 sub=1 psub=0 ssub=0 ");
        await SendAsync(quits, "QUIT\n");
        (await NodeFixture.ReadToEndAsync(quits)).ShouldBe("OK\n");
        leaves.Close();
        breaks.Client.LingerState = new LingerOption(true, 0);
        breaks.Close();
        await AwaitReplyAsync(fixture, "PUBSUB CHANNELS\nPUBSUB NUMPAT\nPUBSUB SHARDCHANNELS\n", "\n0\n\n");
    }

    [Fact]
    public async Task A_subscriber_may_listen_for_longer_than_others_may_be_idle()
    {
        await using var fixture = await StartNodeAsync();
        using var idle = await fixture.ConnectAsync();
        using var client = await SubscribeAsync(fixture, "SUBSCRIBE news\n", "subscribe news 1\n");
        using var publisher = await SubscribeResp3Async(fixture);
        // Not before, or one of them could be closed before it has said anything.
        await SendAsync(idle, "CONFIG SET timeout 1\n");
        (await NodeFixture.ReadToEndAsync(idle)).ShouldBe("OK\n");
        await SendAsync(publisher, "*3\r\n$7\r\nPUBLISH\r\n$4\r\nnews\r\n$5\r\nhello\r\n");
        await ExpectAsync(publisher, ":1\r\n");
        await ExpectAsync(client, "message news hello\n");
        await SendAsync(client, "UNSUBSCRIBE\n");
        (await NodeFixture.ReadToEndAsync(client)).ShouldBe("unsubscribe news 0\n");
    }

    [Fact]
    public async Task A_stopping_node_ends_subscribers_too()
    {
        var fixture = await StartNodeAsync();
        using var client = await SubscribeAsync(fixture, "SUBSCRIBE news\n", "subscribe news 1\n");
        await fixture.DisposeAsync();
        (await NodeFixture.ReadToEndAsync(client)).ShouldBe("");
    }

    private static async Task<TcpClient> SubscribeAsync(NodeFixture fixture, string request, string answer)
    {
        var client = await fixture.ConnectAsync();
        await SendAsync(client, request);
        // What HELLO says comes before.
        var read = new StringBuilder();
        while (!read.ToString().EndsWith(answer, StringComparison.Ordinal))
            read.Append(await NodeFixture.ReadAsync(client, 1));
        return client;
    }

    private static Task<TcpClient> SubscribeResp3Async(NodeFixture fixture) => SubscribeAsync(
        fixture,
        "HELLO 3\n*2\r\n$9\r\nSUBSCRIBE\r\n$1\r\nx\r\n",
        ">3\r\n$9\r\nsubscribe\r\n$1\r\nx\r\n:1\r\n");

    private static string Repeat(int from, int count, Func<int, string> text) =>
        string.Concat(Enumerable.Range(from, count).Select(text));

    private static async Task SendAsync(TcpClient client, string bytes) =>
        await client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(bytes));

    private static async Task ExpectAsync(TcpClient client, string expected) =>
        (await NodeFixture.ReadAsync(client, expected.Length)).ShouldBe(expected);

    /// <summary>Reads messages on channel x and replies to ECHO, whose numbers come in lines of their own.</summary>
    private static async Task<(List<int> Messages, List<int> Replies)> ReadLinesAsync(TcpClient client, int count)
    {
        var (messages, echoes) = (new List<int>(), new List<int>());
        var reader = new StreamReader(client.GetStream(), Encoding.Latin1);
        while (messages.Count < count || echoes.Count < count)
        {
            if (await LineAsync() is not ['>', ..])
            {
                echoes.Add(int.Parse(await LineAsync()));
                continue;
            }
            foreach (var expected in (string[])["$7", "message", "$1", "x"])
                (await LineAsync()).ShouldBe(expected);
            await LineAsync();
            messages.Add(int.Parse(await LineAsync()));
        }
        return (messages, echoes);

        async Task<string> LineAsync() => (await reader.ReadLineAsync().WaitAsync(NodeFixture.Patience))!;
    }
}
