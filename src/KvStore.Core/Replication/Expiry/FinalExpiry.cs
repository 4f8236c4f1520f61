using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

// An expiry is final once these three conditions hold:
//
// 1. Every registered replica has reported both the entry and a time past its deadline.
// 2. All mutations that they had written by then have arrived.
// 3. All origins that are gone are closed.
//
// Each replica logs and reports that, and the tombstone is collected once all have. A replica whose clock is behind a
// time that it may have reported cannot rely on its peers to keep the values. So it renews the affected keys by writing
// their values again.

/// <summary>
/// The expiries that every replica has reached. No clock brings those values back, because some replica may have
/// collected them, and a client may have been told that they are gone.
/// <para>
/// One status of each registered replica shows entries that all of them had, and a time that all of them had reached.
/// None of them renews such an entry after that status, so its expiry is final once everything that they wrote before
/// it has arrived. Every replica then logs that, and only afterwards is the tombstone collected.
/// </para>
/// </summary>
internal sealed class FinalExpiry(ReplicaContext context, Keyspace keyspace)
{
    private readonly List<ExpiryBound> _bounds = [];
    private readonly SyncedValue<ExpiryBound> _newest = context.Durability.Track(default(ExpiryBound));
    private (ExpiryBound Bound, AwaitedWrites Writes)? _candidate;
    private ExpiryBound _own;

    // Values up to this time may only look expired, as long as the time is not set back.
    private long _unsweptMs;

    public IReadOnlyList<ExpiryBound> Bounds => _bounds;

    /// <summary>A bound that a restart would find. Peers collect by it.</summary>
    public ExpiryBound Synced => _newest.Claimed;

    /// <summary>The expiries that are final on the disk of every replica, so that their tombstones may go.</summary>
    public ExpiryBound Collectable { get; private set; }

    /// <summary>Makes more expiries final if it can. All gone origins must be closed.</summary>
    /// <param name="reports">The latest statuses of all other registered replicas.</param>
    /// <param name="writes">The writes that these statuses report.</param>
    /// <param name="commonClock">The watermark that they give.</param>
    public void Advance(List<ReplicaReport> reports, AwaitedWrites writes, ulong commonClock)
    {
        var logged = reports.Aggregate(Synced, static (all, report) => all.Within(report.Status.FinalExpiry));
        if (_candidate is not { Writes.IsCurrent: true } || TryAdoptCandidate())
        {
            var timeMs = reports.Aggregate(context.NowMs, static (least, r) => Math.Min(least, r.Status.NowMs));
            // Replicas report the bound with the highest clock, so a later one must not have a lower clock.
            _candidate = (new(timeMs, Math.Max(commonClock, logged.Clock)), writes);
            TryAdoptCandidate();
        }
        // A peer's bound does not say that the renewals before it have arrived here.
        Collectable = logged.Within(_own);
    }

    public void Adopt(ExpiryBound bound)
    {
        if (Restore(bound))
            context.Outbox.Persist(new FinalExpiryItem(bound));
    }

    /// <summary>Takes back a bound from the log; false if it was known.</summary>
    public bool Restore(ExpiryBound bound)
    {
        if (bound == default || !bound.AddTo(_bounds))
            return false;
        _newest.Written = _bounds.MaxBy(static known => known.Clock);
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

    /// <summary>Forgets all bounds, because the keyspace was discarded.</summary>
    public void Clear()
    {
        _bounds.Clear();
        _newest.Reset(default);
        (_candidate, _own, Collectable, _unsweptMs) = (null, default, default, 0);
    }

    private bool TryAdoptCandidate()
    {
        if (_candidate is not var (bound, writes) || !writes.HaveArrived())
            return false;
        _own = bound;
        Adopt(bound);
        return true;
    }
}
