using System.Text;

namespace KvStore.Engine.Tests.Transport;

public sealed class DirectFrameTests
{
    [Fact]
    public async Task A_frame_needs_an_association_and_names_its_sender()
    {
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync();
        Record(b);
        a.Endpoint.TrySendDirect(b.Address, [.. "early"u8]).ShouldBeFalse();

        await AssociateAsync(a, b);
        a.Endpoint.TrySendDirect(b.Address, [.. "direct"u8]).ShouldBeTrue();

        (await b.ReceiveAsync()).ShouldBe($"direct from {a.Address}");
    }

    [Fact]
    public async Task A_changed_byte_is_never_delivered_and_frames_take_the_next_association()
    {
        using var proxy = new TestProxy();
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync(proxy.Settings);
        proxy.ForwardTo(b.Endpoint.BoundPort);
        Record(b);
        await AssociateAsync(a, b);

        proxy.Damage("xxxxxxxx"u8.ToArray());
        a.Endpoint.TrySendDirect(b.Address, [.. "xxxxxxxxxxxx"u8]).ShouldBeTrue();
        (await b.FirstWarningAsync()).ShouldContain("does not match its checksum");
        (await a.SendUntilReceivedAsync(b, "again")).ShouldBe("again");
        a.Endpoint.TrySendDirect(b.Address, [.. "intact"u8]).ShouldBeTrue();

        var next = await b.ReceiveAsync();
        while (next is "again")
            next = await b.ReceiveAsync();
        next.ShouldBe($"intact from {a.Address}");
    }

    [Fact]
    public async Task A_frame_that_cannot_be_read_closes_the_connection_with_a_warning()
    {
        await using var a = await TestNode.StartAsync();
        await using var b = await TestNode.StartAsync();
        b.Endpoint.OnDirect = static (_, _) => throw new FormatException("no message of a link");
        await AssociateAsync(a, b);

        a.Endpoint.TrySendDirect(b.Address, [0]).ShouldBeTrue();

        (await b.FirstWarningAsync()).ShouldContain("no message of a link");
        b.Counters.Malformed.ShouldBe(1);
    }

    private static void Record(TestNode node) => node.Endpoint.OnDirect =
        (from, content) => node.Inbox.Tell($"{Encoding.ASCII.GetString(content)} from {from}");

    private static async Task AssociateAsync(TestNode from, TestNode to)
    {
        from.Send(to, "first");
        (await to.ReceiveAsync()).ShouldBe("first");
    }
}
