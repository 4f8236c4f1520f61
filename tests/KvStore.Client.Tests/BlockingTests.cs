namespace KvStore.Client.Tests;

public sealed class BlockingTests
{
    private const string Popped = "*2\r\n$1\r\nq\r\n$3\r\njob\r\n";

    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("GET BLPOP", 0)]
    [InlineData("blpop a b 1.5", 1500)]
    [InlineData("BRPOPLPUSH a b 0", -1)]
    [InlineData("BZMPOP 2 1 a MIN", 2000)]
    [InlineData("BLPOP a 1e12", -1)]
    [InlineData("BLPOP a -1", 0)]
    [InlineData("BLPOP a soon", 0)]
    [InlineData("XREAD COUNT 1 block 20 STREAMS a $", 20)]
    [InlineData("XREAD STREAMS BLOCK 5", 0)]
    [InlineData("XREADGROUP GROUP BLOCK 5 STREAMS a >", 0)]
    [InlineData("XREADGROUP GROUP g STREAMS BLOCK 0 STREAMS a >", -1)]
    public void The_wait_of_a_command_is_read_from_its_arguments(string command, long ms) =>
        BlockingTime.Of([.. command.Split(' ')]).ShouldBe(TimeSpan.FromMilliseconds(ms));

    [Fact]
    public async Task Waiting_commands_have_their_own_connections_and_do_not_delay_others()
    {
        using var node = new FakeNode(static request => request == "GET a" ? ":1\r\n" : "");
        await using var client = await ConnectAsync(node);
        var typed = client.ListWaitPopAsync(["q"], TimeSpan.FromSeconds(1.5));
        await node.ReceivesAsync(1);
        var raw = client.ExecuteAsync("BZPOPMIN", "z", 0);
        await node.ReceivesAsync(2);

        (await client.GetAsync("a")).ShouldBe(1);
        node.Received.ShouldBe(["BLPOP q 1.5", "BZPOPMIN z 0", "GET a"]);
        node.Connections.ShouldBe(3);

        await client.DisposeAsync();
        await Should.ThrowAsync<ObjectDisposedException>(() => typed);
        await Should.ThrowAsync<ObjectDisposedException>(() => raw);
    }

    [Fact]
    public async Task A_connection_is_used_again_unless_its_wait_was_cancelled()
    {
        using var node = new FakeNode(static request => request switch
        {
            "BLPOP q 60" => Popped,
            "BRPOP q 60" => "_\r\n",
            _ => "",
        });
        await using var client = await ConnectAsync(node);
        (await client.ListWaitPopAsync(["q"], Minute)).ShouldBe(("q", "job"));
        (await client.ListWaitPopAsync(["q"], Minute, ListEnd.Right)).ShouldBeNull();
        using var cancellation = new CancellationTokenSource();
        var waiting = client.ListWaitPopAsync(["q"], Timeout.InfiniteTimeSpan, cancellation: cancellation.Token);
        await node.ReceivesAsync(3);
        node.Connections.ShouldBe(2);

        await cancellation.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => waiting);
        (await client.ListWaitPopAsync(["q"], Minute)).ShouldNotBeNull();
        node.Connections.ShouldBe(3);
    }

    [Fact]
    public async Task A_lost_reply_is_reported_and_the_command_is_not_sent_again()
    {
        using var node = new FakeNode(static _ => FakeNode.Hangup);
        await using var client = await ConnectAsync(node);

        await Should.ThrowAsync<KvReplyLostException>(() => client.StreamWaitReadAsync("s", "$", Minute));
        node.Received.ShouldBe(["XREAD COUNT 100 BLOCK 60000 STREAMS s $"]);
    }

    [Theory]
    [InlineData(60, 65, false)]
    [InlineData(60, 75, true)]
    [InlineData(0, 3600, false)]
    public async Task The_reply_timeout_starts_after_the_commands_own(int timeout, int elapsed, bool isLost)
    {
        var time = new VirtualTime();
        using var node = new FakeNode(static _ => "");
        var pushed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var connection = await KvConnection.OpenAsync(node.Endpoint, new KvClientOptions { Time = time }, _ =>
        {
            pushed.SetResult();
            return default;
        });
        await connection.CheckAsync();
        // A caller resumes before its request leaves the queue, where PING would time out. The push is read after that.
        node.Push(">1\r\n+done\r\n");
        await pushed.Task;
        _ = connection.ExecuteAsync("BLPOP", "q", timeout);
        await node.ReceivesAsync(1);

        time.Advance(TimeSpan.FromSeconds(elapsed));

        connection.Retired.IsCompleted.ShouldBe(isLost);
    }

    [Fact]
    public async Task A_timeout_of_zero_is_refused_because_the_node_would_wait_for_ever()
    {
        using var node = new FakeNode(static _ => Popped);
        await using var client = await ConnectAsync(node);

        await Should.ThrowAsync<ArgumentOutOfRangeException>(() => client.ListWaitPopAsync(["q"], TimeSpan.Zero));
        node.Received.ShouldBeEmpty();
    }

    private static async Task<KvClient> ConnectAsync(FakeNode node)
    {
        var client = new KvClient($"{node.Endpoint}");
        await client.PingAsync();
        await Eventually.Holds(() => client.Endpoint is not null);
        return client;
    }
}
