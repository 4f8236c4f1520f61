namespace KvStore.Client.Tests;

/// <summary>A client that finds the groups, of which the first has the lower half of the slots.</summary>
public sealed class DiscoveryTests : IDisposable
{
    // In slots 3300 and 15495.
    private const string Low = "b";
    private const string High = "a";

    private readonly FakeNode _seed;
    private readonly FakeNode _lower;
    private readonly FakeNode _upper;
    private readonly List<string> _log = [];
    private volatile string _slots;

    public DiscoveryTests()
    {
        (_seed, _lower, _upper) = (Start("seed"), Start("lower"), Start("upper"));
        _slots = "*2\r\n" + Run(0, 8191, _lower) + Run(8192, 16383, _upper);
    }

    public void Dispose()
    {
        _seed.Dispose();
        _lower.Dispose();
        _upper.Dispose();
    }

    [Theory]
    [InlineData("123456789", 12739)]
    [InlineData("x{123456789}y", 12739)]
    [InlineData("{}a", 10875)]
    [InlineData("", 0)]
    public void A_key_has_the_slot_that_it_has_in_Redis(string key, int slot) => KeySlot.Of(key).ShouldBe(slot);

    [Fact]
    public async Task Commands_scripts_transactions_and_blocking_commands_go_to_the_group_of_their_key()
    {
        await using var client = await DiscoverAsync();

        await client.SetAsync(Low, 1);
        await client.ExecuteAsync("EVAL", "text", 1, High);
        await client.ExecuteAsync("XREAD", "BLOCK", 5, "STREAMS", Low, "$");
        await using var transaction = client.CreateTransaction();
        await transaction.WatchAsync(High);

        TakeLog().ShouldBe(
            ["lower: SET b 1", "upper: EVAL text 1 a", "lower: XREAD BLOCK 5 STREAMS b $", "upper: WATCH a"]);
    }

    [Fact]
    public async Task A_command_on_several_groups_carries_the_session_there_and_back_before_later_commands()
    {
        await using var client = await DiscoverAsync();
        var (home, other, key) =
            client.Endpoint == _lower.Endpoint ? ("lower", "upper", High) : ("upper", "lower", Low);

        await Task.WhenAll(client.SetAsync(key, 1), client.ExecuteAsync("DEL", Low, High), client.SetAsync(key, 2));

        TakeLog().ShouldBe(
        [
            $"{other}: SET {key} 1", $"{other}: SESSION", $"{home}: SESSION {other} 1000",
            $"{home}: DEL b a", $"{home}: SESSION", $"{other}: SESSION {home} 1000", $"{other}: SET {key} 2",
        ]);
    }

    [Theory]
    [InlineData("FT.SEARCH")]
    [InlineData("FT.AGGREGATE")]
    [InlineData("FT.TAGVALS")]
    public async Task A_query_waits_for_the_writes_to_every_group(string command)
    {
        await using var client = await DiscoverAsync();
        var (home, other) = client.Endpoint == _lower.Endpoint ? ("lower", "upper") : ("upper", "lower");
        await Task.WhenAll(client.SetAsync(Low, 1), client.SetAsync(High, 1));
        TakeLog();

        await client.ExecuteAsync(command, "index", "x");

        TakeLog().Take(3)
            .ShouldBe([$"{other}: SESSION", $"{home}: SESSION {other} 1000", $"{home}: {command} index x"]);
    }

    [Fact]
    public async Task Slots_that_have_moved_are_used_at_their_new_node_once_it_has_the_session()
    {
        var time = new VirtualTime();
        await using var client = await DiscoverAsync(time);

        _slots = "*2\r\n" + Run(0, 255, _lower) + Run(256, 16383, _upper);
        await Eventually.Holds(() => time.HasDelay(NodeDiscovery.Interval));
        time.Advance(NodeDiscovery.Interval);
        await Eventually.Holds(() => _upper.Received.Contains("SESSION lower 1000"));
        await client.SetAsync(Low, 1);

        TakeLog().TakeLast(2).ShouldBe(["upper: SESSION lower 1000", "upper: SET b 1"]);
    }

    [Fact]
    public async Task A_node_that_does_not_tell_the_slots_gets_every_command()
    {
        _slots = "-ERR unknown subcommand\r\n";
        await using var client = Client(TimeProvider.System);
        await _seed.ReceivesAsync(1);

        await client.ExecuteAsync("DEL", Low, High);

        TakeLog().ShouldBe(["seed: DEL b a"]);
    }

