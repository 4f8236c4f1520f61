namespace KvStore.MultiNode.Tests;

/// <summary>Messages from the clients of one node to the subscribers of all.</summary>
public sealed class SubscriberSpecs : StoreSpec
{
    private const int Count = 500;

    [Fact]
    public async Task What_is_published_on_one_node_reaches_the_subscribers_of_all_once_and_in_order()
    {
        var clients = Array.ConvertAll(await StartStoresAsync(3), static node => node.Client);
        var subscribers = new List<SpecMessages>();
        foreach (var client in clients)
            subscribers.Add(await client.SubscribeAsync("SUBSCRIBE news\n"));
        var elsewhere = await clients[2].SubscribeAsync("SSUBSCRIBE news\n");

        // What is published before the nodes know of each other's subscribers is lost.
        await AwaitAssertAsync(async () =>
        {
            (await clients[0].TalkAsync("PUBLISH news hello\n")).ShouldBe("1\n", "it counts those of its own node");
            subscribers.ShouldAllBe(static s => s.Read().Count > 0);
        });

        await clients[0].TalkAsync(string.Concat(Enumerable.Range(0, Count).Select(static i => $"PUBLISH news {i}\n")));
        await clients[0].TalkAsync("SPUBLISH news sharded\n");
        var expected = Enumerable.Range(0, Count).Select(static i => $"message news {i}").ToList();
        foreach (var subscriber in subscribers)
        {
            await AwaitAssertAsync(() => subscriber.Read().TakeLast(Count).ShouldBe(expected));
            subscriber.Read().SkipLast(Count).ShouldAllBe(static line => line == "message news hello");
        }
        await AwaitAssertAsync(() => elsewhere.Read().ShouldBe(["smessage news sharded"]));
    }
}
