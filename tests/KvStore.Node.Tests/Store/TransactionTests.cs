using System.Net.Sockets;
using System.Text;

namespace KvStore.Node.Tests.Store;

/// <summary>Transactions, watches and waits over real connections.</summary>
public sealed class TransactionTests : NodeSpec
{
    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    [InlineData(1 << 20)]
    public async Task A_transaction_may_come_in_pieces_of_any_size(int piece)
    {
        await using var fixture = await StartNodeAsync();
        // Larger than a segment of the pipe, and more commands than one batch takes.
        var count = piece == 1 ? 3 : 3_000;
        var request = new StringBuilder(Resp("MULTI"));
        for (var i = 0; i < count; i++)
            request.Append(Resp("SET", $"key:{i}", $"value:{i}")).Append(Resp("GET", $"key:{i}"));
        request.Append(Resp("EXEC"));
        var expected = new StringBuilder("+OK\r\n");
        for (var i = 0; i < count; i++)
            expected.Append("+QUEUED\r\n+QUEUED\r\n");
        expected.Append($"*{2 * count}\r\n");
        for (var i = 0; i < count; i++)
            expected.Append($"+OK\r\n${$"value:{i}".Length}\r\nvalue:{i}\r\n");
        using var client = await fixture.ConnectAsync();
        var bytes = Encoding.ASCII.GetBytes(request.ToString());
        var sending = SendAsync(client, bytes, piece);
        (await NodeFixture.ReadAsync(client, expected.Length)).ShouldBe(expected.ToString());
        await sending;
    }

    [Fact]
    public async Task A_client_that_leaves_in_the_middle_changes_nothing()
    {
        await using var fixture = await StartNodeAsync();
        (await fixture.TalkAsync("WATCH a\nMULTI\nSET a 1\n")).ShouldBe("OK\nOK\nQUEUED\n");
        (await fixture.TalkAsync("WATCH a\nGET a\nMULTI\nSET a 2\nEXEC\n")).ShouldBe("OK\n(nil)\nOK\nQUEUED\nOK\n\n");
    }

    [Fact]
    public async Task A_write_on_another_node_breaks_a_watch_when_it_has_come()
    {
        await using var one = await StartNodeAsync("kv.node.name = one");
        await using var two = await StartNodeAsync("kv.node.name = two", join: one);
        await AwaitReplyAsync(two, "GET a\n", "(nil)\n");
        using var client = await one.ConnectAsync();
        (await AskAsync(client, "WATCH a\n", "OK\n")).ShouldBe("OK\n");
        (await two.TalkAsync("SET a two\nWAIT 1 20000\n")).ShouldBe("OK\n1\n");
        (await AskAsync(client, "MULTI\nSET a one\nEXEC\n", "OK\nQUEUED\n(nil)\n")).ShouldBe("OK\nQUEUED\n(nil)\n");
        (await one.TalkAsync("GET a\n")).ShouldBe("two\n");
    }

    [Fact]
    public async Task WAIT_ends_with_its_time_or_its_client_and_keeps_nobody_else_waiting()
    {
        await using var fixture = await StartNodeAsync();
        using var client = await fixture.ConnectAsync();
        (await AskAsync(client, "SET a 1\nWAIT 1 200\n", "OK\n0\n")).ShouldBe("OK\n0\n");
        await client.GetStream().WriteAsync("WAIT 1 0\n"u8.ToArray());
        await AwaitReplyContainingAsync(fixture, "CLIENT LIST\n", "flags=b");
        client.Dispose();
        await AwaitClientCountAsync(fixture, 1);
    }

    [Fact]
    public async Task A_node_that_stops_does_not_wait_for_who_waits()
    {
        var fixture = await StartNodeAsync();
        using var client = await fixture.ConnectAsync();
        await client.GetStream().WriteAsync("WAIT 1 0\n"u8.ToArray());
        await AwaitReplyContainingAsync(fixture, "CLIENT LIST\n", "flags=b");
        await fixture.DisposeAsync();
        (await NodeFixture.ReadToEndAsync(client)).ShouldBe("0\n");
    }

    private static string Resp(params string[] arguments) =>
        $"*{arguments.Length}\r\n" + string.Concat(arguments.Select(static a => $"${a.Length}\r\n{a}\r\n"));

    private static async Task SendAsync(TcpClient client, byte[] bytes, int piece)
    {
        for (var at = 0; at < bytes.Length; at += piece)
            await client.GetStream().WriteAsync(bytes.AsMemory(at, Math.Min(piece, bytes.Length - at)));
    }

    private static async Task<string> AskAsync(TcpClient client, string request, string expected)
    {
        await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes(request));
        return await NodeFixture.ReadAsync(client, expected.Length);
    }
}
