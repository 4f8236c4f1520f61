using System.Text;

namespace KvStore.Node.Tests.Gateway;

public sealed class LongCommandTests : NodeSpec
{
    private const int Keys = 200_000;

    [Fact]
    public async Task Others_are_served_while_a_command_walks_over_all_keys()
    {
        await using var node = await StartNodeAsync();
        await FillAsync(node);
        using var walker = await node.ConnectAsync();
        using var other = await node.ConnectAsync();
        // The other client sees that the walk has begun, and the walker has no answer yet. It may come too late for
        // that, so they try again.
        await AwaitAssertAsync(async () =>
        {
            await walker.GetStream().WriteAsync("KEYS nothing*\n"u8.ToArray());
            await other.GetStream().WriteAsync("CLIENT LIST\nPING\n"u8.ToArray());
            var list = "";
            while (!list.EndsWith("PONG\n", StringComparison.Ordinal))
                list += await NodeFixture.ReadAsync(other, 1);
            var isInterleaved = walker.Available == 0 && list.Contains("cmd=keys", StringComparison.Ordinal);
            (await NodeFixture.ReadAsync(walker, 1)).ShouldBe("\n");
            await walker.GetStream().WriteAsync("PING\n"u8.ToArray());
            (await NodeFixture.ReadAsync(walker, 5)).ShouldBe("PONG\n");
            isInterleaved.ShouldBeTrue();
        }, interval: TimeSpan.FromMilliseconds(1));
    }

    private static async Task FillAsync(NodeFixture node)
    {
        var lines = new StringBuilder();
        for (var i = 0; i < Keys; i++)
            lines.Append("SET key:").Append(i).Append(" 1\n");
        (await node.TalkAsync(lines.ToString())).Length.ShouldBe(3 * Keys);
    }
}