    [Fact]
    public async Task A_node_in_cluster_mode_is_asked_to_forward()
    {
        _seed.Hello = "%1\r\n$4\r\nmode\r\n$7\r\ncluster\r\n";
        await using var client = new KvClient(_seed.Endpoint.ToString());

        await client.SetAsync(Low, 1);

        TakeLog().ShouldBe(["seed: KVCLUSTER FORWARD", "seed: SET b 1"]);
    }

    [Fact]
    public async Task A_node_in_cluster_mode_that_refuses_to_forward_is_still_used()
    {
        _seed.Hello = "%1\r\n$4\r\nmode\r\n$7\r\ncluster\r\n";
        _seed.Answer = static command => command == "KVCLUSTER FORWARD" ? "-ERR unknown command\r\n" : "$1\r\nv\r\n";
        await using var client = new KvClient(_seed.Endpoint.ToString());

        ((string?)await client.GetAsync(Low)).ShouldBe("v");
    }

    [Fact]
    public async Task Slots_stay_with_the_seed_if_another_node_answers_at_their_address()
    {
        var time = new VirtualTime();
        _upper.Answer = static _ => "+stranger\r\n";
        await using var client = Client(time);
        await Eventually.Holds(() =>
        {
            if (_upper.Received.Count > 0)
                time.Advance(TimeSpan.FromMilliseconds(250));
            return client.Endpoint == _lower.Endpoint;
        });

        await client.SetAsync(High, 1);

        TakeLog().ShouldContain("seed: SET a 1");
        _upper.Received.ShouldAllBe(static request => request == "KVCLUSTER MYID");
    }

    [Theory]
    [InlineData("127.0.0.1", "192.0.2.1:6100", false)]
    [InlineData("localhost", "192.0.2.1:6100", false)]
    [InlineData("::1", "[2001:db8::1]:6100", false)]
    [InlineData("127.0.0.1", "[::1]:6100", true)]
    [InlineData("192.0.2.2", "192.0.2.1:6100", true)]
    public void A_loopback_address_is_usable_only_from_a_node_on_loopback(string host, string asked, bool isUsable) =>
        new AdvertisedNode(new(host), "id").IsUsable(asked).ShouldBe(isUsable);

    [Fact]
    public async Task A_command_on_several_groups_does_not_overtake_an_unanswered_write()
    {
        var time = new VirtualTime();
        await using var client = await DiscoverAsync(time);
        var (other, key) = client.Endpoint == _lower.Endpoint ? (_upper, High) : (_lower, Low);
        var answer = other.Answer;
        other.Answer = static _ => "";

        var set = client.SetAsync(key, 1);
        var deleted = client.ExecuteAsync("DEL", Low, High);
        await Eventually.Holds(() => other.Received.Contains($"SET {key} 1"));
        await Eventually.Holds(() =>
        {
            var hasRun = TakeLog().Exists(static line => line.EndsWith("DEL b a", StringComparison.Ordinal));
            if (hasRun)
                set.IsCompleted.ShouldBeTrue();
            if (set.IsCompleted)
                other.Answer = answer;
            time.Advance(TimeSpan.FromMilliseconds(250));
            return hasRun;
        });

        await Should.ThrowAsync<KvReplyLostException>(set);
        await Eventually.Holds(() =>
        {
            time.Advance(TimeSpan.FromMilliseconds(50));
            return deleted.IsCompleted;
        });
    }

    private string Run(int first, int last, FakeNode node) =>
        $"*3\r\n:{first}\r\n:{last}\r\n*3\r\n+127.0.0.1\r\n:{node.Endpoint.Port}\r\n"
        + (node == _lower ? "+lower\r\n" : "+upper\r\n");

    // A node's id and session token are its name.
    private FakeNode Start(string name) => new(request =>
    {
        if (request == "KVCLUSTER SLOTS")
            return _slots;
        if (request == "KVCLUSTER MYID")
            return $"+{name}\r\n";
        lock (_log)
            _log.Add($"{name}: {request}");
        return request == "SESSION" ? $"+{name}\r\n" : "+OK\r\n";
    });

    private KvClient Client(TimeProvider time) =>
        new(new KvClientOptions { Endpoints = [_seed.Endpoint], DiscoversNodes = true, Time = time });

    private async Task<KvClient> DiscoverAsync(VirtualTime? time = null)
    {
        var client = Client(time ?? new VirtualTime());
        await Eventually.Holds(() => client.Endpoint is { } node && node != _seed.Endpoint);
        TakeLog();
        return client;
    }

    private List<string> TakeLog()
    {
        lock (_log)
        {
            List<string> taken = [.. _log];
            _log.Clear();
            return taken;
        }
    }
}
