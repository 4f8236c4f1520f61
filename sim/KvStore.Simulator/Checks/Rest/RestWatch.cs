namespace KvStore.Simulator.Checks.Rest;

/// <summary>
/// Finds the time in which replicas that agree have nothing left to do for each other, and counts what they send
/// meanwhile. It knows no cluster: it is told, once a second, what is still going on.
/// </summary>
internal sealed class RestWatch
{
    private static readonly TimeSpan Watched = TimeSpan.FromSeconds(10);

    /// <summary>
    /// For this long it waits for the end of sessions that have met tombstones. Behind that it counts what they send:
    /// replicas that repaired each other without end would else never be counted.
    /// </summary>
    private static readonly TimeSpan SessionPatience = TimeSpan.FromSeconds(10);

    /// <summary>Asked less often than this, something else was unsettled in between.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1.5);

    private TimeSpan _asked;
    private TimeSpan? _unchangedSince;
    private Dictionary<string, long>? _before;
    private TimeSpan _from;

    /// <summary>True when there is nothing more to look at.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Looks once more; returns what was sent at rest when that was watched long enough, else null.</summary>
    /// <param name="now">Simulated time.</param>
    /// <param name="changes">Whether a value has just expired somewhere, or a tombstone is to be collected.</param>
    /// <param name="compares">Whether a session is under way.</param>
    /// <param name="sent">What stores have sent each other so far, by kind.</param>
    public RestTraffic? Look(TimeSpan now, bool changes, bool compares, IReadOnlyDictionary<string, long> sent)
    {
        if (IsOver)
            return null;
        if (changes || now - _asked > Pause)
            (_unchangedSince, _before) = (null, null);
        _asked = now;
        if (changes)
            return null;
        _unchangedSince ??= now;
        if (_before is null)
        {
            // Tombstones do not go everywhere in one moment. A session that compares keyspaces meanwhile finds every
            // slot that had one to differ, and goes over all of them.
            if (!compares || now - _unchangedSince > SessionPatience)
                (_from, _before) = (now, new Dictionary<string, long>(sent, StringComparer.Ordinal));
            return null;
        }
        if (now - _from < Watched)
            return null;
        IsOver = true;
        var since = sent.Select(m => KeyValuePair.Create(m.Key, m.Value - _before.GetValueOrDefault(m.Key)));
        return new RestTraffic(now - _from, new Dictionary<string, long>(since, StringComparer.Ordinal));
    }
}

/// <summary>What stores have sent each other at rest.</summary>
/// <param name="Duration">For how long they were watched, in simulated time.</param>
/// <param name="Sent">How many messages, by kind.</param>
internal sealed record RestTraffic(TimeSpan Duration, IReadOnlyDictionary<string, long> Sent);
