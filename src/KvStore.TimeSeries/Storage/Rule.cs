using System.Runtime.InteropServices;

namespace KvStore.TimeSeries.Storage;

/// <summary>A compaction rule, as it is stored. Rules are listed by their <paramref name="Order"/>.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal readonly record struct Rule(long DurationMs, long Alignment, int Order, Aggregator Aggregator)
{
    /// <summary>Each addition to a series writes one member for each of its rules.</summary>
    public const int MaxPerSeries = 256;

    public bool IsValid =>
        DurationMs > 0 && Alignment >= 0 && Aggregator is > Aggregator.None and <= Aggregator.CountAll;

    public Buckets Buckets => new(DurationMs, Alignment);

    public static byte[] NameOf(byte tag, ReadOnlySpan<byte> destination) => [SeriesMembers.Kind, tag, .. destination];
}

/// <summary>The bucket that a rule is filling. It is stored, because retention may drop its samples.</summary>
[StructLayout(LayoutKind.Sequential, Pack = 1)]
internal struct OpenBucket
{
    public long Start;

    /// <summary>The last number before the bucket; the time is negative if there is none.</summary>
    public long BeforeTime;
    public double BeforeValue;
    public Summary Summary;

    public OpenBucket(long start, Sample before) =>
        (Start, BeforeTime, BeforeValue) = (start, before.Time, before.Value);

    /// <summary>The compacted sample, given the first number after the bucket; none if the bucket is empty.</summary>
    public readonly Sample Result(Rule rule, Sample after)
    {
        if (Start < 0 || !Summary.Counts(rule.Aggregator))
            return Sample.None;
        var end = Sample.Later(rule.Buckets.LastOf(Start), 1);
        return new(Start, rule.Aggregator == Aggregator.Twa
            ? Summary.Weighted(new(BeforeTime, BeforeValue), Start, end, after)
            : Summary.ValueOf(rule.Aggregator));
    }
}
