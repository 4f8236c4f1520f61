namespace KvStore.Node.Observation;

/// <summary>The state of a node's scheduled backups.</summary>
/// <param name="IntervalSeconds"><c>kv.backup.interval</c>; 0 without a schedule.</param>
/// <param name="LastAgeSeconds">The time since its newest backup was started; -1 if there is none.</param>
/// <param name="LastError">Why the last attempt failed; empty if it did not.</param>
public sealed record BackupFigures(long IntervalSeconds, long LastAgeSeconds, string LastError)
{
    /// <summary>A node without a schedule.</summary>
    public static BackupFigures None { get; } = new(0, -1, "");
}
