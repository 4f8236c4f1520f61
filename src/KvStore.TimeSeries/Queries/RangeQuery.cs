using KvStore.Commands.Execution;
using KvStore.TimeSeries.Parsing;
using KvStore.TimeSeries.Storage;
using static KvStore.TimeSeries.Parsing.Arguments;

namespace KvStore.TimeSeries.Queries;

/// <summary>A range of time with its options. Methods that read arguments return an error, or null.</summary>
internal sealed class RangeQuery
{
    private const int MaxAggregators = 16;
    private const int MaxTimes = 128;

    // The shortest number, or head of an array, in a reply.
    private const int ElementBytes = 4;

    private (double Min, double Max)? _values;
    private SortedSet<long>? _times;
    private int _maxReplyBytes;

    public long From { get; private set; }

    public long To { get; private set; }

    public bool IsReverse { get; init; }

    /// <summary>True if its rows are reduced with those of other series.</summary>
    public bool IsReduced { get; init; }

    public bool WantsLatest { get; private set; }

    public long MaxRows { get; private set; } = long.MaxValue;

    public Aggregator[] Aggregators { get; private set; } = [];

    public Buckets Buckets { get; private set; }

    public bool ShowsEmpty { get; private set; }

    /// <summary>How long after its start a bucket is reported.</summary>
    public long BucketOffset { get; private set; }

    /// <summary>The number of values in a row.</summary>
    public int Width => Math.Max(Aggregators.Length, 1);

    /// <summary>No reply has room for more rows.</summary>
    public int RowsThatFit => _maxReplyBytes / (ElementBytes * (2 + Width));

    public static string? ReadAggregation(
        ref readonly CommandContext context, int at, out Aggregator[] aggregators, out long durationMs)
    {
        (aggregators, durationMs) = ([], context.Integer(at + 2) ?? 0);
        if (context.Integer(at + 2) is null)
            return Prefix + "Couldn't parse AGGREGATION";
        var names = context.Whole(at + 1).Split(',', MaxAggregators + 1);
        aggregators = Array.ConvertAll(names, Storage.Aggregators.Parse);
        for (var i = 0; i < names.Length; i++)
        {
            if (names[i].Length == 0 && names.Length > 1)
                return Prefix + "Empty aggregation type in list";
            if (i == MaxAggregators)
                return Prefix + "Too many aggregation types";
            if (aggregators[i] == Aggregator.None)
                return Prefix + "Unknown aggregation type";
        }
        return durationMs > 0 ? null : Prefix + "bucketDuration must be greater than zero";
    }

    /// <summary>Reads the two times at an index, and the options after them.</summary>
    public string? Read(ref readonly CommandContext context, int at)
    {
        if ((context.Is(at, "-"u8) ? 0 : context.Timestamp(at)) is not { } from)
            return Prefix + "wrong fromTimestamp";
        if ((context.Is(at + 1, "+"u8) ? long.MaxValue : context.Timestamp(at + 1)) is not { } to)
            return Prefix + "wrong toTimestamp";
        _maxReplyBytes = context.Limits.MaxReplyBytes;
        (From, To, WantsLatest) = (from, to, context.Find("LATEST"u8, at) >= 0);
        return ReadCount(in context, at) ?? ReadBuckets(in context, at) ?? ReadAlignment(in context, at)
            ?? ReadValues(in context, context.Find("FILTER_BY_VALUE"u8, at))
            ?? ReadTimes(in context, context.Find("FILTER_BY_TS"u8, at));
    }

    /// <summary>The rows of a series, each as <see cref="Width"/> samples, with pauses between rows.</summary>
    /// <param name="series">The series.</param>
    /// <param name="latest">The open bucket that follows its samples, or none.</param>
    /// <param name="maxRows">The most rows.</param>
    public IEnumerable<Sample> Run(Series series, Sample latest, long maxRows)
    {
        var samples = Filtered(series, latest);
        var (rows, column) = (0L, 0);
        foreach (var sample in Aggregators.Length > 0 ? new Aggregation(this, series).Of(samples) : samples)
        {
            yield return sample;
            if (sample.Exists && (column = (column + 1) % Width) == 0 && ++rows >= maxRows)
                break;
        }
    }

