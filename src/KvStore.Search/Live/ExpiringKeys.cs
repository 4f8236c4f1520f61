namespace KvStore.Search.Live;

/// <summary>When documents must be read again. The feed reports an expiry only once it is found.</summary>
internal sealed class ExpiringKeys
{
    /// <summary>Two entries, and a copy of a short key.</summary>
    private const int BytesPerKey = 112;

    private const int ToleratedStaleEntries = 1024;

    private readonly Dictionary<string, long> _dueMs = new(StringComparer.Ordinal);

    // May also have entries whose key is no longer due then.
    private PriorityQueue<string, long> _queue = new();

    public long Bytes => (long)_queue.Count * BytesPerKey;

    public bool HasDue(long nowMs) => _queue.TryPeek(out _, out var dueMs) && dueMs <= nowMs;

    /// <summary>Sets a key's time, or with 0 removes it. An earlier time stays, so a renewal costs nothing.</summary>
    public void Set(string key, long dueMs)
    {
        if (dueMs == 0)
        {
            _dueMs.Remove(key);
        }
        else if (dueMs < _dueMs.GetValueOrDefault(key, long.MaxValue))
        {
            _dueMs[key] = dueMs;
            _queue.Enqueue(key, dueMs);
        }

        if (_queue.Capacity > (4L * _dueMs.Count) + ToleratedStaleEntries)
        {
            _dueMs.TrimExcess();
            _queue = new(_dueMs.Select(static pair => (pair.Key, pair.Value)));
        }
    }

    public string Take()
    {
        var key = _queue.Dequeue();
        _dueMs.Remove(key);
        return key;
    }
}
