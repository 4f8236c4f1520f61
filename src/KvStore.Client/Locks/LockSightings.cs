namespace KvStore.Client;

/// <summary>
/// When a client first saw the current value of each lock that others hold. Without it, attempts that are each shorter
/// than a dead holder's duration would never succeed. Thread-safe.
/// </summary>
internal sealed class LockSightings
{
    /// <summary>Beyond this it begins again, which only makes contenders wait longer.</summary>
    private const int MaxKeys = 16 * 1024;

    private readonly Dictionary<KvValue, (string Value, long At)> _seen = [];

    /// <summary>Records a value that was read at a timestamp, and returns when it was first read.</summary>
    public long Note(KvValue key, string value, long now)
    {
        lock (_seen)
        {
            if (_seen.TryGetValue(key, out var seen) && seen.Value == value)
                return seen.At;
            if (_seen.Count == MaxKeys)
                _seen.Clear();
            _seen[key] = (value, now);
            return now;
        }
    }
}
