using System.Text;
using System.Text.RegularExpressions;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Shards;

namespace KvStore.Node.Tests.Store;

/// <summary>What the store publishes through DistributedPubSub, as another subscriber of its topic sees it.</summary>
public sealed partial class StoreActorTests : NodeSpec
{
    [Fact]
    public async Task A_client_write_is_published_once_on_the_mutations_topic()
    {
        await using var a = await StartNodeAsync("kv.node.name = a");
        await using var b = await StartNodeAsync("kv.node.name = b", join: a);
        var topic = await SubscribeToMutationsAsync(a);

        (await a.TalkAsync("SET key:1 x\n")).ShouldBe("OK\n");
        KeysOf(await topic.ExpectMsgAsync<Mutations>()).ShouldBe(["key:1"]);
        await AwaitReplyAsync(b, "GET key:1\n", "x\n");

        // One publisher's messages keep their order, so a repetition would come first.
        (await a.TalkAsync("SET key:2 x\n")).ShouldBe("OK\n");
        KeysOf(await topic.ExpectMsgAsync<Mutations>()).ShouldBe(["key:2"]);
    }

    [Fact]
    public async Task A_mutation_of_a_peer_is_applied_and_not_published_again()
    {
        await using var a = await StartNodeAsync("kv.node.name = a");
        await using var b = await StartNodeAsync("kv.node.name = b, kv.consistency.local = all", join: a);
        var topic = await SubscribeToMutationsAsync(a);
        await AwaitSubscriptionsKnownAsync(of: a, at: b);

        (await b.TalkAsync("SET key:1 x\n")).ShouldBe("OK\n");
        var fromPeer = await topic.ExpectMsgAsync<Mutations>();
        KeysOf(fromPeer).ShouldBe(["key:1"]);
        await AwaitReplyAsync(a, "GET key:1\n", "x\n");

        (await a.TalkAsync("SET key:2 x\n")).ShouldBe("OK\n");
        var next = await topic.ExpectMsgAsync<Mutations>();
        KeysOf(next).ShouldBe(["key:2"]);
        next.Origin.ShouldNotBe(fromPeer.Origin);
    }

    [Fact]
    public async Task A_large_write_reaches_the_subscribers_of_each_node_once_and_in_order()
    {
        await using var a = await StartNodeAsync("kv.node.name = a");
        await using var b = await StartNodeAsync("kv.node.name = b", join: a);
        TestProbe[] topics = [await SubscribeToMutationsAsync(a), await SubscribeToMutationsAsync(b)];
        await AwaitSubscriptionsKnownAsync(of: b, at: a);

        (await a.TalkAsync($"SET key:1 {new string('x', 50_000)}\n")).ShouldBe("OK\n");
        foreach (var topic in topics)
            KeysOf(await topic.ExpectMsgAsync<Mutations>()).ShouldBe(["key:1"]);
        (await a.TalkAsync("SET key:2 x\n")).ShouldBe("OK\n");

        foreach (var topic in topics)
            KeysOf(await topic.ExpectMsgAsync<Mutations>()).ShouldBe(["key:2"]);
        await AwaitReplyAsync(b, "CONSISTENCY one\nSTRLEN key:1\n", "OK\n50000\n");
    }

    [Fact]
    public async Task A_batch_that_yields_gets_further_slices_until_all_its_commands_have_run()
    {
        await using var node = await StartNodeAsync();
        var commands = string.Concat(Enumerable.Repeat("BITOP NOT b b\nINCR n\n", 5));

        (await node.TalkAsync("SETRANGE b 1999999 x\n" + commands))
            .ShouldBe("2000000\n" + string.Concat(Enumerable.Range(1, 5).Select(static i => $"2000000\n{i}\n")));
    }

    private static IActorRef MediatorOf(NodeFixture node) => DistributedPubSub.Get(node.Node.Cluster.System).Mediator;

    private static string[] KeysOf(Mutations mutations) =>
        [.. Key().Matches(Encoding.Latin1.GetString(mutations.Records.Span)).Select(static key => key.Value)];

    [GeneratedRegex("key:[0-9]", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex Key();

    private async Task<TestProbe> SubscribeAsync(NodeFixture node, string topic, Func<object, bool> ignore)
    {
        var (subscriber, asker) = (CreateTestProbe(node.Node.Cluster.System), CreateTestProbe());
        subscriber.IgnoreMessages(ignore);
        asker.Send(MediatorOf(node), new Subscribe(topic, subscriber.Ref));
        await asker.ExpectMsgAsync<SubscribeAck>();
        return subscriber;
    }

    // The topic also carries statuses and the mutations of the replica registry.
    private Task<TestProbe> SubscribeToMutationsAsync(NodeFixture node) => SubscribeAsync(
        node, Shard.Topic, static message => message is not Mutations some || KeysOf(some).Length == 0);

    // Subscriptions spread by gossip, in their order: when the newest is known, all are.
    private async Task AwaitSubscriptionsKnownAsync(NodeFixture of, NodeFixture at)
    {
        var newest = await SubscribeAsync(of, "newest", static _ => false);
        await AwaitAssertAsync(() =>
        {
            MediatorOf(at).Tell(new Publish("newest", "hello"), ActorRefs.NoSender);
            newest.HasMessages.ShouldBeTrue();
        });
    }
}
