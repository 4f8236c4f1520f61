using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>
/// The expiries that every replica has reached. No clock brings those values back, because some replica may have
/// collected them, and a client may have been told that they are gone.
/// </summary>
internal sealed class FinalExpiry(ReplicaContext context, Keyspace keyspace)
{
    private readonly List<ExpiryBound> _bounds = [];
    private ExpiryBound _newest;
    private ExpiryBound _syncing;
    private ExpiryBound _unclaimed;
    private ExpiryBound _synced;

    // Values up to this time may only look expired, as long as the time is not set back.
    private long _unsweptMs;

    public IReadOnlyList<ExpiryBound> Bounds => _bounds;

    /// <summary>A bound that a restart would find. Peers collect by it.</summary>
    public ExpiryBound Synced => context.Settings.Durable ? _synced : _newest;

    public void Adopt(ExpiryBound bound)
    {
        if (Restore(bound))
            context.Log.Persist(new FinalExpiryItem(bound));
    }

    /// <summary>Takes back a bound from the log; false if it was known.</summary>
    public bool Restore(ExpiryBound bound)
    {
        if (bound == default || !bound.AddTo(_bounds))
            return false;
        _newest = _bounds.MaxBy(static known => known.Clock);
        _unsweptMs = Math.Max(_unsweptMs, bound.TimeMs);
        return true;
    }

    /// <summary>Expires the values for good if the time is before a bound. Call it whenever the time changes.</summary>
    public void Enforce()
    {
        if (context.NowMs >= _unsweptMs)
            return;
        _unsweptMs = 0;
        var expired = 0;
        foreach (var bound in _bounds)
        {
            if (bound.TimeMs > context.NowMs)
                keyspace.Expire(0, int.MaxValue, bound.TimeMs, ref expired, bound.Clock);
        }
        context.Counters.Expired += expired;
    }

    public void SyncStarting() => _syncing = _newest;

    public void SyncDone() => _unclaimed = _syncing;

    public void SyncClaimed() => _synced = _unclaimed;

    /// <summary>Forgets all bounds, because the keyspace was discarded.</summary>
    public void Clear()
    {
        _bounds.Clear();
        (_newest, _syncing, _unclaimed, _synced, _unsweptMs) = (default, default, default, default, 0);
    }
}
