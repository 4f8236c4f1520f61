using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Node.Observation;

namespace KvStore.Node.Tests.Gateway;

public sealed class GatewayTests : NodeSpec
{
    [LinuxFact]
    public async Task CONFIG_SET_gives_new_connections_a_keepalive()
    {
        await using var fixture = await StartNodeAsync("kv.gateway.tcp-keepalive = 0s");
        (await fixture.TalkAsync("CONFIG SET tcp-keepalive 100\n")).ShouldBe("OK\n");
        await AwaitKeepAliveAsync(fixture);
    }

    [Fact]
    public async Task CONFIG_SET_ignores_the_output_limit_of_replicas_and_refuses_to_change_the_others()
    {
        await using var fixture = await StartNodeAsync();
        Task<string> SetAsync(string limits) =>
            fixture.TalkAsync($"CONFIG SET client-output-buffer-limit '{limits}'\n");
        (await SetAsync("normal 0 0 0 replica 1gb 0 0 pubsub 32mb 8mb 60")).ShouldBe("OK\n");
        (await SetAsync("pubsub 64mb 8mb 60")).ShouldContain("set kv.limits.subscriber");
        (await SetAsync("normal 1mb 0 0")).ShouldContain("not supported for normal clients");
        (await SetAsync("replica 1gb")).ShouldContain("it takes a class");
    }

    [LinuxFact]
    public async Task A_client_that_vanishes_without_an_end_is_noticed()
    {
        await using var fixture = await StartNodeAsync("kv.gateway.tcp-keepalive = 100s");
        (await fixture.TalkAsync("CONFIG GET tcp-keepalive\n")).ShouldBe("tcp-keepalive\n100\n\n");
        await AwaitKeepAliveAsync(fixture);
    }

    [Fact]
    public async Task Commands_in_one_write_are_answered_in_order_people_in_text_and_programs_in_RESP()
    {
        await using var fixture = await StartNodeAsync();
        (await fixture.TalkAsync("SET a 1\nINCR a\n*2\r\n$3\r\nGET\r\n$1\r\na\r\nINCR a\nGET none\n"))
            .ShouldBe("OK\n2\n$1\r\n2\r\n:3\r\n$-1\r\n");
        (await fixture.TalkAsync("PING\r\nGET a\r\n")).ShouldBe("+PONG\r\n$1\r\n3\r\n");
    }

    [Fact]
    public async Task A_browser_is_shown_the_door_and_the_operator_is_told_once_a_minute()
    {
        await using var fixture = await StartNodeAsync("akka.loglevel = WARNING");
        var warnings = WatchWarnings(fixture, containing: "HTTP");
        foreach (var request in (string[])["POST /", "GET /", "PUT /a", "OPTIONS /"])
        {
            var headers = $"{request} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 20\r\n\r\n";
            (await fixture.TalkAsync(headers + "SET a broken\r\n")).ShouldBeEmpty();
        }
        (await fixture.TalkAsync("DBSIZE\n")).ShouldBe("0\n");
        $"{(await warnings.ExpectMsgAsync<Warning>()).Message}".ShouldContain("the connection from 127.0.0.1:");
        warnings.HasMessages.ShouldBeFalse();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(4096)]
    public async Task A_request_may_arrive_in_pieces_of_any_size(int piece)
    {
        await using var fixture = await StartNodeAsync();
        var value = new string('v', piece == 1 ? 300 : 100_000);
        var request = Encoding.ASCII.GetBytes(
            $"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${value.Length}\r\n{value}\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n");
        using var client = await fixture.ConnectAsync();
        for (var at = 0; at < request.Length; at += piece)
            await client.GetStream().WriteAsync(request.AsMemory(at, Math.Min(piece, request.Length - at)));
        var expected = $"+OK\r\n${value.Length}\r\n{value}\r\n";
        (await NodeFixture.ReadAsync(client, expected.Length)).ShouldBe(expected);
    }

    [Fact]
    public async Task Replies_far_larger_than_the_output_bound_come_whole_and_in_order()
    {
        await using var fixture = await StartNodeAsync();
        var value = new string('v', 200_000);
        var script = new StringBuilder($"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${value.Length}\r\n{value}\r\n");
        for (var i = 0; i < 100; i++)
            script.Append($"*2\r\n$3\r\nGET\r\n$1\r\nk\r\n*2\r\n$4\r\nECHO\r\n$3\r\n{i:000}\r\n");
        var expected = new StringBuilder("+OK\r\n");
        for (var i = 0; i < 100; i++)
            expected.Append($"${value.Length}\r\n{value}\r\n$3\r\n{i:000}\r\n");
        (await fixture.TalkAsync(script.ToString())).ShouldBe(expected.ToString());
    }

