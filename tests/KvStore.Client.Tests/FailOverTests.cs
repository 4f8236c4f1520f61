namespace KvStore.Client.Tests;

/// <summary>What becomes of a command when its node is lost, loads or refuses.</summary>
public sealed class FailOverTests
{
    private const string Loading = "-LOADING KvStore is loading the dataset in memory\r\n";

    private static readonly Func<string, string> Serving = static request =>
        request.StartsWith("GET", StringComparison.Ordinal) ? "$5\r\nthere\r\n"
            : request.StartsWith("SET", StringComparison.Ordinal) ? "+OK\r\n"
            : "";

    [Fact]
    public async Task A_command_that_was_not_sent_goes_to_the_next_node()
    {
        using var first = new FakeNode(Serving);
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);
        (await client.SetAsync("one", 1)).ShouldBeTrue();
        first.Dispose();
        await Eventually.Holds(() => client.Endpoint == second.Endpoint);
        (await client.SetAsync("two", 2)).ShouldBeTrue();
        first.Received.ShouldBe(["SET one 1"]);
        second.Received.ShouldBe(["SET two 2"]);
    }

    [Fact]
    public async Task A_write_whose_reply_is_lost_may_have_been_executed_and_is_not_sent_again()
    {
        using var first = new FakeNode(static _ => FakeNode.Hangup);
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);
        var error = await Should.ThrowAsync<KvReplyLostException>(() => client.SetAsync("key", "value"));
        error.Message.ShouldEndWith("the command may have been executed");
        (await client.SetAsync("next", "value")).ShouldBeTrue();
        second.Received.ShouldBe(["SET next value"]);
    }

    [Fact]
    public async Task A_write_that_crosses_the_farewell_of_a_stopping_node_is_sent_again()
    {
        using var first = new FakeNode(static _ => ">1\r\n+stopping\r\n");
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);
        (await client.SetAsync("key", "value")).ShouldBeTrue();
        second.Received.ShouldBe(["SET key value"]);
    }

    [Fact]
    public async Task A_read_whose_reply_is_lost_is_asked_again_elsewhere()
    {
        using var first = new FakeNode(static _ => FakeNode.Hangup);
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);
        ((string?)await client.GetAsync("key")).ShouldBe("there");
        first.Received.ShouldBe(["GET key"]);
    }

    [Fact]
    public async Task A_search_whose_reply_is_lost_is_asked_again_elsewhere()
    {
        using var first = new FakeNode(static _ => FakeNode.Hangup);
        using var second = new FakeNode(static _ => "%2\r\n+total_results\r\n:7\r\n+results\r\n*0\r\n");
        await using var client = Client(first, second);
        (await client.SearchAsync("index", new() { Count = 0 })).Total.ShouldBe(7);
        first.Received.ShouldBe(second.Received);
    }

    [Fact]
    public async Task A_read_that_ends_every_connection_is_given_up()
    {
        using var node = new FakeNode(static _ => "$99999999999\r\n");
        await using var client = Client(node);
        await Should.ThrowAsync<KvReplyLostException>(() => client.GetAsync("key"));
        node.Received.ShouldBe(["GET key", "GET key", "GET key", "GET key"]);
    }

    [Fact]
    public async Task A_node_that_wants_another_password_is_passed_over_and_named()
    {
        using var node = new FakeNode(Serving) { Hello = "-WRONGPASS invalid username-password pair\r\n" };
        (await GiveUpAsync(node.Endpoint, TimeSpan.FromSeconds(0.5)))
            .ShouldEndWith($"{node.Endpoint} returned an error: WRONGPASS invalid username-password pair");
    }

    [Fact]
    public async Task A_node_that_loads_is_passed_over_from_the_first_command_on()
    {
        using var first = new FakeNode(Serving) { Pong = Loading };
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);
        (await client.SetAsync("key", "value")).ShouldBeTrue();
        first.Received.ShouldBeEmpty();

        // One that begins to load while it is used has not executed what it refuses.
        second.Answer = static _ => Loading;
        second.Pong = Loading;
        first.Pong = "+PONG\r\n";
        (await client.SetAsync("more", "value")).ShouldBeTrue();
        first.Received.ShouldBe(["SET more value"]);
    }

    [Fact]
    public async Task A_write_that_a_full_disk_refuses_goes_elsewhere_and_the_error_is_told_when_all_refuse()
    {
        static string Full(string request) => "-MISCONF the log can't be written: no space left\r\n";
        using var first = new FakeNode(Full);
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);
        (await client.SetAsync("key", "value")).ShouldBeTrue();
        second.Answer = Full;
        (await Should.ThrowAsync<KvErrorException>(() => client.SetAsync("more", "value"))).Code.ShouldBe("MISCONF");
    }

    [Fact]
    public async Task A_write_that_a_node_without_a_majority_refuses_goes_elsewhere()
    {
        using var first = new FakeNode(static _ => "-READONLY no majority: this node reaches 1 of 3 voters\r\n");
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);

        (await client.SetAsync("key", "value")).ShouldBeTrue();

        second.Received.ShouldBe(["SET key value"]);
    }

    [Fact]
    public async Task All_writes_that_are_under_way_when_a_disk_is_full_go_elsewhere()
    {
        using var first = new FakeNode(static _ => "");
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);
        Task<bool>[] writes = [client.SetAsync("a", 1), client.SetAsync("b", 1), client.SetAsync("c", 1)];
        await first.ReceivesAsync(writes.Length);
        first.Push(string.Concat(Enumerable.Repeat("-MISCONF the disk is full\r\n", writes.Length)));
        (await Task.WhenAll(writes)).ShouldAllBe(static done => done);
        second.Received.ShouldBe(["SET a 1", "SET b 1", "SET c 1"], ignoreOrder: true);
    }

    [Theory]
    [InlineData("NOLEADER")]
    [InlineData("TIMEOUT")]
    public async Task A_forwarding_error_reaches_the_caller_without_a_retry_and_the_connection_stays(string code)
    {
        using var first = new FakeNode(_ => $"-{code} the leader failed\r\n");
        using var second = new FakeNode(Serving);
        await using var client = Client(first, second);
        (await Should.ThrowAsync<KvErrorException>(() => client.ExecuteAsync("INCR", "n"))).Code.ShouldBe(code);
        first.Answer = Serving;
        (await client.SetAsync("key", 1)).ShouldBeTrue();
        first.Received.ShouldBe(["INCR n", "SET key 1"]);
        (first.Connections, second.Connections).ShouldBe((1, 0));
    }

    [Theory]
    [InlineData(null, "SET key 1")]
    [InlineData(KvConsistency.Leader, "CONSISTENCY Leader", "SET key 1")]
    public async Task A_client_sends_a_level_only_if_one_was_chosen(KvConsistency? level, params string[] sent)
    {
        using var node = new FakeNode(static _ => "+OK\r\n");
        await using var client = new KvClient(new KvClientOptions { Endpoints = [node.Endpoint], Consistency = level });
        await client.SetAsync("key", 1);
        node.Received.ShouldBe(sent);
    }

    [Fact]
    public async Task A_null_is_no_value()
    {
        using var node = new FakeNode(Serving);
        await using var client = Client(node);
        await Should.ThrowAsync<ArgumentNullException>(() => client.SetAsync("key", (string?)null));
        await Should.ThrowAsync<ArgumentNullException>(() => client.DeleteAsync((string?)null));
    }

    [Fact]
    public async Task A_command_that_no_node_takes_says_why_and_that_it_was_not_executed()
    {
        // A port that the system gives to no other test.
        var node = new KvEndpoint("127.0.0.1", 1);
        (await GiveUpAsync(node, TimeSpan.FromSeconds(2))).ShouldBe(
            $"no node accepted the command within 2 s: "
            + $"no connection to {node}: connection refused, nothing listens there");
    }

    [Fact]
    public async Task Commands_wait_for_a_node_that_comes_up_late()
    {
        using var node = new FakeNode(Serving) { Pong = Loading };
        await using var client = Client(node);
        var write = client.SetAsync("key", "value");
        write.IsCompleted.ShouldBeFalse();
        node.Pong = "+PONG\r\n";
        (await write).ShouldBeTrue();
    }

    [Fact]
    public async Task A_disposed_client_refuses_commands()
    {
        using var node = new FakeNode(Serving);
        var client = Client(node);
        await client.SetAsync("key", "value");
        await client.DisposeAsync();
        await Should.ThrowAsync<ObjectDisposedException>(() => client.GetAsync("key"));
    }

    [Fact]
    public async Task A_command_about_the_connection_is_not_sent_over_one_that_others_share()
    {
        using var node = new FakeNode(static _ => "+OK\r\n");
        await using var client = Client(node);
        await Should.ThrowAsync<ArgumentException>(() => client.ExecuteAsync("select", 3));
        await Should.ThrowAsync<ArgumentException>(() => client.ExecuteAsync("CLIENT", "REPLY", "OFF"));
        (await client.ExecuteAsync("CLIENT", "PAUSE", 1)).ToString().ShouldBe("OK");
        await using var own = await client.OpenConnectionAsync();
        (await own.ExecuteAsync("SELECT", 3)).ToString().ShouldBe("OK");
    }

    private static KvClient Client(params FakeNode[] nodes) =>
        new(new KvClientOptions { Endpoints = [.. nodes.Select(static n => n.Endpoint)], PrefersLeader = false });

    /// <summary>What a command is told that has waited for so long, and for which the node was tried in vain.</summary>
    private static async Task<string> GiveUpAsync(KvEndpoint node, TimeSpan timeout)
    {
        // It never answers, and so nothing is said of it. Once the client is there, it has tried the first.
        using var next = new FakeNode(Serving) { Pong = "" };
        var time = new VirtualTime();
        var options = new KvClientOptions { Endpoints = [node, next.Endpoint], FailOverTimeout = timeout, Time = time };
        await using var client = new KvClient(options);
        var read = client.GetAsync("key");
        await Eventually.Holds(() => next.Connections == 1);
        time.Advance(timeout);
        return (await Should.ThrowAsync<KvConnectionException>(() => read)).Message;
    }
}
