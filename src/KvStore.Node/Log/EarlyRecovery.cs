using System.Runtime.ExceptionServices;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Node.Disk;

namespace KvStore.Node.Log;

/// <summary>
/// Replays the data folder on a thread of its own while the actor systems start. The store then takes over the replica
/// and the reader, and <see cref="StartupRecovery"/> continues from wherever the thread has stopped.
/// </summary>
public sealed class EarlyRecovery : IDisposable
{
    private readonly Replica _replica;
    private readonly Thread _thread;
    private volatile bool _isStopping;
    private ExceptionDispatchInfo? _failure;
    private int _isClaimed;

    internal EarlyRecovery(IDisk disk, DurabilitySettings settings, Replica replica, TimeProvider time)
    {
        (Disk, _replica, StartedAt) = (disk, replica, time.GetTimestamp());
        Reader = StartupRecovery.CreateReader(disk, settings, replica, time);
        replica.Persistence.IsRecovering = true;
        _thread = new Thread(Replay) { Name = "kv-recovery", IsBackground = true };
        _thread.Start();
    }

    internal IDisk Disk { get; }

    internal long StartedAt { get; }

    /// <summary>Belongs to the thread until <see cref="TakeReplica"/> has returned.</summary>
    internal Recovery Reader { get; }

    /// <summary>Stops reading, and frees the replica unless a store has it. Call before closing the disk.</summary>
    public void Dispose()
    {
        if (!TryClaim())
            return;
        Reader.Dispose();
        _replica.Dispose();
    }

    /// <summary>Stops the thread after its current step, and passes the replica to the caller.</summary>
    internal Replica TakeReplica()
    {
        ObjectDisposedException.ThrowIf(!TryClaim(), this);
        return _replica;
    }

    /// <summary>Throws the error that ended the thread, for the store to report as its own.</summary>
    internal void ThrowIfFailed() => _failure?.Throw();

    private bool TryClaim()
    {
        _isStopping = true;
        _thread.Join();
        return Interlocked.Exchange(ref _isClaimed, 1) == 0;
    }

    private void Replay()
    {
        try
        {
            // At least one step, so that the outcome does not depend on when the thread is scheduled.
            bool isDone;
            do
                isDone = StartupRecovery.Replay(Reader, _replica);
            while (!isDone && !_isStopping);
        }
        catch (Exception error)
        {
            _failure = ExceptionDispatchInfo.Capture(error);
        }
    }
}
