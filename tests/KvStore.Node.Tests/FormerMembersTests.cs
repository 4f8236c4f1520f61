namespace KvStore.Node.Tests;

/// <summary>What is known of a membership when it is over.</summary>
public sealed class FormerMembersTests : NodeSpec
{
    [Fact]
    public async Task A_node_that_left_was_not_excluded_and_who_stays_forgets_it()
    {
        await using var a = await StartNodeAsync("kv.node.name = a");
        await using var b = await StartNodeAsync("kv.node.name = b", join: a);
        await AwaitAssertAsync(() => (a.Node.FormerMembers.Count, b.Node.FormerMembers.Count).ShouldBe((1, 1)));
        a.Node.FormerMembers.ShouldBe([Of(b)]);
        b.Node.FormerMembers.ShouldBe([Of(a)]);

        a.Node.Cluster.Leave(Of(b));
        await b.Node.System.WhenTerminated.WaitAsync(NodeFixture.Patience);
        b.Node.WasExcluded.ShouldBeFalse();
        await AwaitAssertAsync(() => a.Node.FormerMembers.Count.ShouldBe(0));
    }

    [Fact]
    public async Task A_node_that_was_told_to_stop_was_not_excluded()
    {
        await using var node = await StartNodeAsync();
        await node.Node.StopAsync().WaitAsync(NodeFixture.Patience);
        node.Node.WasExcluded.ShouldBeFalse();
    }

    private static Address Of(NodeFixture node) => node.Node.Cluster.SelfAddress;
}
