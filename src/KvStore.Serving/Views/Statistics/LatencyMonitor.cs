namespace KvStore.Serving.Views.Statistics;

/// <summary>The recent spikes of each kind of event on this node, for LATENCY. Used on the store's turn.</summary>
/// <param name="time">Dates the spikes.</param>
public sealed class LatencyMonitor(TimeProvider time)
{
    /// <summary>A command that is not flagged as fast.</summary>
    public const string Command = "command";

    /// <summary>A command that should take constant or logarithmic time.</summary>
    public const string FastCommand = "fast-command";

    /// <summary>A sync of the log.</summary>
    public const string Fsync = "fsync";

    /// <summary>A step of a snapshot, during which clients wait.</summary>
    public const string Snapshot = "snapshot";

    /// <summary>The time by which the store's periodic work was late, for any reason.</summary>
    public const string Pause = "pause";

    /// <summary>As many as Redis keeps, at most one for each second.</summary>
    private const int MaxSpikes = 160;

    /// <summary>Shorter events are not kept; 0 to keep none.</summary>
    internal long ThresholdMs { get; set; }

    internal SortedDictionary<string, Series> Events { get; } = new(StringComparer.Ordinal);

    /// <summary>Notes how long an event took. Its name is one of the constants here.</summary>
    public void Record(string name, double milliseconds)
    {
        if (ThresholdMs == 0 || milliseconds < ThresholdMs)
            return;
        if (!Events.TryGetValue(name, out var series))
            Events[name] = series = new();
        var (spikes, second, ms) = (series.Spikes, time.GetUtcNow().ToUnixTimeSeconds(), (long)milliseconds);
        series.MaxMs = Math.Max(series.MaxMs, ms);
        if (spikes is [.., var last] && last.Second == second)
            spikes[^1] = (second, Math.Max(last.Ms, ms));
        else
            spikes.Add((second, ms));
        if (spikes.Count > MaxSpikes)
            spikes.RemoveAt(0);
    }

    /// <summary>The spikes of one kind of event.</summary>
    internal sealed class Series
    {
        /// <summary>At least one, oldest first, with its Unix time.</summary>
        public List<(long Second, long Ms)> Spikes { get; } = [];

        /// <summary>The longest since the last reset.</summary>
        public long MaxMs { get; set; }
    }
}
