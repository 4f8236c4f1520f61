using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.Core.TestKit;

/// <content>The disks of its replicas.</content>
internal sealed partial class ReplicaCluster
{
    /// <summary>What a start of a replica would take in: its snapshot and its log.</summary>
    public IReadOnlyList<LogItem> Written(Replica replica) => _disks[replica.Incarnation].Items;

    /// <summary>What a process has written, how much of it a power cut leaves, and what it has said of that.</summary>
    private sealed class Disk
    {
        public List<LogItem> Items { get; init; } = [];

        public int Synced { get; set; }

        public int? Syncing { get; set; }

        public IReadOnlyList<LogItem>? Claims { get; set; }

        public List<LogItem> Chunks { get; set; } = [];

        public int Begin { get; set; }

        public ulong Cursor;

        public VersionVector Reported { get; set; } = VersionVector.Empty;

        public void Add(LogItem item)
        {
            Items.Add(item);
            if (item is RebuildItem or IdentityItem { BeginsRebuild: true })
                Reported = VersionVector.Empty;
        }
    }
}
