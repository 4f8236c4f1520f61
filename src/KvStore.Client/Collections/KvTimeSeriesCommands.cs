using System.Runtime.InteropServices;
using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Time series. Timestamps are Unix milliseconds, and filters are like <c>room=1</c>.</summary>
public static class KvTimeSeriesCommands
{
    /// <summary>Creates a series; it fails if the key exists. Without a retention it keeps all samples.</summary>
    public static Task SeriesCreateAsync(
        this KvCommands kv, KvValue key, TimeSpan retention = default,
        IEnumerable<KeyValuePair<KvValue, KvValue>>? labels = null, string duplicatePolicy = "BLOCK",
        CancellationToken cancellation = default) =>
        kv.Write(
            [
                "TS.CREATE", key, "RETENTION", retention == TimeSpan.Zero ? 0 : Milliseconds(retention),
                "DUPLICATE_POLICY", duplicatePolicy, "LABELS", .. Flat(labels ?? []),
            ],
            Value, cancellation);

    /// <summary>Adds a sample, by default at the server's time, and returns its timestamp.</summary>
    public static Task<long> SeriesAddAsync(
        this KvCommands kv, KvValue key, double value, long? timestamp = null,
        CancellationToken cancellation = default) =>
        kv.Write(["TS.ADD", key, timestamp ?? (KvValue)"*", ValueOf(value)], Integer, cancellation);

    /// <summary>Adds a sample that is so much above the last one, and returns its timestamp.</summary>
    public static Task<long> SeriesIncrementAsync(
        this KvCommands kv, KvValue key, double amount, long? timestamp = null,
        CancellationToken cancellation = default) =>
        kv.Write(["TS.INCRBY", key, amount, "TIMESTAMP", timestamp ?? (KvValue)"*"], Integer, cancellation);

    /// <summary>Deletes the samples of a range, which includes its ends, and returns how many.</summary>
    public static Task<long> SeriesDeleteAsync(
        this KvCommands kv, KvValue key, long from, long to, CancellationToken cancellation = default) =>
        kv.Write(["TS.DEL", key, from, to], Integer, cancellation);

    /// <summary>Returns the last sample; null if the series is empty. It fails if there is no series.</summary>
    public static Task<KvSample?> SeriesLastAsync(
        this KvCommands kv, KvValue key, CancellationToken cancellation = default) =>
        kv.Read(["TS.GET", key], static reply => reply.Items.Count == 0 ? (KvSample?)null : SampleOf(reply),
            cancellation);

    /// <summary>Returns the samples of a range, which includes its ends, or one for each bucket.</summary>
    public static Task<KvSample[]> SeriesRangeAsync(
        this KvCommands kv, KvValue key, long from = 0, long to = long.MaxValue, KvBuckets? aggregation = null,
        CancellationToken cancellation = default) =>
        kv.Read(["TS.RANGE", key, from, to, .. ArgumentsOf(aggregation)], SamplesOf, cancellation);

    /// <summary>Returns a range of each series whose labels match all filters.</summary>
    public static Task<Dictionary<KvValue, KvSample[]>> SeriesRangeManyAsync(
        this KvCommands kv, KvValue[] filters, long from = 0, long to = long.MaxValue,
        KvBuckets? aggregation = null, CancellationToken cancellation = default) =>
        kv.Read(
            ["TS.MRANGE", from, to, .. ArgumentsOf(aggregation), "FILTER", .. filters],
            static reply => reply.Kind == ReplyKind.Map
                ? Map(reply, static series => SamplesOf(Item(series, 2)))
                : reply.Items.ToDictionary(static row => Item(row, 0).Value, static row => SamplesOf(Item(row, 2))),
            cancellation);

    /// <summary>Returns the keys of the series whose labels match all filters.</summary>
    public static Task<KvValue[]> SeriesFindAsync(
        this KvCommands kv, KvValue[] filters, CancellationToken cancellation = default) =>
        kv.Read(["TS.QUERYINDEX", .. filters], Values, cancellation);

    /// <summary>Compacts the later samples of one existing series into another.</summary>
    public static Task SeriesCreateRuleAsync(
        this KvCommands kv, KvValue source, KvValue destination, KvBuckets aggregation,
        CancellationToken cancellation = default) =>
        kv.Write(["TS.CREATERULE", source, destination, .. ArgumentsOf(aggregation)], Value, cancellation);

    /// <summary>Deletes a compaction rule; it fails if there is none.</summary>
    public static Task SeriesDeleteRuleAsync(
        this KvCommands kv, KvValue source, KvValue destination, CancellationToken cancellation = default) =>
        kv.Write(["TS.DELETERULE", source, destination], Value, cancellation);

    private static KvValue ValueOf(double value) => double.IsNaN(value) ? "nan" : (KvValue)value;

    private static KvValue[] ArgumentsOf(KvBuckets? aggregation) =>
        aggregation is null ? [] : ["AGGREGATION", aggregation.Aggregator, Milliseconds(aggregation.Duration)];

    private static KvSample[] SamplesOf(Reply reply) => Each(reply, SampleOf);

    private static KvSample SampleOf(Reply reply) => new(
        Integer(Item(reply, 0)),
        (string?)Item(reply, 1).Value is "nan" or "NaN" ? double.NaN : Number(Item(reply, 1)));
}

/// <summary>A value of a time series.</summary>
/// <param name="Timestamp">Unix milliseconds.</param>
/// <param name="Value">The value, which may be NaN.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct KvSample(long Timestamp, double Value);

/// <summary>How the samples of a time series are summarized.</summary>
/// <param name="Aggregator">One of Redis's, such as <c>avg</c>, <c>max</c> or <c>twa</c>.</param>
/// <param name="Duration">The time that one result covers.</param>
public sealed record KvBuckets(string Aggregator, TimeSpan Duration);
