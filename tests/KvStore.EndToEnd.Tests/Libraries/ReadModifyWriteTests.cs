using KvStore.EndToEnd.Tests.Clients;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>Commands that read before they write, sent to three nodes at once by StackExchange.Redis.</summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class ReadModifyWriteTests(SharedCluster cluster)
{
    [Fact]
    public async Task Three_clients_that_increment_one_key_lose_no_increment()
    {
        var increments = Races.UpTo(2000);
        var highest = await cluster.OnEachNodeAsync(async node =>
        {
            var last = 0L;
            for (var i = 0; i < increments; i++)
                last = await cluster.Databases[node].StringIncrementAsync("counter");
            return last;
        });

        await cluster.WaitUntilReplicatedAsync();
        var stored = await cluster.OnEachNodeAsync(node => cluster.Databases[node].StringGetAsync("counter"));
        stored.Select(static value => (int)value).ShouldBe([3 * increments, 3 * increments, 3 * increments]);
        highest.Max().ShouldBe(3 * increments);
    }

    [Fact]
    public async Task A_key_that_three_clients_set_if_absent_is_granted_once()
    {
        var grants = new List<int>();
        for (var i = 0; i < Races.UpTo(1000); i++)
        {
            var key = $"absent:{i}";
            var replies = await Task.WhenAll(
                cluster.Databases.Select((database, node) => database.StringSetAsync(key, node, when: When.NotExists)));
            grants.Add(replies.Count(static isGranted => isGranted));
        }

        grants.Count(static count => count != 1).ShouldBe(0);
    }
}
