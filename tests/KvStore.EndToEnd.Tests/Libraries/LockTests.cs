using KvStore.EndToEnd.Tests.Clients;
using KvStore.EndToEnd.Tests.Processes;
using Medallion.Threading.Redis;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>Lock libraries with one instance on each node. Each instance takes its node for a single Redis.</summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class LockTests(SharedCluster cluster)
{
    private static readonly int Rounds = Races.UpTo(200);

    private static readonly TimeSpan Lease = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task RedLock_has_one_holder_at_a_time()
    {
        // Disposing of a factory would close the shared connection.
        var once = new RedLockRetryConfiguration(retryCount: 1);
        var factories = cluster.Connections
            .Select(connection => RedLockFactory.Create([new RedLockMultiplexer(connection)], once))
            .ToList();

        await ContendAsync("redlock", async (node, name) =>
        {
            var held = await factories[node].CreateLockAsync(name, Lease, ProductProcess.Patience, Retry);
            held.IsAcquired.ShouldBeTrue();
            return held;
        });
    }

    [Fact]
    public Task DistributedLock_has_one_holder_at_a_time() => ContendAsync("distributed-lock", async (node, name) =>
        await new RedisDistributedLock(
                name, cluster.Databases[node], static options => options.Expiry(Lease).BusyWaitSleepTime(Retry, Retry))
            .AcquireAsync(ProductProcess.Patience));

    // All nodes ask for a free lock at the same moment. Each holder increments a key with a plain GET and SET, which
    // counts correctly only if it also sees the write of the holder before it.
    private async Task ContendAsync(string prefix, Func<int, string, Task<IAsyncDisposable>> acquire)
    {
        var (holders, notAlone, highest) = (0, 0, 0);
        for (var round = 0; round < Rounds; round++)
        {
            var name = $"{prefix}:{round}";
            var counts = await cluster.OnEachNodeAsync(async node =>
            {
                await using var held = await acquire(node, name);
                if (Interlocked.Increment(ref holders) > 1)
                    Interlocked.Increment(ref notAlone);
                var count = (int)await cluster.Databases[node].StringGetAsync($"{prefix}:guarded") + 1;
                await cluster.Databases[node].StringSetAsync($"{prefix}:guarded", count);
                Interlocked.Decrement(ref holders);
                return count;
            });
            highest = counts.Max();
        }

        (notAlone, highest).ShouldBe((0, 3 * Rounds));
    }
}
