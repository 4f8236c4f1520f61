using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;

namespace KvStore.Core.TestKit;

/// <content>The disks of its replicas.</content>
internal sealed partial class ReplicaCluster
{
    private const int RollbackItemsPerTurn = 50;

    private long _latestClockMs;

    /// <summary>What a start of a replica would take in: its snapshot and its log.</summary>
    public IReadOnlyList<LogItem> Written(Replica replica) => _disks[replica.Incarnation].Items;

    /// <summary>Replaces the folder of a crashed replica by an older copy of <see cref="Written"/>.</summary>
    public void RestoreCopy(IncarnationId crashed, IReadOnlyList<LogItem> copy) =>
        _disks[crashed] = new Disk { Items = [.. copy], Synced = copy.Count };

    /// <summary>Whether a replica that must set its contents aside does so in this turn.</summary>
    public Func<Replica, bool> SetsAside { get; set; } = static _ => true;

    /// <summary>The free space on each disk, for a rollback.</summary>
    public long FreeBytes { get; set; } = long.MaxValue;

    /// <summary>The set-aside backups in a replica's folder, each as the versions of its keys.</summary>
    public IReadOnlyList<Dictionary<string, VersionStamp>> SetAside(Replica replica) =>
        _disks[replica.Incarnation].Shelf.Backups;

    private void TendShelf(Replica replica)
    {
        _latestClockMs = Math.Max(_latestClockMs, replica.NowMs);
        if ((replica.Persistence.IsDurable || replica.Administration.Settings.HasSetAsideFolder)
            && _disks.TryGetValue(replica.Incarnation, out var disk))
            disk.Shelf.AfterTurn(replica, () => SetsAside(replica), _latestClockMs);
    }

    // One step in each turn, so that faults can come between them.
    private void StepRollback(Replica replica)
    {
        var rollback = replica.Persistence.Rollback;
        if (rollback.IsDue && _disks.TryGetValue(replica.Incarnation, out var disk) && !IsSnapshotting(replica))
            rollback.Step(RollbackItemsPerTurn, FreeBytes, () => new ItemReader([.. disk.Items]));
    }

    /// <summary>Counts its budget in items.</summary>
    private sealed class ItemReader(List<LogItem> items) : IFolderReader
    {
        private int _next;

        public int Gaps => 0;

        public bool Step(int byteBudget, ILogSink sink)
        {
            for (var left = byteBudget; left > 0 && _next < items.Count; left--)
                ((LogItemSink)sink).Apply(items[_next++]);
            return _next == items.Count;
        }

        public void Dispose()
        {
        }
    }

    /// <summary>What a process has written, how much of it a power cut leaves, and what it has said of that.</summary>
    private sealed class Disk
    {
        public List<LogItem> Items { get; init; } = [];

        public SetAsideShelf Shelf { get; init; } = new();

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
            if (item is TruncationItem { IsLast: true, Origin: var dropped })
                Reported = new(Reported.Where(mark => mark.Key != dropped));
        }
    }
}
