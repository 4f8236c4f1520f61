namespace KvStore.Client.Tests;

/// <summary>A client with several addresses, which begins at n0 and moves to the leader.</summary>
public sealed class LeaderTests : IDisposable
{
    private static readonly TimeSpan Look = LeaderSearch.Interval;

    private readonly FakeCluster _cluster = new() { Leaders = ["n2"] };

    private FakeNode[] Nodes => _cluster.Nodes;

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task A_client_moves_to_the_leader_with_its_session()
    {
        await using var client = await _cluster.ConnectAsync();
        await client.SetAsync("a", 1);

        await _cluster.PassAsync(Look);
        await client.SetAsync("a", 2);

        _cluster.Log.ShouldBe(["n0: SET a 1", "n0: SESSION", "n2: SESSION n0 1000", "n2: SET a 2"]);
    }

    [Fact]
    public async Task A_client_follows_the_role_only_after_a_rest()
    {
        await using var client = await _cluster.ConnectAsync();
        await _cluster.PassAsync(Look);
        _cluster.Leaders = ["n1"];

        await _cluster.PassAsync(LeaderSearch.Rest - Look);
        client.Endpoint.ShouldBe(Nodes[2].Endpoint);
        await _cluster.PassAsync(Look);
        client.Endpoint.ShouldBe(Nodes[1].Endpoint);
    }

    [Fact]
    public async Task A_client_that_loses_the_leader_goes_on_with_the_next_node_and_finds_the_new_leader()
    {
        await using var client = await _cluster.ConnectAsync();
        await _cluster.PassAsync(Look);

        _cluster.Leaders = ["n1"];
        Nodes[2].Dispose();
        await Eventually.Holds(() => client.Endpoint == Nodes[0].Endpoint);
        await _cluster.PassAsync(LeaderSearch.Rest);

        client.Endpoint.ShouldBe(Nodes[1].Endpoint);
    }

    [Fact]
    public async Task Commands_wait_behind_an_unanswered_one_for_longer_than_a_failover_may_take()
    {
        await using var client = await _cluster.ConnectAsync();
        var first = await BeginMoveBehindAsync(() => client.SetAsync("a", 1));
        var second = client.SetAsync("a", 2);

        _cluster.Time.Advance(2 * client.Options.FailOverTimeout);
        _cluster.Answer = static _ => null;
        Nodes[0].Push("+OK\r\n+n0\r\n");
        await Task.WhenAll(first, second);

        _cluster.Log.ShouldBe(["n0: SET a 1", "n0: SESSION", "n2: SESSION n0 1000", "n2: SET a 2"]);
    }

    [Fact]
    public async Task A_read_that_is_lost_during_a_move_stays_ahead_of_a_later_write()
    {
        await using var client = await _cluster.ConnectAsync();
        var read = await BeginMoveBehindAsync(() => client.GetAsync("a"));
        var write = client.SetAsync("a", 2);

        Nodes[0].Dispose();
        await Task.WhenAll(read, write);

        _cluster.Log.ShouldBe(["n0: GET a", "n0: SESSION", "n1: GET a", "n1: SET a 2"]);
    }

    [Fact]
    public async Task A_client_that_is_disposed_of_during_a_move_still_sends_its_commands()
    {
        var client = await _cluster.ConnectAsync();
        var first = await BeginMoveBehindAsync(() => client.SetAsync("a", 1));
        var second = client.SetAsync("a", 2);

        Nodes[0].Pong = "";
        var disposed = client.DisposeAsync().AsTask();
        await Eventually.Holds(() => _cluster.Log.Contains("n0: SET a 2"));
        Nodes[0].Push("+OK\r\n+n0\r\n+OK\r\n");
        await Task.WhenAll(first, second);
        Nodes[0].Dispose();
        await disposed;
    }

