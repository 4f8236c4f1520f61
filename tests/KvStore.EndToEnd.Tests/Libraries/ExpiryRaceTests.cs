using KvStore.EndToEnd.Tests.Clients;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>A change of expiry on one node that races a write on another. The nodes take turns in both roles.</summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class ExpiryRaceTests(SharedCluster cluster)
{
    private static readonly int Sessions = Races.UpTo(500);
    private static readonly int Hashes = Races.UpTo(300);

    private static readonly TimeSpan Brief = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Lasting = TimeSpan.FromHours(1);

    [Fact]
    public async Task A_sliding_expiry_does_not_bring_a_removed_session_back()
    {
        using RedisCache one = CacheOn(0), two = CacheOn(1), three = CacheOn(2);
        RedisCache[] caches = [one, two, three];
        var sliding = new DistributedCacheEntryOptions { SlidingExpiration = Lasting };
        var keys = Enumerable.Range(0, Sessions).Select(static i => $"session:{i}").ToList();
        await Task.WhenAll(keys.Select(key => one.SetStringAsync(key, "content", sliding)));
        await cluster.WaitUntilReplicatedAsync();
        (await CountOnEachNodeAsync(keys)).ShouldBe([Sessions, Sessions, Sessions]);

        foreach (var (i, key) in keys.Index())
        {
            var (reader, remover) = RolesIn(i);
            // A read is HMGET and then EXPIRE. The removal follows a read of its own, so that it meets the EXPIRE.
            await Task.WhenAll(caches[reader].GetAsync(key), RemoveAsync(remover, key));
        }

        await cluster.WaitUntilReplicatedAsync();
        (await CountOnEachNodeAsync(keys)).ShouldBe([0, 0, 0]);

        async Task RemoveAsync(int node, string key)
        {
            await cluster.Databases[node].KeyExistsAsync(key);
            await caches[node].RemoveAsync(key);
        }
    }

    [Fact]
    public async Task A_new_field_does_not_outlive_its_hash()
    {
        var keys = await RaceAsync("shortened", before: Lasting, after: Brief);

        (await CountOnEachNodeAsync(keys)).ShouldBe([0, 0, 0]);
    }

    [Fact]
    public async Task A_new_field_does_not_expire_before_its_hash()
    {
        var keys = await RaceAsync("extended", before: Brief, after: Lasting);

        var incomplete = await cluster.OnEachNodeAsync(async node =>
            (await Task.WhenAll(keys.Select(key => cluster.Databases[node].HashLengthAsync(key))))
            .Count(static fields => fields != 2));
        incomplete.ShouldBe([0, 0, 0]);
    }

    // The six ordered pairs of different nodes, in turn.
    private static (int Expirer, int Writer) RolesIn(int round) => (round % 3, (round + 1 + (round / 3 % 2)) % 3);

    private RedisCache CacheOn(int node) =>
        new(new RedisCacheOptions { ConfigurationOptions = cluster.OptionsOf(node) });

    private Task<long[]> CountOnEachNodeAsync(List<string> keys) => cluster.OnEachNodeAsync(
        node => cluster.Databases[node].KeyExistsAsync([.. keys.Select(static key => (RedisKey)key)]));

    // Races HSET of a second field with PEXPIRE, and returns the keys once the brief expiry has passed. A hash that a
    // slow machine let expire before its race was over proves nothing, and is replaced.
    private async Task<List<string>> RaceAsync(string prefix, TimeSpan before, TimeSpan after)
    {
        var keys = new List<string>();
        for (var i = 0; keys.Count < Hashes; i++)
        {
            i.ShouldBeLessThan(2 * Hashes, "too many hashes expired during their race");
            var key = $"{prefix}:{i}";
            var (expirer, writer) = (cluster.Databases[RolesIn(i).Expirer], cluster.Databases[RolesIn(i).Writer]);
            await Task.WhenAll(expirer.HashSetAsync(key, "old", 1), expirer.KeyExpireAsync(key, before));
            await cluster.WaitUntilReplicatedAsync();
            var expire = expirer.ExecuteAsync("PEXPIRE", key, (long)after.TotalMilliseconds);
            await Task.WhenAll(expire, writer.HashSetAsync(key, [new("new", 1)]));
            if ((bool)await expire && await writer.HashExistsAsync(key, "old"))
                keys.Add(key);
        }
        await cluster.Databases[0].StringSetAsync($"{prefix}:timer", 1, Brief);
        await Eventually.AreTrueAsync(
            async () => !await cluster.Databases[0].KeyExistsAsync($"{prefix}:timer"),
            static () => "the timer did not expire");
        await cluster.WaitUntilReplicatedAsync();
        return keys;
    }
}
