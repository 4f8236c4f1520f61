using System.Diagnostics.Metrics;
using KvStore.Commands.Views.Statistics;
using KvStore.Node.Observation;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Host.Metrics;

/// <summary>
/// Tells a collector how long commands took. No instrument of .NET can be asked for a histogram, so this one is told a
/// sample of what the store has counted, once a second; its counts are therefore not those of the commands.
/// </summary>
internal sealed class DurationSamples : IDisposable
{
    /// <summary>The name of their meter, which only a collector listens to.</summary>
    public const string MeterName = "KvStore.Durations";

    private const int MaxSamples = 64;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Meter _meter = new(MeterName);
    private readonly Func<NodeStatus?> _status;
    private readonly Histogram<double> _commands;
    private readonly Histogram<double> _levels;
    private readonly Dictionary<string, Told> _told = [with(StringComparer.Ordinal)];
    private readonly ITimer _timer;

    public DurationSamples(Func<NodeStatus?> status, TimeProvider time)
    {
        _status = status;
        _commands = _meter.CreateHistogram<double>("kvstore.command.duration", "s", "Command execution time.");
        _levels = _meter.CreateHistogram<double>(
            "kvstore.level.duration", "s", "Latency of commands above consistency level one.");
        _timer = time.CreateTimer(static samples => ((DurationSamples)samples!).Tell(), this, Interval, Interval);
    }

    public void Dispose()
    {
        _timer.Dispose();
        _meter.Dispose();
    }

    private void Tell()
    {
        if (_status()?.Commands is not { } figures)
            return;
        lock (_told)
        {
            Tell(_commands, "command", figures.Commands);
            Tell(_levels, "level", figures.Levels);
        }
    }

    private void Tell(Histogram<double> histogram, string label, IEnumerable<CommandFigures> all)
    {
        foreach (var one in all)
        {
            if (!_told.TryGetValue(label + one.Name, out var told))
                _told[label + one.Name] = told = new Told();
            // CONFIG RESETSTAT has them begin anew.
            var isReset = one.Durations.Zip(told.Counts).Any(static c => c.First < c.Second);
            var added = one.Durations.Select((count, i) => count - (isReset ? 0 : told.Counts[i])).ToArray();
            told.Counts = [.. one.Durations];
            var share = Math.Min(1, MaxSamples / (double)Math.Max(1, added.Sum()));
            for (var bucket = 0; bucket < added.Length; bucket++)
            {
                // What is less than one now is told when it has become one.
                told.Rest[bucket] += added[bucket] * share;
                for (; told.Rest[bucket] >= 1; told.Rest[bucket]--)
                    histogram.Record(Middle(bucket), new KeyValuePair<string, object?>(label, one.Name));
            }
        }
    }

    // A bucket begins at half its bound.
    private static double Middle(int bucket) => LatencyHistogram.BoundNanoseconds(bucket) * 0.75 / 1e9;

    private sealed class Told
    {
        public IReadOnlyList<long> Counts { get; set; } = new long[LatencyHistogram.Buckets];

        public double[] Rest { get; } = new double[LatencyHistogram.Buckets];
    }
}
