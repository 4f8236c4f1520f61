using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Tests.SortedSets;

/// <summary>Sorted sets on three nodes, at each consistency level.</summary>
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

    [Theory]
    [InlineData("quorum", "ZSCORE z a", "1")]
    [InlineData("quorum", "ZMSCORE z b a", "2 1")]
    [InlineData("quorum", "ZREM z a c", "1")]
    [InlineData("quorum", "ZADD z 5 a 5 c", "1")]
    [InlineData("linearizable", "ZADD z 5 a 5 c", "1")]
    [InlineData("linearizable", "ZINCRBY z 10 b", "12")]
    [InlineData("linearizable", "ZADD z NX 5 a 5 b", "0")]
    [InlineData("linearizable", "ZADD z XX GT INCR 10 b", "12")]
    public void A_command_on_named_members_sees_writes_that_its_node_missed(string level, string command, string reply)
    {
        using var nodes = new TestNodes();
        nodes.Lines(nodes.Other, "ZADD z 0 old");
        nodes.Cluster.DeliverAll();
        nodes.Cluster.Loses = (_, to, message) =>
            to == nodes.Other.Replica.Incarnation && message is not (QuorumReport or QuorumHeld);
        nodes.Lines(nodes.Follower, $"CONSISTENCY {level}", "ZADD z 1 a 2 b").ShouldBe("OK 2");
        nodes.Lines(nodes.Other, "ZCARD z").ShouldBe("1");

        nodes.Lines(nodes.Other, $"CONSISTENCY {level}", command).ShouldBe($"OK {reply}");
    }

    [Theory]
    [InlineData("quorum", "ZADD z NX 1 a", "linearizable")]
    [InlineData("quorum", "ZINCRBY z 1 a", "linearizable")]
    [InlineData("quorum", "ZRANGE z 0 -1", "leader")]
    [InlineData("quorum", "ZMPOP 1 z MIN", "leader")]
    [InlineData("linearizable", "ZRANK z a", "leader")]
    [InlineData("linearizable", "ZUNIONSTORE z 1 y", "leader")]
    public void Other_commands_are_refused_with_the_level_to_use(string level, string command, string advice)
    {
        using var store = new TestStore();
        store.Resp("CONSISTENCY", level);

        store.Resp(command.Split(' '))
            .ShouldContain($"not supported at this consistency level; use CONSISTENCY {advice}");
    }
}
