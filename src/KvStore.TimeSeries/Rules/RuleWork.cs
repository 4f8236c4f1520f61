using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Core.Memory;
using KvStore.TimeSeries.Parsing;
using KvStore.TimeSeries.Storage;

namespace KvStore.TimeSeries.Rules;

/// <summary>
/// Counts the steps that the rules will take for a TS.MADD, before it writes. It follows <see cref="RuleFeed"/>, and
/// assumes that every sample is accepted. One late sample is always allowed, since that command could not be split.
/// </summary>
internal sealed class RuleWork
{
    /// <summary>Writing a compacted sample, or finding the neighbours of a bucket.</summary>
    private const int StepsPerWrite = 16;

    /// <summary>This much work only grows with the request.</summary>
    private const int FreeStepsPerSample = 8 * StepsPerWrite;

    private const int ReadSamplesPerStep = 2;

    private readonly Dictionary<byte[], Source> _sources = new(BytesComparer.Instance);
    private readonly Dictionary<byte[], MarkedBuckets> _byDestination = new(BytesComparer.Instance);
    private long _steps;
    private bool _hasLateSample;

    /// <summary>Checks the triples of key, time and value from the first argument on.</summary>
    /// <exception cref="WriteTooLongException">The command must write nothing.</exception>
    public static void Check(ref readonly CommandContext context)
    {
        var work = new RuleWork { _steps = -FreeStepsPerSample * (context.Count / 3L) };
        for (var key = 1; key < context.Count; key += 3)
        {
            if (context.TimeOfSample(key + 1) is >= 0 and var time && context.Value(key + 2) is not null)
                work.Add(work.SourceAt(in context, key), time);
        }
    }

    private Source SourceAt(ref readonly CommandContext context, int key)
    {
        if (_sources.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(context[key], out var source))
            return source;
        var series = new Series(context.Keyspace, context[key].ToArray());
        _sources[series.Key] = source = new(series);
        foreach (var (destination, rule) in series.Exists ? Compactions.Of(series, in context).Listed() : [])
            source.Rules.Add((rule, _byDestination[destination.Key] = []));
        return source;
    }

    private void Add(Source source, long time)
    {
        if (_byDestination.Remove(source.Series.Key, out var marked))
            marked.IsInterrupted = true;
        if (source.Rules.Count == 0 || time < source.Horizon)
            return;
        source.Added++;
        if (time <= source.LastTime)
        {
            AddLate(source, time);
            return;
        }
        foreach (var (rule, _) in source.Rules)
            Spend(rule.Buckets.StartOf(time) > source.LastTime ? StepsPerWrite : 0);
        source.LastTime = time;
    }

    private void AddLate(Source source, long time)
    {
        var horizon = source.Horizon;
        foreach (var (rule, marked) in source.Rules)
        {
            Spend(rule.Aggregator == Aggregator.Twa ? StepsPerWrite : 1);
            var from = Math.Max(rule.Buckets.StartOf(time), horizon);
            if ((!marked.Add(from) && !marked.IsInterrupted) || !_hasLateSample)
                continue;
            // A bucket that is computed again and again also has the samples of this command each time.
            var isRepeated = marked.IsInterrupted || from == horizon;
            Spend(StepsPerWrite + (isRepeated ? source.Added / ReadSamplesPerStep : 0));
            foreach (var count in source.Series.Count(from, rule.Buckets.LastOf(time)))
                Spend(count / ReadSamplesPerStep);
        }
        _hasLateSample = true;
    }

    private void Spend(long steps) => WorkLimit.Check(_steps += steps);

    /// <summary>The first times from which a rule reads its buckets.</summary>
    private sealed class MarkedBuckets : HashSet<long>
    {
        /// <summary>True if the command also adds to the destination, which completes the rule each time.</summary>
        public bool IsInterrupted { get; set; }
    }

    private sealed class Source(Series series)
    {
        private readonly SeriesHeader _header = series.Header;

        public Series Series => series;

        public List<(Rule Rule, MarkedBuckets Marked)> Rules { get; } = [];

        public long LastTime { get; set; } = series.Last.Time;

        public int Added { get; set; }

        public long Horizon => Series.HorizonOf(_header, new(LastTime, 0));
    }
}
