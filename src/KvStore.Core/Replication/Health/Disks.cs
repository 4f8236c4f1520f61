namespace KvStore.Core.Replication.Health;

// Each replica times its syncs, without its own pauses and with an allowance for their size (DiskTimer). While they are
// slow it sends a DiskReport. Its peers then sync and report too, because a hung leader leaves them idle. While the
// store's thread is blocked in a write, BusySignal sends the report in place of its heartbeat.
//
// A disk is at fault if, for a leader timeout, its syncs take at least 500 ms and four times as long as those of an
// eligible peer. It recovers through the usual probation (Hysteresis).
//
// A replica with a faulty disk hands forwarded writes back. It may have applied mutations that it cannot log, and so
// cannot send. A new leader therefore waits only the grace time for it. While its log is stuck, it is the last choice
// as a donor, no slot move begins, and restarts, stops and "expired" events do not wait for it.

/// <summary>
/// Compares this replica's disk with its peers'. A slow disk is at fault only if a peer that could lead has a quick
/// one. An idle disk proves nothing, so all replicas sync and report regularly while one of them is slow. No safety
/// rule depends on the result.
/// </summary>
public sealed class Disks
{
    /// <summary>A request may wait for a reservation, a term and two rounds, each of up to three syncs.</summary>
    private const int SyncsPerRequest = 12;

    private readonly ReplicaContext _context;
    private readonly IEnumerable<PeerHealth> _peers;
    private readonly DiskTimer _timer;
    private readonly Hysteresis _lag;
    private long _lastSlowMs;
    private long _nextReportMs;
    private long _probedAtSyncs = -1;

    internal Disks(ReplicaContext context, IEnumerable<PeerHealth> nodes)
    {
        (_context, _timer, _lag) = (context, new(context), new(context.Times.TimeoutMs));
        _peers = nodes.Where(static node => node is { IsInGroup: true, Member: not null });
    }

    /// <summary>This replica's disk, as of the last tick.</summary>
    public DiskReport Own { get; private set; } = new(IncarnationId.None, DiskCondition.Quick, 0, IsStuck: false);

    /// <summary>True while this disk is at fault and a peer can do its work, so other nodes' writes go there.</summary>
    public bool IsAvoided { get; private set; }

    /// <summary>True if a reply that waits for this disk would hold up another node's client for too long.</summary>
    public bool IsOverdue => IsAvoided && _timer.PendingMs >= 4 * DiskTimer.SlowMs;

    /// <summary>True if this node's own clients should stop waiting too, and use another node.</summary>
    public bool IsHung => IsOverdue && _timer.PendingMs >= _context.Settings.ForwardTimeoutMs;

    /// <summary>The time to add to a round's timeout, because most disks are slow and yet make progress.</summary>
    public long PatienceMs => SyncsPerRequest * SlowSyncMs();

    /// <summary>The disks of this group that are at fault or have been slow for a while, by node name.</summary>
    public IEnumerable<(string Node, DiskReport Report)> Problems
    {
        get
        {
            var problems = _peers
                .Where(static peer => peer.Disk is { IsFault: true } or { IsStuck: true })
                .Select(static peer => (Node: peer.Name, Report: peer.Disk!));
            if (Own.IsFault || HasBeenSlowForLong)
                problems = problems.Append((_context.Identity.Name, Own));
            return problems.OrderBy(static disk => disk.Node, StringComparer.Ordinal);
        }
    }

    /// <summary>True while this disk is quick, even if it is still on probation.</summary>
    internal bool IsMoving =>
        Own is { Condition: DiskCondition.Quick } or { Condition: DiskCondition.Lagging, AsksPeers: false };

    private IEnumerable<DiskReport> SlowPeers =>
        _peers.Select(static peer => peer.Disk).OfType<DiskReport>()
            .Where(static disk => disk.Condition is DiskCondition.Slow or DiskCondition.Lagging);

    /// <summary>The peers that could take over the work of this replica.</summary>
    private IEnumerable<PeerHealth> Candidates => _peers.Where(static peer => peer.IsEligible && peer.IsPresent);

    /// <summary>The candidates' disks that are not known to be slow; null for one without a recent report.</summary>
    private IEnumerable<DiskReport?> QuickDisks => Candidates.Select(static peer => peer.Disk)
        .Where(static disk => disk is null or { Condition: DiskCondition.Quick });

    private bool IsQuick => Own.Condition == DiskCondition.Quick;

    private bool IsAskedByPeer => _peers.Any(static peer => peer.Disk is { AsksPeers: true });

    private bool HasBeenSlowForLong => _timer.SlowForMs >= TimeoutMs;

