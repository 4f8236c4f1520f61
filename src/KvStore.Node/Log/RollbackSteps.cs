using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Lifecycle;
using KvStore.Node.Polling;

namespace KvStore.Node.Log;

/// <summary>Runs a <see cref="LoadRollback"/> on the data folder, one step in each of the store's rounds.</summary>
internal sealed class RollbackSteps(
    IDisk disk, Replica replica, LogWriter writer, Snapshotter snapshots, IActorRef store)
{
    /// <summary>The pause after a failed read, or while the disk has no room.</summary>
    private const long RetryMs = 5_000;

    private bool _isQueued;
    private long _retryAtMs;

    private LoadRollback Rollback => replica.Persistence.Rollback;

    // A running snapshot may be about to delete the files.
    private bool CanStep => Rollback.IsDue && !writer.IsFull && snapshots.RunningFor is null;

    public void Tick()
    {
        var isAllWritten = !replica.Persistence.HasUnwritten && writer.BufferedBytes == 0;
        if (!_isQueued && isAllWritten && replica.ElapsedMs >= _retryAtMs)
            Step();
    }

    /// <summary>Handles a <see cref="RollbackStep"/>.</summary>
    public void Step()
    {
        if (CanStep)
            TryStep();
        _isQueued = CanStep && Rollback.Obstacle is null;
        if (_isQueued)
            new Reminder(store, RollbackStep.Instance).TellAtEndOfRound();
        if (Rollback.Obstacle is not null)
            _retryAtMs = replica.ElapsedMs + RetryMs;
    }

    private void TryStep()
    {
        try
        {
            Rollback.Step(
                StartupRecovery.StepBytes,
                disk.FreeBytes - replica.Data.StoredBytes,
                () => new SalvageReader(disk.Files, disk.Open, replica.Persistence.Folder));
        }
        catch (Exception error) when (error is IOException or CorruptLogException or UnauthorizedAccessException)
        {
            Rollback.OnFailed(error.Message);
        }
    }
}
