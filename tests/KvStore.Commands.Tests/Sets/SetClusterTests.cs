namespace KvStore.Commands.Tests.Sets;

public sealed class SetClusterTests
{
    [Fact]
    public void Nodes_never_pop_the_same_member()
    {
        using var nodes = new TestNodes();
        nodes.Lines(nodes.Follower, "SADD s a b c").ShouldBe("3");
        TestStore[] workers = [nodes.Other, nodes.Leader, nodes.Follower];
        workers.Select(worker => nodes.Lines(worker, "SPOP s")).ToList().ShouldBe(["a", "b", "c"], ignoreOrder: true);
    }

    [Theory]
    [InlineData("quorum")]
    [InlineData("linearizable")]
    public void Commands_on_named_members_see_writes_that_their_node_missed(string level)
    {
        using var nodes = new TestNodes();
        nodes.Lines(nodes.Follower, $"CONSISTENCY {level}");
        nodes.Lines(nodes.Other, $"CONSISTENCY {level}");
        nodes.Cluster.Loses = (_, to, _) => to == nodes.Other.Replica.Incarnation;
        nodes.Lines(nodes.Follower, "SADD s a b c d", "SREM s d").ShouldBe("4 1");
        nodes.Cluster.Loses = static (_, _, _) => false;

        nodes.Lines(nodes.Other, "SISMEMBER s a", "SADD s b e", "SREM s c d", "SMISMEMBER s b c")
            .ShouldBe("1 1 1 1 0");
        nodes.Lines(nodes.Other, "SCARD s").ShouldBe("3");
    }
}
