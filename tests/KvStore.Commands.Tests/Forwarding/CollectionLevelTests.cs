using KvStore.Commands.Replicas;
using KvStore.Core.Storage;

namespace KvStore.Commands.Tests.Forwarding;

public sealed class CollectionLevelTests
{
    [Theory]
    [InlineData("DEL missing k", KeyType.Set, 1)]
    [InlineData("UNLINK k", KeyType.Set, 1)]
    [InlineData("DEL missing k", KeyType.Hash, 0)]
    public void Only_the_deletion_of_a_type_that_the_leader_orders_is_forwarded(
        string command, KeyType type, int requests)
    {
        using var nodes = new TestNodes();
        var keyspace = new ReplicaViews(nodes.Leader.Replica).Databases[0];
        nodes.Cluster.Turn(nodes.Leader.Replica, _ => keyspace.Collections(type).Set("k"u8, "a"u8, []));
        nodes.Cluster.DeliverAll();

        nodes.Lines(nodes.Follower, command, "EXISTS k").ShouldBe("1 0");
        nodes.Follower.Replica.Status.Counters.Forwarded.ShouldBe(requests);
    }
}