    private long TimeoutMs => _context.Times.TimeoutMs;

    private long IntervalMs => _context.Settings.StatusIntervalMs;

    /// <summary>Takes in the state of an open log. Call it with each <see cref="Replica.Tick"/>.</summary>
    public void Observe(DiskReading reading)
    {
        ArgumentNullException.ThrowIfNull(reading);
        var (hasSynced, before) = (_timer.Note(reading), Own);
        if (reading.BlockedTotalMs > 0)
            ExcusePeers();
        Own = Judge(reading);
        if (reading.IsShort && !Own.IsFault)
            Own = Own with { Condition = DiskCondition.Short };
        IsAvoided = Own.IsFault && !IsMoving && Candidates.Any();
        var isCompared = !IsQuick || IsAskedByPeer;
        if (isCompared)
            SyncIfIdle(reading);
        if (IsReportDue(before, hasNewTiming: isCompared && hasSynced))
            Report();
    }

    // Returns how long a sync takes on the slow disks that a request must wait for; 0 if it need not wait for one.
    private long SlowSyncMs()
    {
        if (Own.Condition == DiskCondition.Slow && _timer.LastMs >= DiskTimer.SlowMs)
            return _timer.LastMs;
        var areMostPeersSlow = 2 * SlowPeers.Count(static disk => !disk.IsStuck) > _peers.Count();
        return areMostPeersSlow ? SlowPeers.Min(static disk => disk.DelayMs) : 0;
    }

    // An idle disk proves nothing, so this causes a sync to time.
    private void SyncIfIdle(DiskReading reading)
    {
        if (reading.IsSyncing || reading.IsFull)
            return;
        // The last request has not led to a sync yet.
        if (_probedAtSyncs == reading.Syncs)
            return;
        if (_context.RunningMs - _timer.SyncedAtMs < IntervalMs)
            return;
        _probedAtSyncs = reading.Syncs;
        _context.Reservation.Repeat();
    }

    private bool IsReportDue(DiskReport before, bool hasNewTiming)
    {
        if ((Own.Condition, Own.IsStuck) != (before.Condition, before.IsStuck))
            return true;
        // Only a sync shows that a disk is quick.
        if (IsQuick && !hasNewTiming)
            return false;
        // Peers expect reports in real time, however long the disk has blocked this store.
        return _context.ElapsedMs >= _nextReportMs;
    }

    private void Report()
    {
        _nextReportMs = _context.ElapsedMs + IntervalMs;
        _context.Outbox.BroadcastAtOnce(Own);
    }

    // Signs of life queue up behind messages whose writes block the store. If none was read, no peer is to blame.
    private void ExcusePeers()
    {
        if (_peers.Any(peer => peer.SilentMs <= _context.TickMs))
            return;
        foreach (var peer in _peers.Where(static peer => peer.IsPresent))
            peer.ExcuseSilence(_context.TickMs);
    }

    private DiskReport Judge(DiskReading reading)
    {
        var (self, delayMs) = (_context.Identity.Incarnation, _timer.DelayMs);
        if (reading.IsFull)
            return new(self, DiskCondition.Full, delayMs, IsStuck: reading.HasUnwritten);
        var (isSlow, isStuck) = (delayMs >= DiskTimer.SlowMs, _timer.PendingMs >= TimeoutMs);
        if (isSlow)
            _lastSlowMs = delayMs;
        if (FallsBehindPeers(delayMs))
            _lag.Fill(TimeoutMs);
        else
            _lag.Drain(_context.TickMs, _context.Times.ProbationMs);
        var asks = _timer.IsSlowNow;
        if (_lag.IsOn && QuickDisks.Any())
            return new(self, DiskCondition.Lagging, _lastSlowMs, isStuck) { AsksPeers = asks };
        // This disk has recovered and no peer has a better one, so its probation serves no purpose.
        if (_lag.IsOn && !asks)
            _lag.Reset();
        return new(self, isSlow ? DiskCondition.Slow : DiskCondition.Quick, delayMs, isStuck) { AsksPeers = asks };
    }

    private bool FallsBehindPeers(long delayMs)
    {
        // A disk that already lags needs no new comparison for as long as it stays slow.
        if (Own.Condition == DiskCondition.Lagging && delayMs >= DiskTimer.SlowMs)
            return true;
        if (!HasBeenSlowForLong)
            return false;
        // This is null, and proves nothing, until a peer has reported a quick sync.
        var quickestMs = QuickDisks.Min(static disk => disk?.DelayMs);
        return quickestMs <= delayMs / HealthTimes.SlowFactor;
    }
}
