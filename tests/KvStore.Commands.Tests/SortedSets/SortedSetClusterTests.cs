namespace KvStore.Commands.Tests.SortedSets;

/// <summary>Sorted sets on three nodes.</summary>
public sealed class SortedSetClusterTests
{
    [Fact]
    public void Workers_on_different_nodes_pop_each_member_once_and_in_order()
    {
        using var nodes = new TestNodes();
        nodes.Lines(nodes.Follower, "ZADD z 3 c 1 a 2 b").ShouldBe("3");

        nodes.Lines(nodes.Other, "ZPOPMIN z").ShouldBe("a 1");
        nodes.Lines(nodes.Follower, "ZMPOP 2 none z MIN").ShouldBe("z b 2");
        nodes.Lines(nodes.Leader, "BZPOPMIN z 0").ShouldBe("z c 3");
    }
}
