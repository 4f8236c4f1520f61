namespace KvStore.Client.Tests;

public sealed class TransactionTests
{
    private const string Queued = "+QUEUED\r\n";

    [Fact]
    public async Task Commands_leave_between_MULTI_and_EXEC_and_get_their_own_replies()
    {
        using var node = new FakeNode(static request => request switch
        {
            "MULTI" => "+OK\r\n",
            "EXEC" => "*2\r\n:4\r\n-WRONGTYPE no hash\r\n",
            _ => Queued,
        });
        await using var client = new KvClient($"{node.Endpoint}");
        await using var transaction = client.CreateTransaction();
        var sum = transaction.IncrementAsync("stock", -1);
        var set = transaction.HashSetAsync("string", "field", 7);
        node.Received.ShouldBeEmpty();
        (await transaction.CommitAsync()).ShouldBeTrue();
        (await sum).ShouldBe(4);
        await Should.ThrowAsync<KvErrorException>(() => set);
        node.Received.ShouldBe(["MULTI", "INCRBY stock -1", "HSET string field 7", "EXEC"]);
        Should.Throw<InvalidOperationException>(() => { _ = transaction.GetAsync("late"); });
    }

    [Fact]
    public async Task A_watched_key_that_was_changed_cancels_the_commands()
    {
        using var node = new FakeNode(static request => request switch
        {
            "GET stock" => "$1\r\n5\r\n",
            "EXEC" => "_\r\n",
            "SET stock 4" => Queued,
            _ => "+OK\r\n",
        });
        await using var client = new KvClient($"{node.Endpoint}");
        // A connection is used again only where it is to the node that the client has.
        await Eventually.Holds(() => client.Endpoint is not null);
        await using var transaction = client.CreateTransaction();
        Should.Throw<InvalidOperationException>(() => transaction.Node);
        await transaction.WatchAsync("stock");
        var stock = (long)await transaction.Node.GetAsync("stock");
        var set = transaction.SetAsync("stock", stock - 1);
        (await transaction.CommitAsync()).ShouldBeFalse();
        await Should.ThrowAsync<OperationCanceledException>(() => set);
        node.Received.ShouldBe(["WATCH stock", "GET stock", "MULTI", "SET stock 4", "EXEC"]);

        // The next one finds the connection as if it were new.
        await transaction.DisposeAsync();
        await using var next = client.CreateTransaction();
        await next.WatchAsync("more");
        node.Received.Skip(5).ShouldBe(["RESET", "WATCH more"]);
        node.Connections.ShouldBe(2);
    }

    [Fact]
    public async Task A_command_that_would_change_the_connection_of_all_is_refused()
    {
        using var node = new FakeNode(static _ => Queued);
        await using var client = new KvClient($"{node.Endpoint}");
        await using var transaction = client.CreateTransaction();
        Should.Throw<ArgumentException>(() => { _ = transaction.ExecuteAsync("select", 3); });
    }

    [Fact]
    public async Task A_command_that_can_not_be_queued_is_named_and_nothing_is_executed()
    {
        using var node = new FakeNode(static request => request switch
        {
            "MULTI" => "+OK\r\n",
            "EXEC" => "-EXECABORT Transaction discarded because of previous errors.\r\n",
            _ => "-ERR unknown command 'NOPE'\r\n",
        });
        await using var client = new KvClient($"{node.Endpoint}");
        await using var transaction = client.CreateTransaction();
        var nope = transaction.ExecuteAsync("NOPE");
        (await Should.ThrowAsync<KvErrorException>(() => transaction.CommitAsync()))
            .Message.ShouldBe("ERR unknown command 'NOPE'");
        await Should.ThrowAsync<OperationCanceledException>(() => nope);
    }

    [Fact]
    public async Task A_transaction_that_a_loading_node_refuses_is_executed_by_another()
    {
        const string loading = "-LOADING KvStore is loading the dataset in memory\r\n";
        using var first = new FakeNode(static _ => "");
        using var second = new FakeNode(static request => request switch
        {
            "EXEC" => "*1\r\n:1\r\n",
            _ => Queued,
        });
        await using var client = new KvClient($"{first.Endpoint}, {second.Endpoint}, prefersLeader=false");
        await client.PingAsync();
        first.Pong = loading;
        first.Answer = static request => request switch
        {
            "EXEC" => "-EXECABORT Transaction discarded because of previous errors.\r\n",
            "MULTI" => "+OK\r\n",
            _ => loading,
        };
        await using var transaction = client.CreateTransaction();
        var sum = transaction.IncrementAsync("key");
        (await transaction.CommitAsync()).ShouldBeTrue();
        (await sum).ShouldBe(1);
        second.Received.ShouldBe(["MULTI", "INCRBY key 1", "EXEC"]);
    }
}
