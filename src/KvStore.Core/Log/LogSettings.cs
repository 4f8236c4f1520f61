namespace KvStore.Core.Log;

/// <summary>The bounds of log and snapshots.</summary>
public sealed record LogSettings
{
    /// <summary>
    /// A segment is sealed when it has passed this size, and this much is reserved for the next one ahead. Smaller ones
    /// are given back sooner after a snapshot; each costs a few file operations.
    /// </summary>
    public long SegmentBytes { get; init; } = 64L * 1024 * 1024;

    /// <summary>
    /// The size of a process's first segment, if that is less; each that follows has twice the size of the one before.
    /// Small, since most nodes are given little to keep; a node that is written to fills the small ones in a moment.
    /// </summary>
    public long FirstSegmentBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// From here on <see cref="LogWriter.IsFull"/> asks the owner to take no more: what waits while the disk is full,
    /// or a segment changes, is memory.
    /// </summary>
    public int BufferBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>
    /// The same while the disk is full: what waits must find room when there is a little again, or the log that waits
    /// for space would be what takes it all.
    /// </summary>
    public int BlockedBufferBytes { get; init; } = 8 * 1024 * 1024;

    /// <summary>
    /// A record that has passed this size takes no more items: it is encoded, written and read in one piece, and on a
    /// disk that is nearly full a small one finds room where a large one does not.
    /// </summary>
    public int RecordBytes { get; init; } = 1024 * 1024;

    /// <summary>
    /// True if the owner reports only <see cref="LogWriter.ItemsClaimed"/> as synced, except in votes, whose claim is
    /// written but not synced. A start may then cut the end of the log that a power cut has left with a hole in it.
    /// </summary>
    public bool TellsOnlyClaimed { get; init; }

    /// <summary>A snapshot's block is written at this size; one item may exceed it.</summary>
    public int BlockBytes { get; init; } = 256 * 1024;

    /// <summary>
    /// A snapshot is synced after each of these. The disk carries requests out in order: a sync of all at the end would
    /// keep the log's syncs waiting for seconds.
    /// </summary>
    public long SnapshotSyncBytes { get; init; } = 8L * 1024 * 1024;
}

/// <summary>Counts since the start of the process.</summary>
public sealed class LogCounters
{
    /// <summary>Bytes written to segments, heads included.</summary>
    public long BytesWritten { get; internal set; }

    /// <summary>Records written, seals included.</summary>
    public long Records { get; internal set; }

    /// <summary>Writes that failed and are repeated.</summary>
    public long FailedWrites { get; internal set; }

    /// <summary>Syncs that succeeded.</summary>
    public long Syncs { get; internal set; }

    /// <summary>Segments begun.</summary>
    public long SegmentsBegun { get; internal set; }

    /// <summary>Segments deleted behind snapshots.</summary>
    public long SegmentsDeleted { get; internal set; }

    /// <summary>Snapshots published.</summary>
    public long Snapshots { get; internal set; }

    /// <summary>Snapshots that failed or were abandoned.</summary>
    public long SnapshotsFailed { get; internal set; }

    /// <summary>Bytes of the last published snapshot.</summary>
    public long LastSnapshotBytes { get; internal set; }
}
