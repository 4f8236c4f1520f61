using KvStore.Core.Replication;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Lifecycle;

/// <summary>Steps that the stories of this folder share.</summary>
internal static class Story
{
    public static void Write(this ReplicaCluster cluster, Replica replica, string prefix, int keys)
    {
        cluster.Turn(replica, r =>
        {
            for (var i = 0; i < keys; i++)
                ReplicaCluster.Set(r, $"{prefix}:{i}", "v");
        });
        cluster.Run(2_000);
    }

    /// <summary>Kills all replicas, and returns the incarnations under which they can be restarted.</summary>
    public static IncarnationId[] StopAll(this ReplicaCluster cluster)
    {
        IncarnationId[] stopped = [.. cluster.Replicas.Select(static r => r.Incarnation)];
        foreach (var replica in cluster.Replicas)
            cluster.Kill(replica);
        return stopped;
    }

    public static Replica Restart(this ReplicaCluster cluster, IncarnationId stopped) =>
        cluster.Join(cluster.StartAgain(stopped));

    public static void ShouldAllServe(this ReplicaCluster cluster, string prefix, int keys)
    {
        cluster.Replicas.ShouldAllBe(
            r => r.Ready && r.Data.Count == keys && ReplicaCluster.Get(r, prefix + ":0") == "v");
        cluster.CheckIdentical();
    }

    public static void ShouldHaveSetAside(this ReplicaCluster cluster, Replica replica, string prefix, int keys) =>
        cluster.SetAside(replica).ShouldHaveSingleItem().Keys
            .Count(key => key.StartsWith(prefix + ":", StringComparison.Ordinal)).ShouldBe(keys);
}
