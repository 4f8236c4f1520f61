using KvStore.Commands.Execution;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Rules;

/// <summary>
/// One rule, while a command adds samples to its source. A late sample only marks its bucket, which is computed when
/// the command ends, or earlier if its samples are about to change otherwise. The results are those of computing it
/// after each sample, as Redis does.
/// </summary>
internal sealed class RuleFeed(Compactions compactions, Series destination, Rule rule)
{
    private OpenBucket _open = Compactions.BucketOf(compactions.Source, destination);
    private bool _isOpenChanged;

    // By their starts; null before the first late sample.
    private SortedDictionary<long, LateBucket>? _late;

    /// <summary>Takes in a sample after the last one. Call it before the source drops what has expired.</summary>
    public void OnAppended(Sample sample, long horizon, ref readonly CommandContext context)
    {
        var start = rule.Buckets.StartOf(sample.Time);
        if (start > _open.Start)
        {
            Compute(_open.Start);
            var result = _open.Result(rule, double.IsNaN(sample.Value) ? Sample.None : sample);
            if (result.Exists && compactions.Write(destination, result))
                context.Notify(SeriesEvents.Named("ts.add:dest"), destination.Key);
            _open = new(start, _open.Summary.Last);
        }
        _open.Summary.Add(sample);
        _isOpenChanged = true;
        while (horizon > 0 && _late is { Count: > 0 } && _late.First() is var first && first.Value.From < horizon)
            Compute(first.Key);
    }

    /// <summary>Takes in a sample that is not after the last one.</summary>
    public void OnLate(long time, long lastTime, long horizon)
    {
        var start = rule.Buckets.StartOf(time);
        var isOpen = start == rule.Buckets.StartOf(lastTime);
        // Later samples of this command may become the neighbours, without a change of this bucket.
        var (before, after) = rule.Aggregator == Aggregator.Twa
            ? (compactions.Before(start), isOpen ? Sample.None : compactions.After(rule, start))
            : (Sample.None, Sample.None);
        (_late ??= [])[start] = new(Math.Max(start, horizon), before, after, isOpen);
        if (isOpen)
            _open.Start = start;
    }

    /// <summary>Computes the marked buckets, and stores the open one.</summary>
    public void Save()
    {
        while (_late is { Count: > 0 })
            Compute(_late.First().Key);
        if (_isOpenChanged)
            compactions.Save(destination, _open);
        _isOpenChanged = false;
    }

    private void Compute(long start)
    {
        if (_late is null || !_late.Remove(start, out var late))
            return;
        var bucket = compactions.Compute(rule, start, late.From, late.Before);
        if (late.IsOpen)
            (_open, _isOpenChanged) = (bucket, true);
        else
            compactions.Replace(destination, start, bucket.Result(rule, late.After));
    }

    /// <summary>A marked bucket, as its latest late sample found it.</summary>
    /// <param name="From">Its first time within the retention.</param>
    /// <param name="Before">The number before it, for a weighted average.</param>
    /// <param name="After">The number after it, likewise.</param>
    /// <param name="IsOpen">Whether it has the last sample of the series.</param>
    private readonly record struct LateBucket(long From, Sample Before, Sample After, bool IsOpen);
}
