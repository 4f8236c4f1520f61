using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;
using KvStore.Core.Tests.Replication.Tombstones;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>The founder of one generation meets another generation, which has the data.</summary>
public sealed class FounderTests
{
    [Fact]
    public void A_node_that_once_ran_alone_and_empty_loads_from_the_cluster_that_it_joins()
    {
        using var cluster = new ReplicaCluster(1, new ReplicaSettings { Durable = true });
        cluster.Run(2_000);
        var (alone, store) = (cluster.Replicas[0].Incarnation, cluster.Replicas[0].Status.ReplicaId);
        cluster.Kill(cluster.Replicas[0]);
        var holder = cluster.Start();
        cluster.Run(2_000);
        cluster.Turn(holder, static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(2_000);

        cluster.Join(cluster.StartAgain(alone));
        cluster.Run(10_000);

        cluster.Replicas.ShouldAllBe(static r => r.Ready && ReplicaCluster.Get(r, "k") == "v");
        holder.Status.Registry.Find(store).ShouldBeNull("it comes as another store");
    }

    [Fact]
    public void A_replica_forgets_a_second_founder_and_keeps_its_data()
    {
        using var cluster = CollectionTests.Started(2);
        var (holder, peer) = (cluster.Replicas[0], cluster.Replicas[1]);
        var second = new RegisteredReplica(
            new(7), "second", new(7), Clock: 1, ReplicaId.None, Durable: true, Complete: true, Forgotten: false);

        cluster.Turn(holder, r => r.Receive(new RegistryUpdate(peer.Incarnation, r.Status.Registry.With(second))));

        holder.Ready.ShouldBeTrue();
        holder.Status.Registry.Find(second.ReplicaId)!.Forgotten.ShouldBeTrue();
    }
}
