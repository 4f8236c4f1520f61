using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Expiry;

/// <summary>
/// Expiry, which each replica judges by its own time, and which writes nothing that others see: a value that has
/// expired becomes a tombstone of the same version. A clock that is set back shows no value again that was found
/// expired: not in this process, and not in the next one, which learns from the log up to which time values had
/// expired. Only the peers' time can overrule that (<see cref="MarkEarly"/>), until the expiry is <see cref="Final"/>.
/// </summary>
/// <remarks>
/// Invariants: expiry keeps the version and makes no mutation. A final expiry is never reversed. An undecided renewal
/// keeps its values.
/// </remarks>
internal sealed class KeyExpiry(ReplicaContext context, Keyspace keyspace)
{
    /// <summary>
    /// How many buckets one tick looks at for expired keys. Ten ticks a second make about 100,000 buckets a second, so
    /// that a million keys are passed in ten seconds at about a percent of a core.
    /// </summary>
    private const int BucketsPerTick = 10_000;

    /// <summary>The replica does not lead during this walk, so it is faster than the sweep.</summary>
    private const int BucketsMarkedPerTick = 50_000;

    /// <summary>A value that expired less early than this would be due by the time it was fetched.</summary>
    private const long EarlyMs = 2_000;

    // The values that were found expired here.
    private readonly List<ExpiryBound> _expired = [];

    // The same for the times that peers may have been told, whether or not anything was found expired.
    private readonly List<ExpiryBound> _reported = [];
    private ulong _cursor;
    private bool _isResting;
    private ulong _earlyCursor;
    private ClockStepItem? _loggedStep;

    public LiveKeys Live => field ??= new(context, keyspace, this);

    public ExpiryPlanner Planner => field ??= new(context, keyspace, this);

    public FinalExpiry Final { get; } = new(context, keyspace);

    /// <summary>What a snapshot has to say.</summary>
    public IEnumerable<LogItem> Expired =>
    [
        .. _expired.Select(static bound => new ExpiredItem(bound)),
        .. Final.Bounds.Select(static bound => new FinalExpiryItem(bound)),
        .. context.Time.HeldStep is { } step ? [step] : Array.Empty<LogItem>(),
    ];

    /// <inheritdoc cref="NodeClock.StartOf"/>
    public long StartOf(long timeToLiveMs)
    {
        LogStep();
        return _loggedStep is null ? context.Time.LatestMs : context.Time.StartOf(timeToLiveMs);
    }

    /// <summary>Logs a step that is held, since a restart that followed it would expire new keys early.</summary>
    public void LogStep()
    {
        var step = context.Time.HeldStep;
        if (step is not null && step != _loggedStep)
            context.Outbox.Persist(step);
        _loggedStep = step;
    }

    /// <summary>Makes a tombstone of a value that a read found expired.</summary>
    public void ExpireRead(ReadOnlySpan<byte> key)
    {
        keyspace.ExpireKey(key);
        NoteFound(1);
    }

    /// <summary>Values that a read found expired are tombstones now.</summary>
    public void NoteFound(int count)
    {
        context.Counters.Expired += count;
        Note();
    }

    /// <summary>Lets the walk begin again. It passes over a small keyspace only once for each tick.</summary>
    public void Tick() => _isResting = false;

    /// <summary>Walks on over the keyspace, and makes tombstones of what has expired.</summary>
    public void ExpireDue(TickShare share)
    {
        if (_isResting)
            return;
        var expired = 0;
        _cursor = keyspace.ExpireDue(_cursor, share.Of(BucketsPerTick), context.NowMs, ref expired);
        _isResting = _cursor == 0;
        context.Counters.Expired += expired;
        if (expired > 0)
            Note();
    }

    /// <summary>
    /// Marks as missing the values that have expired here, or on a donor, before the nodes' agreed time has reached
    /// their deadlines. Does one slice of the walk, and returns false if there is none to do.
    /// </summary>
    public bool MarkEarly()
    {
        if (context.Time.AgreedMs is not { } agreedMs
            || (_earlyCursor == 0 && keyspace.LatestExpiredMs <= agreedMs + EarlyMs))
            return false;
        ForgetEarly(agreedMs);
        _earlyCursor = keyspace.MarkEarly(_earlyCursor, BucketsMarkedPerTick, agreedMs, Final.Bounds);
        return true;
    }

    /// <summary>Takes back what an earlier process noted; false where it was known.</summary>
    public bool Restore(ExpiryBound bound) => bound.AddTo(_expired);

    /// <summary>Notes a time that peers may take as passed here, for all entries so far.</summary>
    public void NoteReported(long timeMs) => new ExpiryBound(timeMs, context.Clock.Last).AddTo(_reported);

    /// <summary>Whether peers may take a deadline as passed here, for an entry with this clock.</summary>
    public bool HasReported(long deadlineMs, ulong clock)
    {
        foreach (var item in _reported)
        {
            if (deadlineMs <= item.TimeMs && clock <= item.Clock)
                return true;
        }
        return false;
    }

    /// <summary>What an earlier process of this node had found expired is so before the first client reads.</summary>
    public void ExpireRestored()
    {
        if (context.Time.AgreedMs is { } agreedMs)
            ForgetEarly(agreedMs);
        var expired = 0;
        foreach (var item in _expired)
        {
            if (item.TimeMs > context.NowMs)
                keyspace.Expire(0, int.MaxValue, item.TimeMs, ref expired, item.Clock);
        }
        context.Counters.Expired += expired;
        Final.Enforce();
    }

    /// <summary>The keyspace is empty: the walk begins anew.</summary>
    public void Clear()
    {
        (_cursor, _earlyCursor) = (0, 0);
        Final.Clear();
    }

    // Otherwise each restart would expire the values again.
    private void ForgetEarly(long agreedMs)
    {
        foreach (var early in _expired.FindAll(item => item.TimeMs > agreedMs + EarlyMs))
        {
            _expired.Remove(early);
            Restore(early with { TimeMs = agreedMs });
        }
    }

    private void Note()
    {
        if (!context.Settings.Durable)
            return;
        var item = new ExpiryBound(context.NowMs, context.Clock.Last);
        if (Restore(item))
            context.Outbox.Persist(new ExpiredItem(item));
    }
}
