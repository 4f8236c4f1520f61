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
    public long PatienceMs =>
        Own.Condition == DiskCondition.Slow && _timer.LastMs >= DiskTimer.SlowMs ? SyncsPerRequest * _timer.LastMs
        : 2 * SlowPeers.Count(static disk => !disk.IsStuck) > _peers.Count()
            ? SyncsPerRequest * SlowPeers.Min(static disk => disk.DelayMs)
            : 0;

    /// <summary>The disks of this group that are at fault or have been slow for a while, by node name.</summary>
    public IEnumerable<(string Node, DiskReport Report)> Problems => _peers
        .Where(static peer => peer.Disk is { IsFault: true } or { IsStuck: true })
        .Select(static peer => (Node: peer.Name, Report: peer.Disk!))
        .Concat(Own.IsFault || _timer.SlowForMs >= TimeoutMs ? [(Node: _context.Identity.Name, Report: Own)] : [])
        .OrderBy(static disk => disk.Node, StringComparer.Ordinal);

    /// <summary>True while this disk is quick, even if it is still on probation.</summary>
    internal bool IsMoving =>
        Own is { Condition: DiskCondition.Quick } or { Condition: DiskCondition.Lagging, AsksPeers: false };

    private IEnumerable<DiskReport> SlowPeers =>
        _peers.Select(static peer => peer.Disk).OfType<DiskReport>()
            .Where(static disk => disk.Condition is DiskCondition.Slow or DiskCondition.Lagging);

    private IEnumerable<PeerHealth> Candidates => _peers.Where(static peer => peer.IsEligible && peer.IsPresent);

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
        var isCompared = Own.Condition != DiskCondition.Quick || _peers.Any(static p => p.Disk?.AsksPeers == true);
        if (isCompared && reading is { IsSyncing: false, IsFull: false } && _probedAtSyncs != reading.Syncs
            && _context.RunningMs - _timer.SyncedAtMs >= IntervalMs)
        {
            _probedAtSyncs = reading.Syncs;
            _context.Reservation.Repeat();
        }

        // Only a sync shows that a disk is quick.
        var hasNews = Own.Condition != DiskCondition.Quick || (isCompared && hasSynced);
        var hasChanged = (Own.Condition, Own.IsStuck) != (before.Condition, before.IsStuck);
        // Peers expect reports in real time, however long the disk has blocked this store.
        var isDue = hasChanged || (hasNews && _context.ElapsedMs >= _nextReportMs);
        if (isDue && _context.ActiveProtocol >= Own.SinceProtocol)
        {
            _nextReportMs = _context.ElapsedMs + IntervalMs;
            _context.Outbox.BroadcastAtOnce(Own);
        }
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
        var quick = Candidates.Select(static peer => peer.Disk)
            .Where(static disk => disk is null or { Condition: DiskCondition.Quick });
        var isContradicted = _timer.SlowForMs >= TimeoutMs
            && quick.Min(static disk => disk?.DelayMs) <= delayMs / HealthTimes.SlowFactor;
        if (isContradicted || (isSlow && Own.Condition == DiskCondition.Lagging))
            _lag.Fill(TimeoutMs);
        else
            _lag.Drain(_context.TickMs, _context.Times.ProbationMs);
        _lastSlowMs = isSlow ? delayMs : _lastSlowMs;
        var asks = Math.Max(_timer.PendingMs, _timer.LastMs) >= DiskTimer.SlowMs || _timer.OverdueReadMs > 0;
        if (_lag.IsOn && !asks && !quick.Any())
            _lag.Reset();
        return _lag.IsOn && quick.Any()
            ? new(self, DiskCondition.Lagging, _lastSlowMs, isStuck) { AsksPeers = asks }
            : new(self, isSlow ? DiskCondition.Slow : DiskCondition.Quick, delayMs, isStuck) { AsksPeers = asks };
    }
}
