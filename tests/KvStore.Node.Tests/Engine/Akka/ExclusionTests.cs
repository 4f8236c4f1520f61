namespace KvStore.Node.Tests;

/// <summary>A node in its caller's own actor system ends with its membership.</summary>
public sealed class ExclusionTests : NodeSpec
{
    [Fact]
    public async Task A_node_that_was_downed_says_so_and_knows_whom_to_ask_for_the_way_back()
    {
        await using var a = await StartNodeAsync("kv.node.name = a");
        await using var b = await StartNodeAsync("kv.node.name = b", join: a, isInOneSystem: true);
        var (addressOfA, addressOfB) = (a.Node.Cluster.SelfAddress, b.Node.Cluster.SelfAddress);
        await AwaitAssertAsync(() => b.Node.FormerMembers.Count.ShouldBe(1));

        a.Node.Cluster.Down(addressOfB);
        await b.Node.System.WhenTerminated.WaitAsync(NodeFixture.Patience);
        b.Node.WasExcluded.ShouldBeTrue();
        b.Node.HasFailed.ShouldBeFalse();
        b.Node.FormerMembers.ShouldBe([addressOfA]);
    }
}
