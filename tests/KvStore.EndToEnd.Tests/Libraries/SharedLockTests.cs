using KvStore.EndToEnd.Tests.Clients;
using KvStore.EndToEnd.Tests.Processes;
using Medallion.Threading.Redis;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>DistributedLock's semaphore (a sorted set) and reader-writer lock (a set), on all nodes.</summary>
[Trait("Category", "Slow")]
[Collection(nameof(SharedCluster))]
public sealed class SharedLockTests(SharedCluster cluster)
{
    private const int Tickets = 2;

    private static readonly int Rounds = Races.UpTo(200);

    private static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task A_semaphore_admits_exactly_its_count_of_those_who_ask_at_once()
    {
        for (var round = 0; round < Rounds; round++)
        {
            var tickets = await cluster.OnEachNodeAsync(async node => await Semaphore(node).TryAcquireAsync());

            tickets.Count(static ticket => ticket is not null).ShouldBe(Tickets, $"round {round}");
            await ReleaseAsync(tickets);
        }
    }

    [Fact]
    public async Task Readers_on_all_nodes_share_a_lock_and_a_writer_waits_for_the_last_of_them()
    {
        const string name = "shared-by-readers";
        var readers = await cluster.OnEachNodeAsync(async node => await Lock(node, name).TryAcquireReadLockAsync());
        readers.ShouldAllBe(static reader => reader != null);

        await ReleaseAsync(readers[..^1]);
        (await Lock(0, name).TryAcquireWriteLockAsync()).ShouldBeNull();
        await ReleaseAsync(readers[^1..]);

        await using var writer = await Lock(0, name).AcquireWriteLockAsync(ProductProcess.Patience);
        (await Lock(1, name).TryAcquireReadLockAsync()).ShouldBeNull();
        (await Lock(2, name).TryAcquireWriteLockAsync()).ShouldBeNull();
    }

    // Two writers and a reader ask at the same moment. The writers increment a key with a plain GET and SET, which
    // counts correctly only if each also sees the write of the one before it.
    [Fact]
    public async Task A_writer_is_alone_and_sees_the_writes_of_the_previous_writer()
    {
        const string name = "contended", guarded = "contended:guarded";
        var (holders, notAlone, highest) = (0, 0, 0);
        for (var round = 0; round < Rounds; round++)
        {
            var reader = round % 3;
            var counts = await cluster.OnEachNodeAsync(async node =>
            {
                await using var held = node == reader
                    ? await Lock(node, name).AcquireReadLockAsync(ProductProcess.Patience)
                    : await Lock(node, name).AcquireWriteLockAsync(ProductProcess.Patience);
                if (Interlocked.Increment(ref holders) > 1)
                    Interlocked.Increment(ref notAlone);
                var count = (int)await cluster.Databases[node].StringGetAsync(guarded);
                if (node != reader)
                    await cluster.Databases[node].StringSetAsync(guarded, ++count);
                Interlocked.Decrement(ref holders);
                return count;
            });
            highest = counts.Max();
        }

        (notAlone, highest).ShouldBe((0, 2 * Rounds));
    }

    private static async Task ReleaseAsync(IEnumerable<IAsyncDisposable?> handles)
    {
        foreach (var handle in handles.OfType<IAsyncDisposable>())
            await handle.DisposeAsync();
    }

    private static void Configure(RedisDistributedSynchronizationOptionsBuilder options) =>
        options.Expiry(TimeSpan.FromMinutes(10)).BusyWaitSleepTime(Retry, Retry);

    private RedisDistributedSemaphore Semaphore(int node) =>
        new("semaphore", Tickets, cluster.Databases[node], Configure);

    private RedisDistributedReaderWriterLock Lock(int node, string name) =>
        new(name, cluster.Databases[node], Configure);
}
