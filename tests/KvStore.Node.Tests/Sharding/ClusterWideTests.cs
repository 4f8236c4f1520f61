using System.Net.Sockets;
using System.Text;

namespace KvStore.Node.Tests.Sharding;

/// <summary>Messages, events, scripts and users cross the borders of groups.</summary>
[Trait("Category", "Slow")]
public sealed class ClusterWideTests : NodeSpec
{
    private const string SecondGroup = "akka.cluster.roles = [kv-group-g2], kv.node.name = outside\n";

    [Fact]
    public async Task Another_group_gets_messages_scripts_and_users_and_each_event_once()
    {
        await using var leader = await StartNodeAsync("kv.node.name = leader");
        await using var follower = await StartNodeAsync("kv.node.name = follower", join: leader);
        await using var outside =
            await StartNodeAsync(SecondGroup + "kv.notify-keyspace-events = EA", join: follower);
        using var subscriber = await outside.ConnectAsync();
        await subscriber.GetStream().WriteAsync(Encoding.ASCII.GetBytes("SUBSCRIBE news __keyevent@0__:set\n"));
        await ExpectAsync(subscriber, "subscribe news 1\nsubscribe __keyevent@0__:set 2\n");
        await AwaitReplyAsync(leader, "PUBSUB CHANNELS n*\n", "news\n\n");
        await AwaitReplyAsync(follower, "PUBSUB CHANNELS n*\n", "news\n\n");

        (await follower.TalkAsync("SET a 1\n")).ShouldBe("OK\n");
        await ExpectAsync(subscriber, "message __keyevent@0__:set a\n");
        (await leader.TalkAsync("SET b 1\nPUBLISH news first\n")).ShouldBe("OK\n1\n");
        await ExpectAsync(subscriber, "message __keyevent@0__:set b\nmessage news first\n");
        // A second copy of an event would precede this message.
        (await follower.TalkAsync("PUBLISH news second\n")).ShouldBe("1\n");
        await ExpectAsync(subscriber, "message news second\n");

        var digest = (await follower.TalkAsync("SCRIPT LOAD \"return 7\"\n")).TrimEnd();
        await AwaitReplyAsync(outside, $"SCRIPT EXISTS {digest}\n", "1\n\n");
        (await outside.TalkAsync("ACL SETUSER ann on\n")).ShouldBe("OK\n");
        await AwaitReplyAsync(follower, "ACL USERS\n", "ann\ndefault\n\n");
    }

    [Fact]
    public async Task A_cluster_client_gets_only_the_events_of_its_group_and_the_subscribers_of_its_node()
    {
        const string mode = "kv.gateway.cluster-mode = on, kv.notify-keyspace-events = EA\n";
        const string subscribe = "SUBSCRIBE news __keyevent@0__:set\nPSUBSCRIBE *:set\nSSUBSCRIBE part\n";
        const string subscribed =
            "subscribe news 1\nsubscribe __keyevent@0__:set 2\npsubscribe *:set 3\nssubscribe part 1\n";
        const string count = "PUBSUB NUMSUB news\nPUBSUB NUMPAT\nPUBSUB CHANNELS n*\nPUBSUB SHARDNUMSUB part\n";
        const string counted = "news\n2\n\n1\nnews\n\npart\n2\n\n";
        await using var owner = await StartNodeAsync(mode);
        await using var outside = await StartNodeAsync(SecondGroup + mode, join: owner);
        using var direct = await outside.ConnectAsync();
        using var forwarded = await outside.ConnectAsync();
        await direct.GetStream().WriteAsync(Encoding.ASCII.GetBytes(subscribe));
        await forwarded.GetStream().WriteAsync(Encoding.ASCII.GetBytes("KVCLUSTER FORWARD\n" + subscribe));
        await ExpectAsync(direct, subscribed);
        await ExpectAsync(forwarded, "OK\n" + subscribed);

        await AwaitReplyAsync(owner, "KVCLUSTER FORWARD\n" + count, "OK\n" + counted);
        (await owner.TalkAsync(count)).ShouldBe("news\n0\n\n0\n\npart\n0\n\n");
        (await outside.TalkAsync(count)).ShouldBe(counted);

        (await owner.TalkAsync("SET a 1\nPUBLISH news last\n")).ShouldBe("OK\n2\n");
        await ExpectAsync(direct, "message news last\n");
        await ExpectAsync(
            forwarded, "message __keyevent@0__:set a\npmessage *:set __keyevent@0__:set a\nmessage news last\n");
    }

    private static async Task ExpectAsync(TcpClient client, string expected) =>
        (await NodeFixture.ReadAsync(client, expected.Length)).ShouldBe(expected);
}
