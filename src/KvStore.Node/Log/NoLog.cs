using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Reporting;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

/// <summary>
/// The log of a node that keeps its data in memory only: it forgets what is written to it, nothing waits for it, and
/// nothing is refused because of it. Its only files are set-aside backups, if it has a folder for them.
/// </summary>
internal sealed class NoLog(IDisk? disk = null, SetAsideBackups? setAside = null) : IStoreLog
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
    public PersistenceInfo Info => new()
    {
        SetAsideBackups = setAside?.Paths ?? [],
        SetAsideConcerns = setAside?.Concerns ?? [],
        SetAsideFailure = setAside?.Failure,
    };

    /// <summary>Returns one that creates a folder when it has something to set aside.</summary>
    public static NoLog WithFolder(IDisk disk, string folder, Replica replica, SetAsideLog log, IActorRef store)
    {
        disk.Completed = done => store.Tell(new DiskCompleted(done), ActorRefs.NoSender);
        return new(disk, new(disk, folder, replica, log, store));
    }

    /// <inheritdoc/>
    public void Start(ITimerScheduler timers)
    {
        // There is nothing to recover.
    }

    /// <inheritdoc/>
    public void Stop(bool isInOrder) => disk?.Close();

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
    public void Tick() => setAside?.Tick();

    /// <inheritdoc/>
    public string? StartSnapshot() => "this node keeps no files: kv.durability is off";

    /// <inheritdoc/>
    public bool MayReceive(PeerMessage message) => true;

    /// <inheritdoc/>
    public void Receive(ILogEvent message)
    {
        if (message is DiskCompleted completed)
            setAside?.OnDone(completed.Done);
        else if (message is SetAsideStep)
            setAside?.Step();
    }

    /// <inheritdoc/>
    public void AppendInfo(InfoText info, int repliesHeld) => setAside?.AppendInfo(info);
}
