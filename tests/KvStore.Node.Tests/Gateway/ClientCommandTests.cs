using System.Net.Sockets;
using System.Text;

namespace KvStore.Node.Tests.Gateway;

/// <summary>What one client can do to the connections of others, and to the bounds of all.</summary>
public sealed class ClientCommandTests : NodeSpec
{
    [Fact]
    public async Task A_killed_connection_ends_at_once_and_the_others_go_on()
    {
        await using var fixture = await StartNodeAsync();
        using var idle = await fixture.ConnectAsync();
        var id = await AskAsync(idle, "CLIENT ID\n");
        using var other = await fixture.ConnectAsync();
        await AskAsync(other, "PING\n");
        (await fixture.TalkAsync($"CLIENT KILL ID {id}\nCLIENT LIST\nCLIENT KILL ID {id}\n"))
            .ShouldNotContain($"id={id} ", customMessage: "it is off the list with the answer");
        (await NodeFixture.ReadToEndAsync(idle)).ShouldBeEmpty();
        (await AskAsync(other, "PING\n")).ShouldBe("PONG");
    }

    [Fact]
    public async Task A_connection_is_killed_also_while_its_command_waits()
    {
        await using var fixture = await StartNodeAsync();
        using var asleep = await fixture.ConnectAsync();
        var id = await AskAsync(asleep, "CLIENT ID\n");
        await SendAsync(asleep, "DEBUG SLEEP 60\nSET a 1\n");
        await AwaitReplyContainingAsync(fixture, "INFO clients\n", "\nblocked_clients:1\n");
        (await fixture.TalkAsync($"CLIENT KILL ID {id}\n")).ShouldBe("1\n");
        // It ends with a reset, or in order if its batch comes back before the gateway has passed the kill on.
        var replies = "";
        var error = await Record.ExceptionAsync(async () => replies = await NodeFixture.ReadToEndAsync(asleep));
        (replies, error is null or IOException).ShouldBe(("", true));
        (await fixture.TalkAsync("GET a\nINFO clients\n")).ShouldContain("\nblocked_clients:0\n");
    }

    [Fact]
    public async Task A_killed_connection_makes_room_for_another_also_while_its_command_waits()
    {
        await using var fixture = await StartNodeAsync();
        using var waiting = await fixture.ConnectAsync();
        var id = await AskAsync(waiting, "CLIENT ID\n");
        using var operating = await fixture.ConnectAsync();
        await SendAsync(waiting, "PING\nDEBUG SLEEP 60\n");
        (await NodeFixture.ReadAsync(waiting, 5)).ShouldBe("PONG\n", "it does not wait with the command behind it");
        (await AskAsync(operating, "CONFIG SET maxclients 2\n")).ShouldBe("OK");
        (await AskAsync(operating, $"CLIENT KILL ID {id}\n")).ShouldBe("1");
        await AwaitReplyAsync(fixture, "PING\n", "PONG\n");
    }

    [Fact]
    public async Task A_client_that_goes_while_its_command_waits_makes_room_for_another()
    {
        await using var fixture = await StartNodeAsync();
        using var operating = await fixture.ConnectAsync();
        using (var waiting = await fixture.ConnectAsync())
        {
            await SendAsync(waiting, "PING\nWAIT 9 9000000000000000\n");
            (await NodeFixture.ReadAsync(waiting, 5)).ShouldBe("PONG\n");
        }
        (await AskAsync(operating, "CONFIG SET maxclients 2\n")).ShouldBe("OK");
        await AwaitReplyAsync(fixture, "PING\n", "PONG\n");
    }

