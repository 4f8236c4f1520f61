using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Replication.Entries;
using KvStore.Serving.Views;

namespace KvStore.Node.Log;

/// <summary>The figures of the log, snapshots and recovery in INFO's section <c>persistence</c>.</summary>
internal static class DiskInfo
{
    public static PersistenceInfo Summarize(
        WriteAheadLog log, Snapshotter? snapshots, BackgroundScrub? scrub, SetAsideBackups setAside, long changes) =>
        new()
        {
            HasLog = true,
            LogFailure = log.Writer?.BlockedBy,
            LogBytes = snapshots?.LogBytes ?? 0,
            ChangesSinceSnapshot = changes - (snapshots?.PublishedChanges ?? 0),
            LastSnapshotMs = (long?)snapshots?.LastDuration?.TotalMilliseconds,
            RunningSnapshotMs = (long?)snapshots?.RunningFor?.TotalMilliseconds,
            BufferedBytes = log.Writer?.BufferedBytes ?? 0,
            WrittenBytes = log.Writer?.Counters.BytesWritten ?? 0,
            FailedWrites = log.Writer?.Counters.FailedWrites ?? 0,
            Syncs = log.Syncs,
            SyncTime = log.SyncTime,
            Snapshots = log.Writer?.Counters.Snapshots ?? 0,
            FailedSnapshots = log.Writer?.Counters.SnapshotsFailed ?? 0,
            Scrub = scrub?.Info ?? default,
            SetAsideBackups = setAside.Paths,
            SetAsideConcerns = setAside.Concerns,
            SetAsideFailure = setAside.Failure,
        };

    public static void AppendLog(InfoText info, LogWriter writer, Snapshotter snapshots)
    {
        info.Field("log_segments", writer.Segments);
        info.Field("log_written", writer.Written.ToString());
        info.Field("log_synced", writer.Synced.ToString());
        info.Field("log_buffered_bytes", writer.BufferedBytes);
        info.Field("log_written_bytes", writer.Counters.BytesWritten);
        info.Field("log_writes", writer.Counters.Records);
        info.Field("log_failed_writes", writer.Counters.FailedWrites);
        info.Field("log_syncs", writer.Counters.Syncs);
        info.Field("snapshots_published", writer.Counters.Snapshots);
        info.Field("snapshots_failed", writer.Counters.SnapshotsFailed);
        info.Field("snapshot_longest_slice_us", (long)snapshots.LongestChunk.TotalMicroseconds);
        info.Field("snapshot_last_bytes", writer.Counters.LastSnapshotBytes);
    }

    public static void AppendCeiling(InfoText info, Bound ceiling)
    {
        info.Field("disk_data_bytes", ceiling.UsedBytes);
        info.Field("disk_ceiling_bytes", ceiling.Bytes);
        info.Field("disk_ceiling_node", ceiling.Node);
    }

    public static void AppendRecovery(InfoText info, StartupRecovery recovery)
    {
        if (recovery.Reader is { } reader)
        {
            info.Field("loading_total_bytes", reader.BytesTotal);
            info.Field("loading_loaded_bytes", reader.BytesDone);
            info.Field("loading_loaded_perc", reader.BytesDone * 100 / Math.Max(reader.BytesTotal, 1));
        }
        if (recovery.Report is not { } report)
            return;
        info.Field("recovery_snapshot", report.Snapshot ?? "none");
        info.Field("recovery_segments", report.Segments);
        info.Field("recovery_entries", report.Entries);
        info.Field("recovery_mutations", report.Mutations);
        info.Field("recovery_bytes", report.Bytes);
        info.Field("recovery_ms", (long)recovery.Duration.TotalMilliseconds);
        info.Field("recovery_highest_version", recovery.HighestVersion);
        info.Field("recovery_stopped_cleanly", report.StoppedCleanly ? 1 : 0);
        for (var i = 0; i < report.Cuts.Count; i++)
            info.Field($"recovery_cut{i}", report.Cuts[i]);
    }
}
