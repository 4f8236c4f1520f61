using KvStore.Node.Observation;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Hosting.Web;

/// <summary>The node's throughput, latency and memory over the last hour, for the plots. Thread-safe.</summary>
internal sealed class History : IDisposable
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private static readonly int MaxSamples = (int)(TimeSpan.FromHours(1) / Interval);

    private readonly Lock _gate = new();
    private readonly Queue<HistorySample> _samples = new();
    private readonly Func<NodeStatus?> _status;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private (long Timestamp, long[] Durations)? _previous;

    public History(Func<NodeStatus?> status, TimeProvider time)
    {
        (_status, _time) = (status, time);
        _timer = time.CreateTimer(static history => ((History)history!).Sample(), this, Interval, Interval);
    }

    /// <summary>The samples after a time in Unix milliseconds, oldest first.</summary>
    public IReadOnlyList<HistorySample> Since(long timeMs)
    {
        lock (_gate)
            return [.. _samples.Where(sample => sample.TimeMs > timeMs)];
    }

    /// <summary>Adds a sample, unless the store has reported nothing since the last one.</summary>
    public void Sample()
    {
        lock (_gate)
        {
            if (_status() is not { } status || status.Timestamp == _previous?.Timestamp)
                return;
            var totals = new long[LatencyHistogram.Buckets];
            foreach (var command in status.Commands.Commands)
            {
                for (var bucket = 0; bucket < totals.Length; bucket++)
                    totals[bucket] += command.Durations[bucket];
            }
            if (_previous is { } previous)
                Add(status, Difference(totals, previous.Durations), previous.Timestamp);
            _previous = (status.Timestamp, totals);
        }
    }

    public void Dispose() => _timer.Dispose();

    // CONFIG RESETSTAT restarts the counts.
    private static long[] Difference(long[] now, long[] before) =>
        now.Zip(before).Any(static pair => pair.First < pair.Second)
            ? now
            : [.. now.Zip(before, static (a, b) => a - b)];

    // Interpolates within the bucket, as Prometheus's histogram_quantile does.
    private static double? Percentile(long[] durations, double share)
    {
        var rank = durations.Sum() * share;
        if (rank == 0)
            return null;
        var bucket = 0;
        for (; rank > durations[bucket]; bucket++)
            rank -= durations[bucket];
        var lower = bucket == 0 ? 0 : LatencyHistogram.BoundNanoseconds(bucket - 1);
        var width = LatencyHistogram.BoundNanoseconds(bucket) - lower;
        return Math.Round((lower + (width * rank / durations[bucket])) / 1000, 2);
    }

    private void Add(NodeStatus status, long[] durations, long since)
    {
        if (_samples.Count == MaxSamples)
            _samples.Dequeue();
        _samples.Enqueue(new HistorySample(
            _time.GetUtcNow().ToUnixTimeMilliseconds(),
            Math.Round(durations.Sum() / _time.GetElapsedTime(since, status.Timestamp).TotalSeconds, 1),
            Percentile(durations, 0.5),
            Percentile(durations, 0.99),
            Percentile(durations, 0.999),
            status.Data.Bytes,
            Environment.WorkingSet));
    }
}

/// <summary>One interval. The percentiles are execution times in microseconds, and null without commands.</summary>
internal sealed record HistorySample(
    long TimeMs, double CommandsPerSecond, double? P50, double? P99, double? P999, long DataBytes, long ResidentBytes);
