using KvStore.Commands.Views;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;

namespace KvStore.Node.Log;

/// <summary>
/// The log of a node that keeps its data in memory only: it forgets what is written to it, nothing waits for it, and
/// nothing is refused because of it.
/// </summary>
internal sealed class NoLog : IStoreLog
{
    /// <inheritdoc/>
    public long Awaited => 0;

    /// <inheritdoc/>
    public long Answerable => long.MaxValue;

    /// <inheritdoc/>
    public string? Refusal => null;

    /// <inheritdoc/>
    public bool IsBlocked => false;

    /// <inheritdoc/>
    public bool AnswersReads => false;

    /// <inheritdoc/>
    public bool DefersFlush => false;

    /// <inheritdoc/>
    public bool IsSyncDue => false;

    /// <inheritdoc/>
    public bool IsSnapshotting => false;

    /// <inheritdoc/>
    public long SnapshotsEnded => 0;

    /// <inheritdoc/>
    public string? SnapshotError => null;

    /// <inheritdoc/>
    public long LastSnapshotMs => 0;

    /// <inheritdoc/>
    public PersistenceInfo Info => new();

    /// <inheritdoc/>
    public void Start(ITimerScheduler timers)
    {
        // There is nothing to recover.
    }

    /// <inheritdoc/>
    public void Stop(bool isInOrder)
    {
        // There is nothing to complete.
    }

    /// <inheritdoc/>
    public bool Write(IReadOnlyList<LogItem> items) => true;

    /// <inheritdoc/>
    public void SyncIfDue(bool mayBlock)
    {
        // There is nothing to sync.
    }

    /// <inheritdoc/>
    public void SnapshotIfDue()
    {
        // There is no log that a snapshot would shorten.
    }

    /// <inheritdoc/>
    public void Tick()
    {
        // A replica without a disk sets nothing aside.
    }

    /// <inheritdoc/>
    public string? StartSnapshot() => "this node keeps no files: kv.durability is off";

    /// <inheritdoc/>
    public bool MayReceive(PeerMessage message) => true;

    /// <inheritdoc/>
    public bool Receive(object message) => false;

    /// <inheritdoc/>
    public void AppendInfo(InfoText info, int repliesHeld)
    {
        // Nothing waits for a log, and there are no files to count.
    }
}