    [Fact]
    public async Task A_protocol_error_is_said_and_ends_the_connection()
    {
        await using var fixture = await StartNodeAsync();
        using var client = await fixture.ConnectAsync();
        await client.GetStream().WriteAsync("*1\r\n$4\r\nPING\r\n*1\r\n!4\r\nPING\r\n"u8.ToArray());
        (await NodeFixture.ReadToEndAsync(client)).ShouldBe("+PONG\r\n-ERR Protocol error: expected '$', got '!'\r\n");
    }

    [Fact]
    public async Task What_is_beyond_a_limit_is_refused_by_name_and_the_connection_goes_on()
    {
        await using var fixture = await StartNodeAsync("kv.limits.value = 1k");
        var big = new string('x', 5_000_000);
        var answer = await fixture.TalkAsync(
            $"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${big.Length}\r\n{big}\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\n");
        answer.ShouldContain("kv.limits.value");
        answer.ShouldStartWith("-ERR");
        answer.ShouldEndWith("$-1\r\n");
    }

    [Fact]
    public async Task Clients_that_stop_half_way_or_leave_in_the_middle_of_a_reply_leave_nothing_behind()
    {
        await using var fixture = await StartNodeAsync();
        await fixture.TalkAsync($"SET big {new string('v', 60_000)}\n");
        var waiting = new List<TcpClient>();
        for (var i = 0; i < 20; i++)
        {
            var half = await fixture.ConnectAsync();
            await half.GetStream().WriteAsync("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$1000\r\nabc"u8.ToArray());
            waiting.Add(half);
            var reader = await fixture.ConnectAsync();
            await reader.GetStream()
                .WriteAsync(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("GET big\n", 200))));
            await NodeFixture.ReadAsync(reader, 100);
            reader.Client.LingerState = new LingerOption(true, 0);
            reader.Close();
        }
        await AwaitClientCountAsync(fixture, 21);
        foreach (var half in waiting)
            half.Dispose();
        await AwaitClientCountAsync(fixture, 1);
        (await fixture.TalkAsync("EXISTS k\n")).ShouldBe("0\n");
    }

    [Fact]
    public async Task One_client_more_than_allowed_is_told_so()
    {
        await using var fixture = await StartNodeAsync("kv.gateway.max-clients = 2");
        using var first = await fixture.ConnectAsync();
        await first.GetStream().WriteAsync("PING\n"u8.ToArray());
        await NodeFixture.ReadAsync(first, 5);
        using var second = await fixture.ConnectAsync();
        await second.GetStream().WriteAsync("PING\n"u8.ToArray());
        await NodeFixture.ReadAsync(second, 5);
        using var third = await fixture.ConnectAsync();
        (await NodeFixture.ReadToEndAsync(third)).ShouldBe("-ERR max number of clients reached\r\n");
        first.Dispose();
        await AwaitReplyAsync(fixture, "PING\n", "PONG\n");
    }

    [Fact]
    public async Task What_all_clients_have_sent_of_incomplete_requests_is_bounded()
    {
        await using var fixture = await StartNodeAsync("kv.limits.request = 1m\nkv.limits.input = 1m");
        using var first = await fixture.ConnectAsync();
        using var second = await fixture.ConnectAsync();
        var part = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$900000\r\n" + new string('v', 800_000);
        await first.GetStream().WriteAsync(Encoding.ASCII.GetBytes(part));
        await AwaitAssertAsync(() => fixture.Node.Endpoints.Status!.Clients.InputBytes.ShouldBeGreaterThan(799_999));
        await second.GetStream().WriteAsync(Encoding.ASCII.GetBytes(part));
        (await NodeFixture.ReadAsync(second, 4)).ShouldBe("-ERR");
        // It is gone with what it held, and the first may end its request.
        await first.GetStream().WriteAsync(Encoding.ASCII.GetBytes(new string('v', 100_000) + "\r\n"));
        (await NodeFixture.ReadAsync(first, 5)).ShouldBe("+OK\r\n");
        await AwaitAssertAsync(() =>
        {
            var clients = fixture.Node.Endpoints.Status!.Clients;
            clients.InputBytes.ShouldBeLessThan(100_000);
            clients.Ended.ShouldContain(new EndedFigure("input", 1));
        });
    }

    [Fact]
    public async Task A_client_that_asked_to_be_spared_stays_when_all_hold_too_much_input()
    {
        await using var fixture = await StartNodeAsync("kv.limits.request = 1m\nkv.limits.input = 1m");
        using var other = await fixture.ConnectAsync();
        using var spared = await fixture.ConnectAsync();
        var set = Encoding.ASCII.GetBytes($"*3\r\n$3\r\nSET\r\n$1\r\na\r\n$900000\r\n{new string('v', 900_000)}\r\n");
        await other.GetStream().WriteAsync(set.AsMemory(0, 800_000));
        await AwaitAssertAsync(() => fixture.Node.Endpoints.Status!.Clients.InputBytes.ShouldBeGreaterThan(798_999));
        await spared.GetStream().WriteAsync("CLIENT NO-EVICT ON\r\n"u8.ToArray());
        await spared.GetStream().WriteAsync(set);
        (await NodeFixture.ReadAsync(spared, 10)).ShouldBe("+OK\r\n+OK\r\n");
    }

    [Fact]
    public async Task A_client_that_is_idle_for_too_long_is_closed()
    {
        var clock = new HeldClock();
        await using var fixture = await StartNodeAsync("kv.gateway.idle-timeout = 1s", time: clock);
        clock.Stop();
        using var client = await fixture.ConnectAsync();
        await client.GetStream().WriteAsync("PING\n"u8.ToArray());
        (await NodeFixture.ReadAsync(client, 5)).ShouldBe("PONG\n");

        clock.Resume();

        (await NodeFixture.ReadToEndAsync(client)).ShouldBeEmpty();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_blocked_client_is_not_idle()
    {
        await using var fixture = await StartNodeAsync();
        using var waiter = await fixture.ConnectAsync();
        await waiter.GetStream().WriteAsync("BLPOP q 0\n"u8.ToArray());
        await AwaitAssertAsync(
            async () => (await fixture.TalkAsync("INFO clients\n")).ShouldContain("blocked_clients:1"));
        using var idle = await fixture.ConnectAsync();
        await idle.GetStream().WriteAsync("CONFIG SET timeout 1\n"u8.ToArray());
        (await NodeFixture.ReadToEndAsync(idle)).ShouldBe("OK\n");

        (await fixture.TalkAsync("RPUSH q a\nLLEN q\n")).ShouldBe("1\n0\n");

        (await NodeFixture.ReadAsync(waiter, 4)).ShouldBe("q\na\n");
    }

    [Fact]
    public async Task A_client_that_does_not_take_its_replies_is_closed()
    {
        await using var fixture = await StartNodeAsync("kv.gateway.write-timeout = 1s");
        await fixture.TalkAsync($"SET big {new string('v', 60_000)}\n");
        using var client = await fixture.ConnectAsync();
        await client.GetStream()
            .WriteAsync(Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("GET big\n", 1_000))));
        await AwaitClientCountAsync(fixture, 1);
    }

    [Fact]
    public async Task A_stopping_node_ends_idle_connections_at_once()
    {
        var fixture = await StartNodeAsync();
        using var client = await fixture.ConnectAsync();
        await client.GetStream().WriteAsync("PING\n"u8.ToArray());
        await NodeFixture.ReadAsync(client, 5);
        await fixture.DisposeAsync();
        (await NodeFixture.ReadToEndAsync(client)).ShouldBe("");
    }

    private async Task AwaitKeepAliveAsync(NodeFixture fixture)
    {
        using var client = await fixture.ConnectAsync();
        var (node, other) = (fixture.Node.Endpoints.Gateway!.Port, ((IPEndPoint)client.Client.LocalEndPoint!).Port);
        // The node's end of the connection is established, has nothing to send, and its keepalive timer runs.
        var line = $"0100007F:{node:X4} 0100007F:{other:X4} 01 00000000:00000000 02:";
        await AwaitAssertAsync(async () => (await File.ReadAllTextAsync("/proc/net/tcp")).ShouldContain(line));
    }
}
