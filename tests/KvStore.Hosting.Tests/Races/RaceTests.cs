using static KvStore.Hosting.Tests.Races.NodeConnection;

namespace KvStore.Hosting.Tests.Races;

/// <summary>
/// Three healthy nodes at the default levels give only the results of one Redis. Every try has a fresh key, and all
/// six pairs of nodes race side by side, because a busy node holds its mutations back for longer.
/// </summary>
[Trait("Category", "Gate")]
public sealed class RaceTests(RaceTests.ThreeNodes nodes) : IClassFixture<RaceTests.ThreeNodes>
{
    private const int TriesPerPair = 20;

    // The other entrances share the path behind the gateway.
    private const int TriesPerPairOfOtherEntrances = 5;

    private const string CompareAndSet =
        "if redis.call('GET', KEYS[1]) == 'old' then redis.call('SET', KEYS[1], 'swapped') end return 0";

    private static readonly (int One, int Other)[] Pairs = [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)];

    // Only a failing test waits this long for a message.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private delegate Task Race(NodeConnection one, NodeConnection other, string key);

    public static TheoryData<Entrance> Entrances => [.. Enum.GetValues<Entrance>()];

    [Theory]
    [MemberData(nameof(Entrances))]
    public Task A_SET_is_not_lost_to_a_script_that_compares_and_sets(Entrance entrance) =>
        RunAsync(entrance, static async (one, other, key) =>
        {
            await other.SendAsync("SET", key, "old");
            var replies = await Task.WhenAll(
                one.SendAsync("SET", key, "new"), other.SendAsync("EVAL", CompareAndSet, "1", key));
            replies.ShouldBe(["OK", "0"]);
            (await other.SendAsync("GET", key)).ShouldBe("new");
        });

    [Fact]
    public Task A_SET_is_not_lost_to_a_transaction_that_watches_its_key() =>
        RunAsync(Entrance.Resp, static async (one, other, key) =>
        {
            await other.SendAsync("WATCH", key);
            await other.SendAsync("MULTI");
            await other.SendAsync("SET", key, "transaction");
            await Task.WhenAll(one.SendAsync("SET", key, "new"), other.SendAsync("EXEC"));
            (await other.SendAsync("GET", key)).ShouldBe("new");
        });

    [Theory]
    [MemberData(nameof(Entrances))]
    public Task A_SET_is_not_lost_to_SETNX(Entrance entrance) => RunAsync(entrance, static async (one, other, key) =>
    {
        await Task.WhenAll(one.SendAsync("SET", key, "new"), other.SendAsync("SETNX", key, "default"));
        (await other.SendAsync("GET", key)).ShouldBe("new");
    });

    [Theory]
    [MemberData(nameof(Entrances))]
    public Task A_SET_is_not_lost_to_GETDEL(Entrance entrance) => RunAsync(entrance, static async (one, other, key) =>
    {
        await other.SendAsync("SET", key, "old");
        var replies = await Task.WhenAll(one.SendAsync("SET", key, "new"), other.SendAsync("GETDEL", key));
        (replies[1], await other.SendAsync("GET", key)).ShouldBeOneOf(("old", "new"), ("new", Nil));
    });

    [Theory]
    [MemberData(nameof(Entrances))]
    public Task Two_MSETs_do_not_mix(Entrance entrance) => RunAsync(entrance, static async (one, other, key) =>
    {
        var (a, b) = ($"{key}:a", $"{key}:b");
        await Task.WhenAll(one.SendAsync("MSET", a, "1", b, "1"), other.SendAsync("MSET", b, "2", a, "2"));
        (await one.SendAsync("GET", a), await other.SendAsync("GET", b)).ShouldBeOneOf(("1", "1"), ("2", "2"));
    });

    [Theory]
    [MemberData(nameof(Entrances))]
    public Task Only_one_HSET_adds_a_field(Entrance entrance) => RunAsync(entrance, static async (one, other, key) =>
    {
        var added = await Task.WhenAll(one.SendAsync("HSET", key, "f", "1"), other.SendAsync("HSET", key, "f", "2"));
        added.ShouldBe(["0", "1"], ignoreOrder: true);
    });

    [Theory]
    [MemberData(nameof(Entrances))]
    public Task DEL_finds_an_acknowledged_SET(Entrance entrance) => RunAsync(entrance, static async (one, other, key) =>
    {
        await one.SendAsync("SET", key, "v");
        (await other.SendAsync("DEL", key)).ShouldBe("1");
        (await one.SendAsync("GET", key)).ShouldBe(Nil);
    });

    [Theory]
    [MemberData(nameof(Entrances))]
    public Task EXPIRE_finds_an_acknowledged_SET(Entrance entrance) =>
        RunAsync(entrance, static async (one, other, key) =>
        {
            await one.SendAsync("SET", key, "v");
            (await other.SendAsync("EXPIRE", key, "9000")).ShouldBe("1");
            (await one.SendAsync("TTL", key)).ShouldMatch(@"^\d+$");
        });

    [Theory]
    [MemberData(nameof(Entrances))]
    public Task GET_sees_an_acknowledged_INCR(Entrance entrance) => RunAsync(entrance, static async (one, other, key) =>
    {
        (await one.SendAsync("INCR", key)).ShouldBe("1");
        (await other.SendAsync("GET", key)).ShouldBe("1");
    });

    [Fact]
    public async Task A_read_after_a_keyspace_event_sees_its_write_at_any_node()
    {
        await SetEventsAsync("K$");
        await ReadAfterMessagesAsync(
            static key => $"__keyspace@0__:{key}", static (writer, key, value) => writer.SendAsync("SET", key, value));
        await SetEventsAsync("");

        async Task SetEventsAsync(string events)
        {
            foreach (var node in nodes.Cluster.Nodes)
                await node.Client.ExecuteAsync("CONFIG", "SET", "notify-keyspace-events", events);
        }
    }

    [Fact]
    public Task A_read_after_a_message_sees_the_earlier_write_of_its_publisher_at_any_node() => ReadAfterMessagesAsync(
        static key => key,
        static (writer, key, value) =>
            Task.WhenAll(writer.SendAsync("SET", key, value), writer.SendAsync("PUBLISH", key, "changed")));

    private static string FreshKey() => Guid.NewGuid().ToString("N");

    private Task RunAsync(Entrance entrance, Race race) => Task.WhenAll(Pairs.Select(async pair =>
    {
        using var one = await OpenAsync(nodes.Cluster[pair.One], entrance);
        using var other = await OpenAsync(nodes.Cluster[pair.Other], entrance);
        for (var i = 0; i < (entrance == Entrance.Resp ? TriesPerPair : TriesPerPairOfOtherEntrances); i++)
            await race(one, other, FreshKey());
    }));

    // One node writes, a second has the subscriber, and the third is read before the write's reply is awaited.
    private Task ReadAfterMessagesAsync(
        Func<string, string> channelOf, Func<NodeConnection, string, string, Task> write) =>
        Task.WhenAll(Pairs.Select(async pair =>
        {
            var key = FreshKey();
            using var writer = await OpenAsync(nodes.Cluster[pair.One], Entrance.Resp);
            using var reader = await OpenAsync(nodes.Cluster[3 - pair.One - pair.Other], Entrance.Resp);
            await using var subscription = await nodes.Cluster[pair.Other].Client.SubscribeAsync(channelOf(key));
            await using var messages = subscription.GetAsyncEnumerator();
            // The writer's node must know of the subscriber before the races begin.
            await Eventually.AreTrueAsync(
                async () => await writer.SendAsync("PUBLISH", channelOf(key), "") == "1",
                static () => "a node does not know the subscriber of its peer");
            for (var i = 0; i < TriesPerPair; i++)
            {
                var written = write(writer, key, $"v{i}");
                do
                    (await messages.MoveNextAsync().AsTask().WaitAsync(Patience)).ShouldBeTrue();
                while (messages.Current.Payload.Length == 0);
                (await reader.SendAsync("GET", key)).ShouldBe($"v{i}");
                await written;
            }
        }));

    /// <summary>The cluster that these tests share.</summary>
    public sealed class ThreeNodes : IAsyncLifetime
    {
        public KvTestCluster Cluster { get; private set; } = null!;

        public async Task InitializeAsync() => Cluster = await KvTestCluster.StartAsync(3, static node =>
        {
            node.ConsolePort = 0;
            // The proxies between the nodes share the thread pool, and a stall there must not look like a dead leader.
            node.Hocon = "kv.consistency.leader-timeout = 10s";
        });

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
