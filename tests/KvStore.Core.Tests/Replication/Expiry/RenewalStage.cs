using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Storage;
using KvStore.Core.TestKit;

namespace KvStore.Core.Tests.Replication.Expiry;

/// <summary>A cluster, and the client commands that the tests of expiry run on its key "k".</summary>
internal sealed class RenewalStage : IDisposable
{
    public RenewalStage(int replicas = 2, bool durable = false, bool takesVote = true)
    {
        Cluster = new ReplicaCluster(replicas, new ReplicaSettings { Durable = durable, TakesVote = takesVote });
        Cluster.Run(5_000);
    }

    public ReplicaCluster Cluster { get; }

    public Replica A => Cluster.Replicas[0];

    public Replica B => Cluster.Replicas[1];

    private static ReadOnlySpan<byte> Key => "k"u8;

    /// <summary>The time that is so many milliseconds away.</summary>
    public long In(long ms) => Cluster.NowMs + ms;

    public void Partition() => Cluster.Loses = static (_, _, _) => true;

    public void Heal(long runMs = 3_000)
    {
        Cluster.Loses = static (_, _, _) => false;
        Cluster.Run(runMs);
    }

    public void Set(Replica replica, string value, long deadlineMs = 0) =>
        Turn(replica, r => ReplicaCluster.Set(r, "k", value, deadlineMs));

    /// <summary>Writes a field as HSET does.</summary>
    public void SetField(Replica replica, string field) => Turn(replica, r =>
    {
        r.Data.Live.TryGet(Key, out _);
        r.Writes.Set(Field(field), "v"u8, r.Data.Live.ExpiryOfCollection(Key));
    });

    public void Expire(Replica replica, long deadlineMs) => Turn(replica, r => r.Writes.SetExpiry(Key, deadlineMs));

    /// <summary>As HPEXPIREAT, or as HPERSIST for 0.</summary>
    public void ExpireField(Replica replica, string field, long deadlineMs) => Turn(replica, r =>
    {
        if (r.Data.Live.TryGet(Field(field), out _))
            r.Writes.SetFieldDeadline(Field(field), deadlineMs);
    });

    public void Delete(Replica replica) => Turn(replica, static r => r.Writes.Delete(Key));

    public void DeleteField(Replica replica, string field) => Turn(replica, r => r.Writes.Delete(Field(field)));

    /// <summary>The string or the sorted fields, and the deadline; null for an absent key.</summary>
    public (string? Contents, long DeadlineMs) Read(Replica replica)
    {
        (string?, long) seen = default;
        Cluster.Turn(replica, r =>
        {
            if (r.Data.Live.TryGet(Key, out var entry, out var type))
                seen = (Encoding.UTF8.GetString(entry.Value), entry.ExpiresAtMs);
            if (type != KeyType.Hash)
                return;
            var fields = new Fields([]);
            r.Data.Live.VisitMembers(Key, ref fields);
            seen = (string.Join(' ', fields.Names.Order(StringComparer.Ordinal)), r.Data.Live.ExpiryOfCollection(Key));
        });
        return seen;
    }

    public void AllShouldShow(string? contents, long deadlineMs = 0)
    {
        foreach (var replica in Cluster.Replicas)
            Read(replica).ShouldBe((contents, deadlineMs));
    }

    public void Dispose() => Cluster.Dispose();

    public static byte[] Field(string name) =>
        new StorageKey(0, Key, KeyType.Hash, Encoding.UTF8.GetBytes(name)).ToArray();

    // A millisecond passes, so that versions are in the order of the story.
    private void Turn(Replica replica, Action<Replica> act)
    {
        Cluster.NowMs++;
        Cluster.Turn(replica, act);
    }

    private readonly record struct Fields(List<string> Names) : IEntryVisitor
    {
        public void Visit(ReadOnlySpan<byte> key, in EntryView entry) => Names.Add(Encoding.UTF8.GetString(key));
    }
}
