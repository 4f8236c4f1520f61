using System.Text;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Core.TestKit;

/// <content>Contents to begin with, and what was said of them.</content>
internal sealed partial class ReplicaCluster
{
    /// <summary>Replicas that agree on keys which one of them has written.</summary>
    public static ReplicaCluster Filled(int replicas, int keys, ReplicaSettings? settings = null)
    {
        var cluster = new ReplicaCluster(replicas, settings ?? new ReplicaSettings());
        cluster.Run(2_000);
        cluster.Turn(cluster.Replicas[0], r =>
        {
            for (var i = 0; i < keys; i++)
                Set(r, "key:" + i, new string('v', 20));
        });
        cluster.Run(1_500);
        cluster.CheckIdentical();
        return cluster;
    }

    /// <summary>Turns <c>wait-for-copy</c> off, so that writes have no receipts and failovers no boundaries.</summary>
    public void TurnCopiesOff()
    {
        foreach (var replica in Replicas)
            replica.CopyWait.Mode = CopyMode.Off;
    }

    /// <summary>An entry that came by no stream: nothing but a comparison finds it.</summary>
    public static void Plant(Replica replica, string key, string value, int above) =>
        Plant(replica, Encoding.UTF8.GetBytes(key), value, above);

    public static void Plant(Replica replica, byte[] key, string value, int above)
    {
        var bytes = new byte[EntryRecord.MaxSize(key.Length, value.Length)];
        var version = new VersionStamp(((ulong)replica.NowMs << HybridClock.CounterBits) + (ulong)above, new(7));
        var record = new EntryRecord(RecordKind.Value, version, default, 0, key, Encoding.UTF8.GetBytes(value));
        replica.Persistence.Restore(new EntriesItem(1, bytes.AsMemory(0, record.Write(bytes, IncarnationId.None))));
    }

    /// <summary>Delivers all that is under way, what it brings about included, and returns it.</summary>
    public List<PeerMessage> DeliverSeen()
    {
        var seen = new List<PeerMessage>();
        while (UnderWay.Count > 0)
        {
            seen.Add(UnderWay[0].Message);
            Deliver(0);
        }
        return seen;
    }
}
