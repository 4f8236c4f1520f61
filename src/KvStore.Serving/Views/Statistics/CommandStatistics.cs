using KvStore.Commands.Views.Statistics;

namespace KvStore.Serving.Views.Statistics;

/// <summary>
/// What INFO, LATENCY and metrics tell of one command, or of all at one level of consistency. Every call is counted,
/// and some are timed: each stands for itself and those until the next, so that no sum ever falls. Used on the store's
/// turn.
/// </summary>
internal sealed class CommandStatistics(string name)
{
    /// <summary>After so many more calls, the distance between two samples grows by one.</summary>
    private const int CallsPerStep = 16;

    private readonly LatencyHistogram _histogram = new();
    private double _microseconds;
    private double _lastMicroseconds;
    private int _lastBucket;
    private long _callsCovered;

    /// <summary>The command, or <c>container|subcommand</c>.</summary>
    public string Name { get; } = name;

    /// <summary>Calls that were executed, whatever they answered.</summary>
    public long Calls { get; set; }

    /// <summary>
    /// Calls that were refused before anything was executed: wrong arity, loading, too little memory.
    /// </summary>
    public long Rejected { get; set; }

    /// <summary>Calls that were executed and answered an error.</summary>
    public long Failed { get; set; }

    /// <summary>What all calls took; those since the last that was timed as long as that one.</summary>
    public double Microseconds => _microseconds + ((Calls - _callsCovered) * _lastMicroseconds);

    /// <summary>How many calls took how long, by the bucket of <see cref="LatencyHistogram"/>.</summary>
    public IReadOnlyList<long> Durations => _histogram.Counts(_lastBucket, Calls - _callsCovered);

    /// <summary>All of it as it is now, for other threads.</summary>
    public CommandFigures Figures => new(Name, Calls, Rejected, Failed, Microseconds, Durations);

    /// <summary>The call that is timed next is the first of which there are so many before it.</summary>
    public long NextTimed { get; set; }

    /// <summary>Adds the time of a call that is about to be counted.</summary>
    /// <param name="microseconds">The time.</param>
    /// <param name="callsToNext">Which call from this one on is timed next; 1 for the very next.</param>
    public void AddTime(double microseconds, int callsToNext)
    {
        var since = Calls - _callsCovered;
        _microseconds += (since * _lastMicroseconds) + microseconds;
        _histogram.Add(_lastBucket, since);
        _lastBucket = LatencyHistogram.BucketOf(microseconds);
        _histogram.Add(_lastBucket, 1);
        _lastMicroseconds = microseconds;
        _callsCovered = Calls + 1;
        // The first calls are slow while their code is compiled, and must not stand for many later ones.
        NextTimed = Calls + Math.Clamp(Calls / CallsPerStep, 1, callsToNext);
    }

    /// <summary>Counts a call with its time. Calls in a row that took the same time cost one addition each.</summary>
    public void AddCall(double microseconds)
    {
        if (Calls == 0 || !microseconds.Equals(_lastMicroseconds))
            AddTime(microseconds, callsToNext: 1);
        Calls++;
    }

    /// <summary>Returns the sum of both, as it is now.</summary>
    public CommandStatistics Plus(CommandStatistics other)
    {
        var sum = new CommandStatistics(Name)
        {
            Calls = Calls + other.Calls,
            Rejected = Rejected + other.Rejected,
            Failed = Failed + other.Failed,
            _microseconds = Microseconds + other.Microseconds,
            _callsCovered = Calls + other.Calls,
        };
        foreach (var (bucket, calls) in Durations.Index().Concat(other.Durations.Index()))
            sum._histogram.Add(bucket, calls);
        return sum;
    }

    /// <summary>As before the first call.</summary>
    public void Reset()
    {
        (Calls, Rejected, Failed, NextTimed, _microseconds, _lastMicroseconds, _callsCovered) = (0, 0, 0, 0, 0, 0, 0);
        _histogram.Reset();
    }
}