    private IEnumerable<Sample> Filtered(Series series, Sample latest)
    {
        var from = Math.Max(From, series.Horizon);
        var samples = _times is null
            ? series.Read(from, To, IsReverse)
            : (IsReverse ? _times.Reverse() : _times).Where(time => time >= from && time <= To)
                .SelectMany(time => series.Read(time, time));
        if (latest.Time >= from && latest.Time <= To && _times?.Contains(latest.Time) != false)
        {
            // The bucket may close while the range is read.
            samples = samples.Where(sample => sample.Time < latest.Time);
            samples = IsReverse ? samples.Prepend(latest) : samples.Append(latest);
        }
        return _values is var (min, max)
            ? samples.Where(sample => !sample.Exists || (sample.Value >= min && sample.Value <= max))
            : samples;
    }

    private string? ReadCount(ref readonly CommandContext context, int from)
    {
        var at = context.Find("COUNT"u8, from);
        while (at >= 0 && (context.Is(at - 1, "AGGREGATION"u8) || context.Is(at - 1, "REDUCE"u8)))
            at = context.Find("COUNT"u8, at + 1);
        if (at < 0)
            return null;
        if (context.Integer(at + 1) is not { } count)
            return Prefix + (at + 1 == context.Count ? "COUNT argument is missing" : "Couldn't parse COUNT");
        MaxRows = count;
        return count > 0 ? null : Prefix + "Invalid COUNT value";
    }

    private string? ReadBuckets(ref readonly CommandContext context, int from)
    {
        if (context.Find("AGGREGATION"u8, from) is not (>= 0 and var at))
            return null;
        if (ReadAggregation(in context, at, out var aggregators, out var durationMs) is { } error)
            return error;
        var (empty, stamp) = (context.Find("EMPTY"u8, from), context.Find("BUCKETTIMESTAMP"u8, from));
        (Aggregators, Buckets, ShowsEmpty) = (aggregators, new(durationMs, 0), empty >= 0);
        if (ShowsEmpty && empty - at is not (3 or 5))
            return Prefix + "EMPTY flag should be the 3rd or 5th flag after AGGREGATION flag";
        if (stamp < 0)
            return null;
        if (stamp - at is not (3 or 4))
            return Prefix + "BUCKETTIMESTAMP flag should be the 3rd or 4th flag after AGGREGATION flag";
        if (stamp + 1 == context.Count)
            return Errors.WrongArity(context.Spec);
        BucketOffset = context.Whole(stamp + 1).ToUpperInvariant() switch
        {
            "-" or "START" => 0,
            "~" or "MID" => durationMs / 2,
            "+" or "END" => durationMs,
            _ => -1,
        };
        return BucketOffset < 0 ? Prefix + "unknown BUCKETTIMESTAMP parameter" : null;
    }

    private string? ReadAlignment(ref readonly CommandContext context, int range)
    {
        if (context.Find("ALIGN"u8, range) + 1 is not (> 0 and var at))
            return null;
        if (at == context.Count)
            return Errors.WrongArity(context.Spec);
        var word = context.Whole(at).ToUpperInvariant();
        var (isStart, isEnd) = (word is "-" or "START", word is "+" or "END");
        if ((isStart ? From : isEnd ? To : context.Timestamp(at)) is not { } alignment)
            return Prefix + "unknown ALIGN parameter";
        Buckets = Buckets with { Alignment = alignment };
        if (Aggregators.Length == 0)
            return Prefix + "ALIGN parameter can only be used with AGGREGATION";
        if (isStart && context.Is(range, "-"u8))
            return Prefix + "start alignment can only be used with explicit start timestamp";
        return isEnd && context.Is(range + 1, "+"u8)
            ? Prefix + "end alignment can only be used with explicit end timestamp"
            : null;
    }

    private string? ReadValues(ref readonly CommandContext context, int at)
    {
        if (at < 0)
            return null;
        if (at + 2 >= context.Count)
            return Prefix + "FILTER_BY_VALUE one or more arguments are missing";
        if (context.Number(at + 1) is not { } min)
            return Prefix + "Couldn't parse MIN";
        if (context.Number(at + 2) is not { } max)
            return Prefix + "Couldn't parse MAX";
        _values = (min, max);
        return null;
    }

    private string? ReadTimes(ref readonly CommandContext context, int at)
    {
        if (at < 0)
            return null;
        _times = [];
        for (var i = 1; i <= MaxTimes && context.Timestamp(at + i) is { } time; i++)
            _times.Add(time);
        return _times.Count > 0 ? null : Prefix + "FILTER_BY_TS one or more arguments are missing";
    }
}
