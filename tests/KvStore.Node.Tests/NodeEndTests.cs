namespace KvStore.Node.Tests;

public sealed class NodeEndTests : NodeSpec
{
    [Fact]
    public async Task A_node_whose_actors_are_stopped_has_failed_and_says_so()
    {
        await using var fixture = await StartNodeAsync();
        var node = fixture.Node;
        node.Ended.IsCompleted.ShouldBeFalse();
        node.System.ActorSelection("/user/node").Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await node.Ended.WaitAsync(NodeFixture.Patience);
        await node.StopAsync().WaitAsync(NodeFixture.Patience);
        node.HasFailed.ShouldBeTrue();
        node.Failure!.Message.ShouldContain("it cannot serve clients");
    }
}
