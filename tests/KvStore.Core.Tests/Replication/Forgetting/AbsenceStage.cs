using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Forgetting;

/// <summary>Voters that forget a silent replica.</summary>
internal sealed class AbsenceStage : IDisposable
{
    public const long BudgetMs = 30_000;

    public AbsenceStage(
        int replicas = 3, bool durable = true, long memoryBytes = 0,
        Func<ReplicaSettings, ReplicaSettings>? with = null)
    {
        var settings = new ReplicaSettings
        {
            Durable = durable,
            HasSetAsideFolder = true,
            ForgetAfterMs = BudgetMs,
            SilenceMs = 10_000,
            MemoryLimitBytes = memoryBytes,
        };
        Cluster = new ReplicaCluster(replicas, with?.Invoke(settings) ?? settings);
        Cluster.Run(8_000);
        Nodes = Cluster.Replicas;
    }

    public ReplicaCluster Cluster { get; }

    /// <summary>The replicas that it began with.</summary>
    public IReadOnlyList<Replica> Nodes { get; }

    public static int Voters(Replica replica) => replica.Status.Registry.Current.Count(static e => e.Votes);

    public static byte[] Field(string key, string field) =>
        new StorageKey(0, Encoding.ASCII.GetBytes(key), KeyType.Hash, Encoding.ASCII.GetBytes(field)).ToArray();

    /// <summary>Replicates the writes so far, and then separates some replicas until they are forgotten.</summary>
    public void Outvote(params int[] side)
    {
        Cluster.Run(1_000);
        Cut(side);
        Cluster.Run(BudgetMs + 5_000);
    }

    /// <summary>Delivers one message at a time, and ticks when none is left.</summary>
    public void StepUntil(Func<bool> isReached)
    {
        for (var step = 0; !isReached(); step++)
        {
            step.ShouldBeLessThan(20_000);
            if (Cluster.UnderWay.Count > 0)
                Cluster.Deliver(0);
            else
                Cluster.Tick();
        }
    }

    /// <summary>Separates some replicas from the rest.</summary>
    public void Cut(params int[] side) => Cluster.Loses = (from, to, _) =>
        side.Any(i => Nodes[i].Incarnation == from) != side.Any(i => Nodes[i].Incarnation == to);

    public void Heal()
    {
        Cut();
        Cluster.Run(15_000);
    }

    /// <summary>Sets a key, or deletes it for null.</summary>
    public void Write(int node, string key, string? value)
    {
        Cluster.NowMs++;
        Cluster.Turn(Nodes[node], r =>
        {
            if (value is null)
                r.Writes.Delete(Encoding.UTF8.GetBytes(key));
            else
                ReplicaCluster.Set(r, key, value);
        });
    }

    public void Dispose() => Cluster.Dispose();
}
