using KvStore.Core;
using KvStore.Core.Log;
using KvStore.Core.Log.Reading;
using KvStore.Core.Replication;
using KvStore.Core.Replication.LogItems;
using KvStore.Node.Disk;
using KvStore.Node.Observation;
using KvStore.Node.Reporting;

namespace KvStore.Node.Log;

/// <summary>
/// Replays the data folder into the replica in short steps, so that the store can answer LOADING in between.
/// </summary>
internal sealed class StartupRecovery(
    IDisk disk,
    DurabilitySettings settings,
    Replica replica,
    OperatorLog operatorLog,
    TimeProvider time,
    Action<double> progress,
    EarlyRecovery? early)
{
    /// <summary>A few milliseconds of work.</summary>
    public const int StepBytes = 1024 * 1024;

    private long _startedAt;

    /// <summary>The reader of the folder; null before the start and after the last step.</summary>
    public Recovery? Reader { get; private set; }

    /// <summary>The outcome; null until the last step.</summary>
    public RecoveryReport? Report { get; private set; }

    /// <summary>How long the completed recovery took.</summary>
    public TimeSpan Duration { get; private set; }

    /// <summary>The replica's clock when recovery completed.</summary>
    public string HighestVersion { get; private set; } = "";

    /// <summary>Damage is deferred if the disk can keep its files for a <see cref="FolderRepair"/>.</summary>
    public static Recovery CreateReader(IDisk disk, DurabilitySettings settings, Replica replica, TimeProvider time)
    {
        replica.Cold.Open(disk, time);
        var marked = disk is FileDisk folder && ColdMark.IsIn(folder) ? folder : null;
        Recovery? reader = null;
        return reader = new(disk, replica.Persistence.Folder, settings.AcceptDamage)
        {
            DefersDamage = disk is IRepairableDisk,
            Replayed = (file, offset, items) =>
            {
                replica.Cold.OnLogged(file, offset, items);
                replica.Cold.Settle();
                if (marked is not null)
                    ColdMark.ThrowIfFull(marked, replica);
                ThrowIfFull(reader!, replica, settings.Folder);
            },
        };
    }

    /// <summary>Replays one step's worth of the folder; true after the last.</summary>
    public static bool Replay(Recovery reader, Replica replica) => reader.Step(StepBytes, new ReplicaSink(replica));

    public void Start()
    {
        _startedAt = early?.StartedAt ?? time.GetTimestamp();
        Reader = early?.Reader ?? CreateReader(disk, settings, replica, time);
    }

    /// <summary>Replays the next part. Returns the end of the log after the last part, and null before.</summary>
    /// <exception cref="DataFolderException">The folder is damaged or unreadable.</exception>
    public LogTail? Step()
    {
        var reader = Reader!;
        if (!Read(reader))
        {
            operatorLog.Recovering(reader.BytesDone, reader.BytesTotal);
            progress((double)reader.BytesDone / Math.Max(reader.BytesTotal, 1));
            return null;
        }
        Reader = null;
        progress(1);
        Report = reader.Report;
        Duration = time.GetElapsedTime(_startedAt);
        HighestVersion = replica.Status.ClockReading;
        replica.Persistence.LastEntry = reader.Tail!.Owner.LastEntry;
        var isCopy = disk is FileDisk folder && folder.IsCopy();
        if (isCopy)
            operatorLog.Repair.Copied(settings.Folder);
        // Older releases did not record it. Copying alone must need no operator, and any lower bound will do.
        if (isCopy && !Report.AcceptedDamage)
            replica.Persistence.LastEntry = reader.Tail.Owner.LastEntry ?? 0;
        if (Report.IsEndInDoubt || isCopy)
            replica.Persistence.DoubtVote();
        // An operator who accepts damage may have restored an older copy of the folder, which shows none.
        if (settings.AcceptDamage)
            replica.Persistence.ForgetVote();
        if (settings.AcceptDamage && Report.AcceptedDamage)
            replica.Persistence.AcceptPart();
        return reader.Tail;
    }

    // Before the system would kill the process, and before anything is written.
    private static void ThrowIfFull(Recovery reader, Replica replica, string folder)
    {
        if (replica.Status.ShortageOfRecovery((double)reader.BytesDone / reader.BytesTotal) is not { } shortage)
            return;
        var change = replica.Cold.LimitBytes == 0 ? "set" : "lower";
        throw new DataFolderException(
            $"The data in {folder} does not fit this node's memory: {ShortageText.Sizes(shortage)} at most. "
            + $"The folder is unchanged. Add memory, or {change} kv.limits.values-in-memory.");
    }

    private bool Read(Recovery reader)
    {
        try
        {
            early?.ThrowIfFailed();
            return Replay(reader, replica);
        }
        catch (CorruptLogException error)
        {
            throw new DataFolderException($"The data folder {settings.Folder} is damaged: {error.Message}", error);
        }
        catch (OutdatedBuildException error)
        {
            throw new DataFolderException($"{settings.Folder}: {error.Message}", error);
        }
        catch (IOException error)
        {
            throw new DataFolderException($"The data folder {settings.Folder} can't be read: {error.Message}", error);
        }
    }

    private sealed class ReplicaSink(Replica replica) : LogItemSink
    {
        public override void Apply(LogItem item) => replica.Persistence.Restore(item);

        public override bool TrySkipTo(ReadOnlyMemory<byte> items) =>
            replica.Persistence.TrySkipBlocks(LogItemCodec.ReadAll(items));
    }
}
