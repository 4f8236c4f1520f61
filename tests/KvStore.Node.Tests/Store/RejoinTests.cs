namespace KvStore.Node.Tests.Store;

/// <summary>A node that the cluster judged dead, and that lives.</summary>
public sealed class RejoinTests : NodeSpec
{
    private const string Quick = """
        akka.cluster {
          unreachable-nodes-reaper-interval = 100ms
          failure-detector { heartbeat-interval = 100ms, expected-response-after = 100ms }
        }
        """;

    [Fact]
    public async Task A_downed_node_serves_on_comes_back_and_has_what_the_others_have()
    {
        await using var a = await StartNodeAsync(Quick + "\nkv.node.name = a");
        await using var b = await StartNodeAsync(Quick + "\nkv.node.name = b", join: a);
        await a.TalkAsync("SET before 1\n");
        await AwaitReplyAsync(b, "GET before\n", "1\n");
        var old = b.Node.Cluster.SelfUniqueAddress;
        using var client = await b.ConnectAsync();

        a.Node.Cluster.Down(old.Address);
        await AwaitAssertAsync(() => b.Node.Cluster.SelfUniqueAddress.ShouldNotBe(old));
        // Out of the cluster or back in: both sides take writes, and a connection made before is still there.
        await a.TalkAsync("SET meanwhile:a 1\n");
        await b.TalkAsync("SET meanwhile:b 2\n");
        await client.GetStream().WriteAsync("GET before\n"u8.ToArray());
        (await NodeFixture.ReadAsync(client, 2)).ShouldBe("1\n");

        await AwaitAssertAsync(() => b.Node.Cluster.SelfMember.Status.ShouldBe(MemberStatus.Up));
        await AwaitReplyAsync(a, "GET meanwhile:b\n", "2\n");
        await AwaitReplyAsync(b, "GET meanwhile:a\n", "1\n");
        // And what is written from now on goes over the topic, both ways.
        await a.TalkAsync("SET after:a 3\n");
        await b.TalkAsync("SET after:b 4\n");
        await AwaitReplyAsync(a, "GET after:b\n", "4\n");
        await AwaitReplyAsync(b, "GET after:a\n", "3\n");
        foreach (var (node, peer) in ((NodeFixture, string)[])[(a, "b"), (b, "a")])
        {
            await AwaitReplyContainingAsync(
                node, "INFO replication\n", $"peer0:name={peer},state=ready,reachable=yes");
            (await node.TalkAsync("INFO replication\n")).ShouldNotContain("peer1:");
            (await node.TalkAsync("INFO cluster\n")).ShouldContain("kvstore_members:2");
        }
    }
}