    [Fact]
    public async Task A_paused_connection_refuses_a_caller_that_has_not_yet_seen_the_move()
    {
        await using var client = await _cluster.ConnectAsync();
        await using var connection = await client.OpenConnectionAsync();

        connection.IsPaused = true;

        connection.TrySend(new Command<Reply>(["SET", "a", 1], KvCommands.Whole, client)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_client_stays_while_the_leader_lacks_its_writes()
    {
        _cluster.Answer = static line => line == "n2: SESSION n0 1000" ? "-TIMEOUT not yet\r\n" : null;
        await using var client = await _cluster.ConnectAsync();

        await _cluster.PassAsync(Look);
        await client.SetAsync("a", 1);
        _cluster.Log[^1].ShouldBe("n0: SET a 1");

        _cluster.Answer = static _ => null;
        await _cluster.PassAsync(LeaderSearch.RetryInterval);
        client.Endpoint.ShouldBe(Nodes[2].Endpoint);
    }

    [Theory]
    [InlineData("KVCLUSTER MYID", "-ERR unknown command 'KVCLUSTER'\r\n")]
    [InlineData("KVCLUSTER SLOTS", "-NOPERM no permissions\r\n")]
    [InlineData("SESSION", "-NOPERM no permissions\r\n")]
    public async Task A_refused_question_is_not_repeated(string request, string refusal)
    {
        _cluster.Answer = line => line == $"n0: {request}" ? refusal : null;
        await using var client = await _cluster.ConnectAsync();

        await _cluster.PassAsync(2 * LeaderSearch.RetryInterval);
        await client.SetAsync("a", 1);

        Nodes[0].Received.TakeLast(2).ShouldBe([request, "SET a 1"]);
        Nodes[0].Received.Count(received => received == request).ShouldBe(1);
    }

    [Fact]
    public async Task A_client_stays_at_the_node_of_an_aggregations_cursor_until_that_has_expired()
    {
        await using var client = await _cluster.ConnectAsync();
        var opened = await BeginMoveBehindAsync(() => client.ExecuteAsync("FT.AGGREGATE", "index", "*", "withcursor"));
        _cluster.Answer = static _ => null;
        Nodes[0].Push("+OK\r\n+n0\r\n");
        await opened;

        await client.ExecuteAsync("FT.CURSOR", "READ", "index", 1);
        _cluster.Log[^1].ShouldBe("n0: FT.CURSOR READ index 1");

        await _cluster.PassAsync(LeaderSearch.CursorLifetime);
        client.Endpoint.ShouldBe(Nodes[2].Endpoint);
    }

    [Fact]
    public async Task A_leader_at_none_of_the_addresses_is_not_sought_at_every_look()
    {
        _cluster.Leaders = ["n3"];
        await using var client = await _cluster.ConnectAsync();

        await _cluster.PassAsync(LeaderSearch.RetryInterval);

        client.Endpoint.ShouldBe(Nodes[0].Endpoint);
        Nodes.Select(static node => node.Connections).ShouldBe([1, 1, 1]);
    }

    [Theory]
    [InlineData("")]
    [InlineData("n2 n0")]
    public async Task A_client_dials_nothing_without_a_leader_or_at_the_leader_of_any_group(string leaders)
    {
        _cluster.Leaders = leaders.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        await using var client = await _cluster.ConnectAsync();

        await _cluster.PassAsync(Look);

        Nodes.Select(static node => node.Connections).ShouldBe([1, 0, 0]);
    }

    [Fact]
    public async Task A_client_moves_only_to_a_leader_that_both_nodes_name()
    {
        _cluster.Answer = static line => line is "n1: KVCLUSTER SLOTS" or "n2: KVCLUSTER SLOTS"
            ? FakeCluster.Slots("n1")
            : null;
        await using var client = await _cluster.ConnectAsync();

        await _cluster.PassAsync(Look);

        client.Endpoint.ShouldBe(Nodes[0].Endpoint);
    }

    [Fact]
    public async Task A_client_does_not_return_to_a_leader_that_refuses_writes()
    {
        _cluster.Leaders = ["n0"];
        _cluster.Answer = static line => line == "n0: SET a 1" ? "-MISCONF no space\r\n" : null;
        await using var client = await _cluster.ConnectAsync();
        await client.SetAsync("a", 1);

        await _cluster.PassAsync(LeaderSearch.Rest);

        client.Endpoint.ShouldBe(Nodes[1].Endpoint);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("consistency=linearizable", true)]
    [InlineData("consistency=one", false)]
    [InlineData("prefersLeader=false", false)]
    public void A_client_seeks_the_leader_unless_it_is_at_level_one_or_told_not_to(string option, bool seeks) =>
        KvClientOptions.Parse($"n1,n2,{option}").SeeksLeader.ShouldBe(seeks);

    // Starts a command between the last question to n0 and the move. n0 then answers nothing until the test does.
    private async Task<Task> BeginMoveBehindAsync(Func<Task> start)
    {
        var started = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.Answer = line =>
        {
            if (line == "n2: KVCLUSTER SLOTS")
                started.TrySetResult(start());
            return line.StartsWith("n0", StringComparison.Ordinal) && !line.Contains("KV", StringComparison.Ordinal)
                ? ""
                : null;
        };
        await _cluster.BeginLookAsync();
        await Eventually.Holds(() => _cluster.Log.Contains("n0: SESSION"));
        return await started.Task;
    }
}