    [Fact]
    public async Task A_client_that_kills_all_and_itself_is_answered_first()
    {
        await using var fixture = await StartNodeAsync();
        using var other = await fixture.ConnectAsync();
        await AskAsync(other, "PING\n");
        (await fixture.TalkAsync("CLIENT KILL SKIPME no\nPING\n")).ShouldBe("2\n");
        (await NodeFixture.ReadToEndAsync(other)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Replies_are_left_out_where_the_client_wants_none()
    {
        await using var fixture = await StartNodeAsync();
        var replies = await fixture.TalkAsync(
            "CLIENT REPLY OFF\nSET a 1\nGET a\nCLIENT REPLY ON\nCLIENT REPLY SKIP\nINCR a\nGET a\n");
        replies.ShouldBe("OK\n2\n");
    }

    [Fact]
    public async Task A_client_that_sleeps_or_is_paused_goes_on_by_itself()
    {
        await using var fixture = await StartNodeAsync();
        (await fixture.TalkAsync("DEBUG SLEEP 0.2\nPING\n")).ShouldBe("OK\nPONG\n");
        (await fixture.TalkAsync("CLIENT PAUSE 300 WRITE\n")).ShouldBe("OK\n");
        (await fixture.TalkAsync("GET a\n")).ShouldBe("(nil)\n");
        (await fixture.TalkAsync("SET a 1\nGET a\n")).ShouldBe("OK\n1\n");
    }

    [Fact]
    public async Task The_bounds_of_clients_change_while_the_node_runs()
    {
        await using var fixture = await StartNodeAsync("kv.gateway.max-clients = 3");
        (await fixture.TalkAsync("CONFIG GET maxclients timeout\n")).ShouldBe("maxclients\n3\ntimeout\n0\n\n");
        using var client = await fixture.ConnectAsync();
        (await AskAsync(client, "CONFIG SET maxclients 1\n")).ShouldBe("OK");
        using var second = await fixture.ConnectAsync();
        (await NodeFixture.ReadToEndAsync(second)).ShouldBe("-ERR max number of clients reached\r\n");
        (await AskAsync(client, "CONFIG SET maxclients 1 timeout 1\n")).ShouldBe("OK");
        (await NodeFixture.ReadToEndAsync(client)).ShouldBeEmpty("it was idle for a second");
    }

    [Fact]
    public async Task The_settings_say_what_the_node_was_told()
    {
        await using var fixture = await StartNodeAsync("kv.limits.memory = 8m, kv.limits.value = 1m");
        var port = fixture.Node.Endpoints.Gateway!.Port;
        (await fixture.TalkAsync("CONFIG GET port bind maxmemory* append* proto-max-bulk-len\n")).ShouldBe(
            $"appendfsync\neverysec\nappendonly\nno\nbind\n127.0.0.1\nmaxmemory\n8388608\nmaxmemory-clients\n0\n"
            + $"maxmemory-policy\nnoeviction\nmaxmemory-samples\n5\nport\n{port}\nproto-max-bulk-len\n1048576\n\n");
        (await fixture.TalkAsync($"CONFIG SET port {port} appendonly no save ''\nCONFIG SET port 1\n")).ShouldBe(
            "OK\nERR CONFIG SET failed (possibly related to argument 'port') - can't set immutable config; "
            + "set kv.gateway.port in the configuration and restart the node\n");
    }

    [Fact]
    public async Task A_limit_of_memory_holds_from_the_moment_it_is_set()
    {
        await using var fixture = await StartNodeAsync();
        var replies = await fixture.TalkAsync(
            "SETRANGE b 1100000 x\nBITOP NOT b b\nSET a 1\nCONFIG SET maxmemory 1mb\nSET a 2\nGET a\nDEL a\n"
                + "CONFIG SET maxmemory 0\nSET a 3\n");
        replies.ShouldBe(
            "1100001\n1100001\nOK\nOK\nERR OOM command not allowed when used memory > 'maxmemory'.\n1\n1\nOK\nOK\n");
    }

    private static async Task<string> AskAsync(TcpClient client, string line)
    {
        await SendAsync(client, line);
        var answer = new StringBuilder();
        while (await NodeFixture.ReadAsync(client, 1) is var next && next != "\n")
            answer.Append(next);
        return answer.ToString();
    }

    private static Task SendAsync(TcpClient client, string line) =>
        client.GetStream().WriteAsync(Encoding.Latin1.GetBytes(line)).AsTask();
}
