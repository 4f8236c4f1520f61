using KvStore.Core.Replication.Tiering;
using KvStore.Serving.Views;

namespace KvStore.Node.Observation;

/// <summary>The values that are only on disk, and their reads. Counts are since the start.</summary>
public sealed record ColdFigures
{
    /// <summary><c>kv.limits.values-in-memory</c>; 0 if all values stay in memory.</summary>
    public long LimitBytes { get; init; }

    /// <summary>The size of the values that are only on disk.</summary>
    public long Bytes { get; init; }

    /// <summary>Commands that found their values in memory.</summary>
    public long Hits { get; init; }

    /// <summary>Commands that needed a cold value.</summary>
    public long Misses { get; init; }

    /// <summary>Reads of cold values, for commands, snapshots and peers.</summary>
    public long Reads { get; init; }

    /// <summary>Those during which all clients waited.</summary>
    public long BlockingReads { get; init; }

    /// <summary>The total time of all reads, with their time in the queue.</summary>
    public long ReadMicroseconds { get; init; }

    /// <summary>Values that were found unreadable.</summary>
    public long FailedReads { get; init; }

    /// <summary>Values whose read took a leader timeout.</summary>
    public long SlowReads { get; init; }

    /// <summary>The failed and the slow ones that a peer has supplied.</summary>
    public long Repaired { get; init; }

    /// <summary>Those that are still unreadable.</summary>
    public long Damaged { get; init; }

    /// <summary>The share of the hits, from 0 to 1.</summary>
    public double HitRate => Misses == 0 ? 1 : (double)Hits / (Hits + Misses);

    /// <summary>The mean time of a read.</summary>
    public long MeanReadMicroseconds => ReadMicroseconds / Math.Max(Reads, 1);

    /// <summary>The line of <c>kv doctor</c>.</summary>
    internal string Summary =>
        $"{Bytes >> 20} MiB of cold values, hit rate {100 * HitRate:F1} %, {Reads} reads of {MeanReadMicroseconds} us "
        + $"on average ({BlockingReads} blocking, {FailedReads} failed), {Repaired} repaired, {Damaged} damaged";

    internal static ColdFigures Of(ColdTier tier) => new()
    {
        LimitBytes = tier.LimitBytes,
        Bytes = tier.Bytes,
        Hits = tier.Counters.Hits,
        Misses = tier.Counters.Misses,
        Reads = tier.Counters.Reads,
        BlockingReads = tier.Counters.BlockingReads,
        ReadMicroseconds = (long)tier.Counters.ReadTime.TotalMicroseconds,
        FailedReads = tier.Counters.FailedReads,
        SlowReads = tier.Counters.SlowReads,
        Repaired = tier.Counters.Repaired,
        Damaged = tier.Damaged,
    };

    internal void AppendInfo(InfoText info)
    {
        info.Field("values_in_memory_limit", LimitBytes);
        info.Field("cold_bytes", Bytes);
        info.Field("cold_hits", Hits);
        info.Field("cold_misses", Misses);
        info.Field("cold_hit_rate", $"{HitRate:F4}");
        info.Field("cold_reads", Reads);
        info.Field("cold_blocking_reads", BlockingReads);
        info.Field("cold_read_usec", ReadMicroseconds);
        info.Field("cold_usec_per_read", MeanReadMicroseconds);
        info.Field("cold_failed_reads", FailedReads);
        info.Field("cold_slow_reads", SlowReads);
        info.Field("cold_repaired_values", Repaired);
        info.Field("cold_damaged_values", Damaged);
    }
}
