namespace KvStore.Core.Storage.Cold;

/// <summary>Counts of the cold tier since the start.</summary>
public sealed class ColdCounters
{
    /// <summary>Commands that found all the values of their keys in memory.</summary>
    public long Hits { get; set; }

    /// <summary>Commands that needed a cold value.</summary>
    public long Misses { get; set; }

    /// <summary>Reads of cold values, for commands, snapshots and peers.</summary>
    public long Reads { get; internal set; }

    /// <summary>Those for which the store's thread waited.</summary>
    public long BlockingReads { get; internal set; }

    /// <summary>The total time of all reads, with their time in the queue.</summary>
    public TimeSpan ReadTime { get; internal set; }

    /// <summary>Values whose read failed, or gave other bytes than were written.</summary>
    public long FailedReads { get; internal set; }

    /// <summary>Values whose read took a leader timeout.</summary>
    public long SlowReads { get; internal set; }

    /// <summary>How long the oldest such read has been in flight; 0 if there is none.</summary>
    public long OverdueMs { get; internal set; }

    /// <summary>The failed and the slow ones that a peer has supplied.</summary>
    public long Repaired { get; internal set; }

    /// <summary>The error of the last of the <see cref="FailedReads"/>.</summary>
    public UnreadableValueException? LastFailure { get; internal set; }

    /// <summary>The key of the last that was <see cref="Repaired"/>, as printable text.</summary>
    public string? LastRepairedKey { get; internal set; }
}
