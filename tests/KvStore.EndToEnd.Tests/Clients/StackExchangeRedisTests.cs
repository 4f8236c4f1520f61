using System.Collections.Concurrent;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Clients;

/// <summary>StackExchange.Redis as applications use it, on the nodes of one cluster.</summary>
[Collection(nameof(DefaultCluster))]
public sealed class StackExchangeRedisTests(DefaultCluster cluster)
{
    private IDatabase One => cluster.Databases[0];

    private IDatabase Two => cluster.Databases[1];

    [Fact]
    public async Task A_string_with_an_expiry_is_read_and_deleted_elsewhere()
    {
        (await One.StringSetAsync("string", "value", TimeSpan.FromMinutes(1))).ShouldBeTrue();
        await ReadsAsync(Two, "string", "value");
        (await Two.KeyTimeToLiveAsync("string")).ShouldNotBeNull()
            .ShouldBeInRange(TimeSpan.FromSeconds(50), TimeSpan.FromMinutes(1));
        (await Two.KeyDeleteAsync("string")).ShouldBeTrue();
        await ReadsAsync(One, "string", RedisValue.Null);
    }

    [Fact]
    public async Task Many_commands_are_under_way_at_once()
    {
        var writes = Enumerable.Range(0, 10_000).Select(i => One.StringSetAsync($"many:{i}", i));
        (await Task.WhenAll(writes)).ShouldAllBe(static written => written);
        var keys = Enumerable.Range(0, 10_000).Select(static i => (RedisKey)$"many:{i}").ToArray();
        (await One.StringGetAsync(keys)).Select(static v => (int)v).ShouldBe(Enumerable.Range(0, 10_000));
        (await One.KeyDeleteAsync(keys)).ShouldBe(10_000);
    }

    [Fact]
    public async Task A_transaction_whose_condition_does_not_hold_changes_nothing()
    {
        await One.StringSetAsync("account", 10);
        var refused = One.CreateTransaction();
        refused.AddCondition(Condition.StringEqual("account", 11));
        var never = refused.StringDecrementAsync("account", 3);
        (await refused.ExecuteAsync()).ShouldBeFalse();
        never.IsCanceled.ShouldBeTrue();

        var executed = One.CreateTransaction();
        executed.AddCondition(Condition.StringEqual("account", 10));
        var balance = executed.StringDecrementAsync("account", 3);
        var logged = executed.HashSetAsync("journal", "first", -3);
        (await executed.ExecuteAsync()).ShouldBeTrue();
        (await balance).ShouldBe(7);
        (await logged).ShouldBeTrue();
    }

    [Fact]
    public async Task A_lock_is_held_extended_and_released_by_its_owner_alone()
    {
        var time = TimeSpan.FromMinutes(1);
        (await One.LockTakeAsync("lock", "me", time)).ShouldBeTrue();
        (await One.LockTakeAsync("lock", "other", time)).ShouldBeFalse();
        (await One.LockExtendAsync("lock", "other", time)).ShouldBeFalse();
        (await One.LockExtendAsync("lock", "me", time)).ShouldBeTrue();
        (await One.LockReleaseAsync("lock", "other")).ShouldBeFalse();
        ((string?)await One.LockQueryAsync("lock")).ShouldBe("me");
        (await One.LockReleaseAsync("lock", "me")).ShouldBeTrue();
        (await One.LockTakeAsync("lock", "other", time)).ShouldBeTrue();
    }

    [Fact]
    public async Task Fields_of_a_hash_that_two_nodes_set_are_all_there()
    {
        await Task.WhenAll(
            One.HashSetAsync("hash", [new("name", "john")]),
            Two.HashSetAsync("hash", [new("age", 25)]));
        await Eventually.AreTrueAsync(
            async () => await One.HashLengthAsync("hash") == 2 && await Two.HashLengthAsync("hash") == 2,
            static () => "a field did not reach the other node");
        (await Two.HashIncrementAsync("hash", "age")).ShouldBe(26);
        (await Two.HashGetAllAsync("hash")).Select(static e => $"{e.Name}={e.Value}").Order()
            .ShouldBe(["age=26", "name=john"]);
        (await One.HashDeleteAsync("hash", ["name", "none"])).ShouldBe(1);
    }

    [Fact]
    public async Task A_script_takes_keys_and_values_by_their_names()
    {
        var script = LuaScript.Prepare("redis.call('SET', @key, @value) return redis.call('INCRBY', @key, 2)");
        ((int)await One.ScriptEvaluateAsync(script, new { key = (RedisKey)"scripted", value = 40 })).ShouldBe(42);
        var loaded = await script.LoadAsync(cluster.Connections[0].GetServers()[0]);
        ((int)await loaded.EvaluateAsync(One, new { key = (RedisKey)"scripted", value = 1 })).ShouldBe(3);
    }

    [Fact]
    public async Task Messages_reach_the_subscribers_of_other_nodes_in_their_order()
    {
        var received = new ConcurrentQueue<string>();
        var subscriber = cluster.Connections[2].GetSubscriber();
        var news = await subscriber.SubscribeAsync(RedisChannel.Literal("news"));
        news.OnMessage(message => received.Enqueue(message.Message!));
        var publisher = cluster.Connections[0].GetSubscriber();
        await Eventually.AreTrueAsync(
            async () =>
            {
                await publisher.PublishAsync(RedisChannel.Literal("news"), "begin");
                return !received.IsEmpty;
            },
            static () => "no message came");
        var sent = Enumerable.Range(0, 1000).Select(static i => $"{i}").ToList();
        foreach (var message in sent)
            publisher.Publish(RedisChannel.Literal("news"), message, CommandFlags.FireAndForget);
        await Eventually.AreTrueAsync(
            () => Task.FromResult(received.Contains("999")), static () => "a message was lost");
        received.Where(static m => m != "begin").ShouldBe(sent);
        await news.UnsubscribeAsync();
    }

    [Fact]
    public async Task Keys_are_walked_in_the_database_that_was_chosen()
    {
        var second = cluster.Connections[0].GetDatabase(1);
        await Task.WhenAll(Enumerable.Range(0, 500).Select(i => second.StringSetAsync($"walk:{i}", i)));
        var walked = new HashSet<string>(StringComparer.Ordinal);
        var server = cluster.Connections[0].GetServers()[0];
        await foreach (var key in server.KeysAsync(database: 1, pattern: "walk:*", pageSize: 50))
            walked.Add(key!);
        walked.Count.ShouldBe(500);
        (await One.KeyExistsAsync("walk:1")).ShouldBeFalse();
    }

    private static Task ReadsAsync(IDatabase database, RedisKey key, RedisValue expected) => Eventually.AreTrueAsync(
        async () => await database.StringGetAsync(key) == expected,
        () => $"{key} did not become {expected} on the other node");
}
