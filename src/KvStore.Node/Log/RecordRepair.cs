using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Persisting;
using KvStore.Node.Reporting;

namespace KvStore.Node.Log;

/// <summary>
/// Runs the <see cref="Reconstruction"/> of the record at which recovery has stopped, and writes the original back.
/// Used on the store's turn.
/// </summary>
internal sealed class RecordRepair(IDisk disk, Replica replica, RepairLog log)
{
    /// <summary>Each record makes this node and its peers read their folders again.</summary>
    private const int MaxRecords = 64;

    /// <summary>Serving peers usually allow a repair from a donor by then, and need not search their files.</summary>
    private const long FirstDelayMs = 3_000;

    private (Reconstruction Work, CorruptLogException Damage)? _running;
    private SyncFile? _sync;
    private int _records;

    /// <summary>The last damage that was reconstructed; null for none.</summary>
    public CorruptLogException? Reconstructed { get; private set; }

    public bool IsRunning => _running is not null;

    /// <summary>True from the write of the original until <see cref="OnDone"/>.</summary>
    public bool IsWriting => _sync is not null;

    /// <summary>False if only a further peer can help.</summary>
    public bool IsBusy => IsWriting || _running is { Work.AwaitsPeer: true };

    /// <summary>Returns false if this damage cannot be reconstructed.</summary>
    /// <exception cref="IOException">The file can't be read.</exception>
    public bool Begin(CorruptLogException damage, FolderSurvey survey)
    {
        var wasNotKept = (damage.File, damage.Offset) == (Reconstructed?.File, Reconstructed?.Offset);
        if (wasNotKept || _records == MaxRecords || !disk.Files.Contains(damage.File, StringComparer.Ordinal))
            return false;
        using var file = disk.Open(damage.File);
        if (DamagedRecord.At(file, damage.Offset) is not { } record
            || replica.Persistence.Reconstruct(record, survey) is not { } work)
            return false;
        work.DelayMs = _records++ == 0 ? FirstDelayMs : 0;
        _running = (work, damage);
        return true;
    }

    public void Hear(PeerMessage message)
    {
        if (IsWriting || _running is not var (work, _))
            return;
        work.Hear(message);
        if (work.Original is { } original)
            Write(work.Record, original);
    }

    /// <summary>True if this completes the write. Recovery then verifies the record, whatever the result.</summary>
    public bool OnDone(DiskDone done)
    {
        if (!ReferenceEquals(done.Request, _sync))
            return false;
        Reconstructed = _running!.Value.Damage;
        if (done.Error is { } error)
            log.NotReconstructed(error.Message);
        else
            log.Reconstructed(Reconstructed);
        Stop();
        return true;
    }

    public void Stop()
    {
        _sync?.File.Dispose();
        (_running, _sync) = (null, null);
    }

    // Only wrong bytes change, so a crash in between leaves the record no worse.
    private void Write(DamagedRecord record, byte[] original)
    {
        try
        {
            _sync = new(disk.Open(record.File));
            record.Overwrite(_sync.File, original);
            disk.Submit(_sync);
        }
        catch (IOException error)
        {
            log.NotReconstructed(error.Message);
            Stop();
        }
    }
}
