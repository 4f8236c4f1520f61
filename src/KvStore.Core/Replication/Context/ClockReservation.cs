using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Context;

/// <summary>
/// Stamps versions, and keeps a clock on disk that is above all versions that have left the node: a start begins above
/// that one, and so stamps no version a second time. Stamping never fails. A version beyond the reservation extends it,
/// and the owner holds back replies and mutations until that is synced (<see cref="IsExceeded"/>).
/// </summary>
internal sealed class ClockReservation(ReplicaContext context)
{
    /// <summary>How far ahead of what is stamped a reservation reaches, in clock units: one second.</summary>
    private const ulong Step = 1_000UL << HybridClock.CounterBits;

    /// <summary>
    /// How much must be left of it for a batch to be executed without waiting. Few batches stamp more: a second has 65
    /// million ticks.
    /// </summary>
    private const ulong Margin = Step / 10;

    /// <summary>
    /// After this long without a write it is no longer moved ahead; the next write waits for one sync.
    /// </summary>
    private const long IdleMs = 10_000;

    /// <summary>A reservation must outlast its own sync and the next one, with time to spare.</summary>
    private const int SyncsAhead = 3;

    /// <summary><see cref="Step"/> covers shorter syncs.</summary>
    private const long ShortSyncMs = 250;

    /// <summary>A restart stamps this much further ahead, which must stay well within the allowed drift.</summary>
    private const long MaxLeadMs = 30_000;

    /// <summary>If syncs outlast even that, the waiting writes run for this long after each one.</summary>
    private const long GraceMs = 100;

    private readonly SyncedValue<ulong> _limit = context.Durability.Track(0UL);

    // The last clock that was stamped at or beyond the reservation; 0 for none.
    private ulong _beyond;
    private long _stampedMs = -IdleMs;

    // Added to each reservation while syncs are slow.
    private ulong _lead;
    private long _syncStartedMs;
    private long _lastSyncMs;
    private long _graceUntilMs;

    /// <summary>The clock above which the next process is sure to stamp.</summary>
    public ulong Claimed => _limit.Claimed;

    /// <summary>The greatest that was asked for, or that was seen: what a snapshot has to say.</summary>
    public ulong Greatest => Math.Max(_limit.Written, context.Clock.Last);

    /// <summary>
    /// Whether there is room for a batch of writes. Where not, it is better to <see cref="Extend"/> and wait for the
    /// sync first, because an exceeded reservation delays all clients.
    /// </summary>
    public bool MayStamp =>
        !context.Settings.Durable || Next + Margin < _limit.Synced || context.ElapsedMs < _graceUntilMs;

    /// <summary>True while a version is stamped that the reservation on disk does not cover.</summary>
    public bool IsExceeded => _beyond != 0 && _beyond >= _limit.Synced;

    /// <summary>The clock of the last of the <see cref="LocalWrites"/>.</summary>
    public ulong LastLocal { get; private set; }

    /// <summary>The clock of the last other write.</summary>
    public ulong LastOrdered { get; private set; }

    private ulong Next => Math.Max((ulong)context.NowMs << HybridClock.CounterBits, context.Clock.Last);

    public VersionStamp Stamp(bool isLocal = false)
    {
        var clock = context.Clock.Tick(context.NowMs);
        if (LocalWrites.Include(clock) != isLocal && context.UsesTerms)
            clock = context.Clock.Tick(nowMs: 0);
        if (isLocal)
            LastLocal = clock;
        else
            LastOrdered = clock;
        if (context.Settings.Durable && clock >= _limit.Synced)
        {
            _beyond = clock;
            Extend();
            CorruptStateException.ThrowUnless(clock < _limit.Written, "A version is above every clock reservation.");
        }
        _stampedMs = context.ElapsedMs;
        return new VersionStamp(clock, context.Identity.Incarnation);
    }

    public bool MayStampOrExtend()
    {
        if (!MayStamp)
            Extend();
        return MayStamp;
    }

    /// <summary>
    /// Has a new reservation written with the next flush, unless one that suffices is on its way already.
    /// </summary>
    public void Extend()
    {
        if (!context.Settings.Durable || _limit.Written > Math.Max(_limit.Synced, Next + _lead + Margin))
            return;
        _limit.Written = Math.Max(_limit.Written, Next + _lead + Step);
        Repeat();
    }

    /// <summary>Logs the newest reservation, which has the log synced under every policy.</summary>
    public void Repeat() => context.Outbox.Persist(new ClockReservationItem(_limit.Written));

    /// <summary>Moves it ahead while there are writes, so that none waits for a sync.</summary>
    /// <param name="hasTombstones">What others stamped is collected only up to what is reserved here.</param>
    public void KeepAhead(bool hasTombstones)
    {
        if (!context.Settings.Durable)
            return;
        var idle = hasTombstones ? context.Clock.Last : 0;
        if (_limit.Written < (context.ElapsedMs - _stampedMs < IdleMs ? Next + _lead + (Step / 2) : idle))
            Extend();
    }

    public void StartTiming() => _syncStartedMs = context.ElapsedMs;

    /// <summary>Adapts the reservation to the duration of the sync that has ended.</summary>
    public void EndTiming()
    {
        // The shorter of two, because one stall or pause says nothing about the next sync.
        var tookMs = context.ElapsedMs - _syncStartedMs;
        var syncMs = Math.Min(tookMs, _lastSyncMs);
        _lastSyncMs = tookMs;
        _lead = syncMs < ShortSyncMs ? 0 : HybridClock.Units((int)Math.Min(SyncsAhead * syncMs, MaxLeadMs));
        if (SyncsAhead * syncMs > MaxLeadMs && !IsExceeded)
            _graceUntilMs = context.ElapsedMs + GraceMs;
    }
}
