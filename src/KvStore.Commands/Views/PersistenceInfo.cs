using KvStore.Commands.Views.Health;

namespace KvStore.Commands.Views;

/// <summary>What INFO and metrics tell of log and snapshots.</summary>
public sealed record PersistenceInfo
{
    /// <summary>True when writes are logged: <c>aof_enabled</c>.</summary>
    public bool HasLog { get; init; }

    /// <summary>Why the last write or fsync of the log failed; null when it did not.</summary>
    public string? LogFailure { get; init; }

    /// <summary>Bytes of the log's files: <c>aof_current_size</c>.</summary>
    public long LogBytes { get; init; }

    /// <summary>Entries written since the last snapshot was begun: <c>rdb_changes_since_last_save</c>.</summary>
    public long ChangesSinceSnapshot { get; init; }

    /// <summary>How long the last snapshot took, in milliseconds; null before the first.</summary>
    public long? LastSnapshotMs { get; init; }

    /// <summary>For how long the snapshot under way has been; null when there is none.</summary>
    public long? RunningSnapshotMs { get; init; }

    /// <summary>Bytes that wait to be written.</summary>
    public long BufferedBytes { get; init; }

    /// <summary>Bytes written since the start.</summary>
    public long WrittenBytes { get; init; }

    /// <summary>Writes that failed since the start.</summary>
    public long FailedWrites { get; init; }

    /// <summary>How often the log was synced since the start.</summary>
    public long Syncs { get; init; }

    /// <summary>What these syncs took, all together.</summary>
    public TimeSpan SyncTime { get; init; }

    /// <summary>Snapshots that were published since the start.</summary>
    public long Snapshots { get; init; }

    /// <summary>Snapshots that failed since the start.</summary>
    public long FailedSnapshots { get; init; }

    /// <summary>The size of the files that are kept as history.</summary>
    public long HistoryBytes { get; init; }

    /// <summary>The spans of history that were pruned early for space, since the start.</summary>
    public long HistoryEvictions { get; init; }

    /// <summary>How far back the history reaches.</summary>
    public HistorySpan HistorySpan { get; init; }

    /// <summary>The background check of the files.</summary>
    public ScrubInfo Scrub { get; init; }

    /// <summary>The paths of the backups in which the node has set discarded data aside.</summary>
    public IReadOnlyList<string> SetAsideBackups { get; init; } = [];

    /// <summary>The cause and remedy of each such backup.</summary>
    public IReadOnlyList<Concern> SetAsideConcerns { get; init; } = [];

    /// <summary>Why such a backup can't be written at the moment; null if none is failing.</summary>
    public string? SetAsideFailure { get; init; }
}

/// <summary>The results of the background check of a node's files, since its start.</summary>
/// <param name="Passes">The passes that have ended.</param>
/// <param name="CheckedBytes">The bytes that they have checked.</param>
/// <param name="Findings">The passes that found damage.</param>
/// <param name="IsDamaged">True until a snapshot has replaced the damaged file.</param>
/// <param name="LastDamage">The last finding; null for none.</param>
public readonly record struct ScrubInfo(
    long Passes, long CheckedBytes, long Findings, bool IsDamaged, string? LastDamage);
