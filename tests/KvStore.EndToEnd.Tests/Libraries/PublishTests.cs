using KvStore.EndToEnd.Tests.Clients;
using KvStore.EndToEnd.Tests.Processes;
using StackExchange.Redis;

namespace KvStore.EndToEnd.Tests.Libraries;

/// <summary>Publish/subscribe through StackExchange.Redis, with a subscriber on each node.</summary>
[Collection(nameof(SharedCluster))]
[Trait("Category", "Gate")]
public sealed class PublishTests(SharedCluster cluster)
{
    [Fact]
    public async Task Every_node_counts_the_subscribers_of_all_nodes()
    {
        var channel = RedisChannel.Literal("counted");
        await SubscribeOnEachNodeAsync(channel);

        var counts = await cluster.OnEachNodeAsync(async node => (
            Publish: await cluster.Databases[node].PublishAsync(channel, "hello"),
            NumSub: await cluster.Connections[node].GetServers()[0].SubscriptionSubscriberCountAsync(channel)));

        counts.ShouldBe([(3, 3), (3, 3), (3, 3)]);
    }

    [Fact]
    public async Task A_subscriber_reads_the_value_that_was_set_before_the_message()
    {
        var channel = RedisChannel.Literal("changed");
        var queues = await SubscribeOnEachNodeAsync(channel);
        var stale = 0;

        for (var version = 1; version <= Races.UpTo(1000); version++)
        {
            var reads = cluster.OnEachNodeAsync(async node =>
            {
                await queues[node].ReadAsync();
                return (int)await cluster.Databases[node].StringGetAsync("announced");
            });
            var transaction = cluster.Databases[version % 3].CreateTransaction();
            await Task.WhenAll(
                transaction.StringSetAsync("announced", version),
                transaction.PublishAsync(channel, version),
                transaction.ExecuteAsync());
            stale += (await reads.WaitAsync(ProductProcess.Patience)).Count(read => read != version);
        }

        stale.ShouldBe(0);
    }

    private Task<ChannelMessageQueue[]> SubscribeOnEachNodeAsync(RedisChannel channel) =>
        cluster.OnEachNodeAsync(node => cluster.Connections[node].GetSubscriber().SubscribeAsync(channel));
}
