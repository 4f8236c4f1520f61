using KvStore.Protocol.Resp;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Queries;

/// <summary>Turns the samples of a range, in either direction, into one row for each bucket.</summary>
internal sealed class Aggregation(RangeQuery query, Series series)
{
    private const int RowsPerStep = 64;

    private readonly Buckets _buckets = query.Buckets;
    private readonly bool _isWeighted = query.Aggregators.Contains(Aggregator.Twa);
    private readonly Sample[] _row = new Sample[query.Width];

    // The nearest number that was passed before the current bucket.
    private Sample _passed = Sample.None;
    private int _rows;

    // The two numbers on each side of the last empty bucket, nearest first.
    private (List<Sample> Before, List<Sample> After)? _around;

    public IEnumerable<Sample> Of(IEnumerable<Sample> samples)
    {
        var (summary, start, last) = (default(Summary), -1L, -1L);
        foreach (var sample in samples)
        {
            if (!sample.Exists)
            {
                yield return sample;
                continue;
            }
            if (sample.Time < start || sample.Time > last)
            {
                foreach (var cell in Close(start, summary, sample))
                    yield return cell;
                (summary, start, last) = (default, _buckets.StartOf(sample.Time), _buckets.LastOf(sample.Time));
            }
            summary.Add(sample);
        }
        foreach (var cell in Close(start, summary, Sample.None))
            yield return cell;
    }

    // The value of an empty bucket lies on the line across it, or is that of a neighbour within half a step.
    private static double WeightedEmpty(List<Sample> before, long from, long to, List<Sample> after) =>
        (before, after) switch
        {
            ([var a, ..], [var b, ..]) => (Summary.Between(a, b, from) + Summary.Between(a, b, to)) / 2,
            (_, [var a, var b]) when (b.Time - a.Time) / 2 > a.Time - to => a.Value,
            ([var b, var a], _) when (b.Time - a.Time) / 2 > from - b.Time => b.Value,
            _ => double.NaN,
        };

    // The row of a bucket, unless its start is negative, and the empty rows from there to the next sample.
    private IEnumerable<Sample> Close(long start, Summary summary, Sample next)
    {
        _around = null;
        if (start >= 0 && (query.ShowsEmpty || Array.Exists(query.Aggregators, summary.Counts)))
        {
            foreach (var cell in RowOf(start, summary, next))
                yield return cell;
            if (++_rows % RowsPerStep == 0)
                yield return Sample.None;
        }
        _passed = summary.Numbers == 0 ? _passed : query.IsReverse ? summary.First : summary.Last;
        if (!query.ShowsEmpty)
            yield break;
        var (from, to) = GapBetween(start, next);
        var rows = Math.Min((to - from) / _buckets.DurationMs, query.MaxRows - _rows);
        if (from <= to && _rows + rows > query.RowsThatFit)
            throw new ReplyTooLongException();
        while (from <= to)
        {
            var empty = _buckets.StartOf(query.IsReverse ? to : from);
            foreach (var cell in RowOf(empty, default, next))
                yield return cell;
            if (++_rows % RowsPerStep == 0)
                yield return Sample.None;
            if (!query.IsReverse && _buckets.LastOf(empty) >= to)
                break;
            (from, to) = query.IsReverse ? (from, empty - 1) : (_buckets.LastOf(empty) + 1, to);
        }
    }

    // Only a weighted average also fills the ends of the range, and only between samples.
    private (long From, long To) GapBetween(long start, Sample next)
    {
        var (low, high) = query.IsReverse ? (next.Time, start) : (start, next.Time);
        if (((low < 0 || high < 0) && !_isWeighted) || (low >= 0 && _buckets.LastOf(low) == long.MaxValue))
            return (0, -1);
        var from = low < 0 ? query.From : _buckets.LastOf(low) + 1;
        var to = high < 0 ? query.To : _buckets.StartOf(high) - 1;
        return from <= to && (low >= 0 || series.Neighbours(from, isBefore: true).Any())
            && (high >= 0 || series.Neighbours(to, isBefore: false).Any())
                ? (from, to)
                : (0, -1);
    }

    private Sample[] RowOf(long start, Summary summary, Sample next)
    {
        var (before, after) = query.IsReverse ? (next, _passed) : (_passed, next);
        // As in Redis, first and last follow the order of the reply, unless series are reduced.
        var isSwapped = query is { IsReverse: true, IsReduced: false };
        var carried = isSwapped ? after : before;
        for (var i = 0; i < _row.Length; i++)
        {
            _row[i] = new(Sample.Later(start, query.BucketOffset), query.Aggregators[i] switch
            {
                Aggregator.Twa => Weighted(start, summary, before, after),
                Aggregator.Last when summary.Numbers == 0 && carried.Exists => carried.Value,
                Aggregator.First when isSwapped => summary.ValueOf(Aggregator.Last),
                Aggregator.Last when isSwapped => summary.ValueOf(Aggregator.First),
                var aggregator => summary.ValueOf(aggregator),
            });
        }
        return _row;
    }

    // They change within a gap only at a sample that a filter hides.
    private (List<Sample> Before, List<Sample> After) Around(long time)
    {
        if (_around is not var (before, after)
            || (before.Count > 0 && before[0].Time >= time) || (after.Count > 0 && after[0].Time < time))
        {
            before = [.. series.Neighbours(time, isBefore: true).Take(2)];
            after = [.. series.Neighbours(time, isBefore: false).Take(2)];
            _around = (before, after);
        }
        return (before, after);
    }

    private double Weighted(long start, Summary summary, Sample before, Sample after)
    {
        var end = Sample.Later(_buckets.LastOf(start), 1);
        var (from, to) = (Math.Max(start, query.From), Math.Min(end, query.To));
        if (summary.Numbers == 0)
            return WeightedEmpty(Around(from).Before, from, to, Around(to).After);
        if (!before.Exists)
            before = series.Neighbours(from, isBefore: true).FirstOrDefault(Sample.None);
        if (!after.Exists && Math.Min(end - 1, query.To) is < long.MaxValue and var last)
            after = series.Neighbours(last + 1, isBefore: false).FirstOrDefault(Sample.None);
        // As in Redis, the line ends with the bucket's last number if the next sample is NaN.
        return summary.Weighted(
            double.IsNaN(before.Value) ? Sample.None : before, from, to,
            double.IsNaN(after.Value) ? Sample.None : after);
    }
}
