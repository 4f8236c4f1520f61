using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Writes;

/// <summary>A replica that evicts knows of the reads on its peers.</summary>
[Trait("Category", "Gate")]
public sealed class SharedReadsTests
{
    private static readonly string Value = new('v', 1_000);

    [Fact]
    public void Keys_that_are_read_only_on_another_replica_outlast_those_that_nobody_reads()
    {
        var settings = new ReplicaSettings { MemoryLimitBytes = 4 << 20, Eviction = EvictionPolicy.AllKeysLru };
        using var cluster = new ReplicaCluster(2, settings);
        var (writer, reader) = (cluster.Replicas[0], cluster.Replicas[1]);
        var hot = Enumerable.Range(0, 200).Select(static i => $"hot{i}").ToList();
        cluster.Run(2_000);
        cluster.Turn(writer, r => hot.ForEach(key => ReplicaCluster.Set(r, key, Value)));

        for (var step = 0; step < 100; step++)
        {
            cluster.Run(200);
            cluster.Turn(reader, r => hot.ForEach(key => ReplicaCluster.Get(r, key)));
            cluster.Turn(writer, r =>
            {
                for (var i = 0; i < 100 && r.Writes.MakeRoom(); i++)
                    ReplicaCluster.Set(r, $"cold{step}.{i}", Value);
            });
        }

        writer.Status.Counters.Evicted.ShouldBeGreaterThan(5_000);
        hot.Count(key => ReplicaCluster.Get(reader, key) is not null).ShouldBe(200);
    }

    [Fact]
    public void Reads_are_not_reported_without_eviction()
    {
        using var cluster = new ReplicaCluster(2);
        cluster.Turn(cluster.Replicas[0], static r => ReplicaCluster.Set(r, "k", "v"));
        cluster.Run(1_000);
        var reports = 0;
        cluster.Loses = (_, _, message) => message is KeysRead && ++reports < 0;

        cluster.Turn(cluster.Replicas[1], static r => ReplicaCluster.Get(r, "k").ShouldBe("v"));
        cluster.Run(1_000);

        reports.ShouldBe(0);
    }
}
