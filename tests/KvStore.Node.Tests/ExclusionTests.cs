namespace KvStore.Node.Tests;

/// <summary>A node in its caller's own actor system ends with its membership.</summary>
public sealed class ExclusionTests : NodeSpec
{
    [Fact]
    public async Task A_node_that_was_downed_says_so_and_knows_whom_to_ask_for_the_way_back()
    {
        await using var a = await StartNodeAsync("kv.node.name = a");
        var config = NodeFixture.Configuration("kv.node.name = b");
        await using var b = NodeFixture.Of(new StoreNode(
            ActorSystem.Create("kvstore", config), NodeSettings.From(config), identity: default, TimeProvider.System));
        await b.Node.StartAsync();
        b.Node.Cluster.Join(a.Node.Cluster.SelfAddress);
        await AwaitReplyAsync(b, "PING\n", "PONG\n");
        var (addressOfA, addressOfB) = (a.Node.Cluster.SelfAddress, b.Node.Cluster.SelfAddress);
        await AwaitAssertAsync(() => b.Node.FormerMembers.Count.ShouldBe(1));

        a.Node.Cluster.Down(addressOfB);
        await b.Node.System.WhenTerminated.WaitAsync(NodeFixture.Patience);
        b.Node.WasExcluded.ShouldBeTrue();
        b.Node.HasFailed.ShouldBeFalse();
        b.Node.FormerMembers.ShouldBe([addressOfA]);
    }
}
