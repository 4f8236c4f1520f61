namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Compares this replica's disk with its peers'. A slow disk is at fault only if a peer that could lead has a quick
/// one. An idle disk proves nothing, so all replicas sync and report regularly while one of them is slow. No safety
/// rule depends on the result.
/// </summary>
public sealed class Disks
{
    /// <summary>Disks that differ by less are about equally slow.</summary>
    private const int LaggingFactor = 4;

    /// <summary>A lagging disk must be quick for this long, so that its node does not flap.</summary>
    private const long ProbationMs = 10_000;

    /// <summary>A request may wait for a reservation, a term and two rounds, each of up to three syncs.</summary>
    private const int SyncsPerRequest = 12;

    private readonly ReplicaContext _context;
    private readonly Peers _peers;
    private readonly Leadership _leadership;
    private readonly DiskTimer _timer = new();
    private long _suspectUntilMs;
    private long _lastSlowMs;
    private long _nextReportMs;
    private long _probedAtSyncs = -1;

    internal Disks(ReplicaContext context, Peers peers, Leadership leadership)
    {
        (_context, _peers, _leadership) = (context, peers, leadership);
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
        : 2 * SlowPeers.Count(static disk => !disk.IsStuck) > _peers.All.Count
            ? SyncsPerRequest * SlowPeers.Min(static disk => disk.DelayMs)
            : 0;

    /// <summary>The disks of this group that are at fault or have been slow for a while, by node name.</summary>
    public IEnumerable<(string Node, DiskReport Report)> Problems => _peers.All
        .Where(static peer => peer.Disk is { IsFault: true } or { IsStuck: true })
        .Select(static peer => (Node: peer.Name, Report: peer.Disk!))
        .Concat(Own.IsFault || _timer.SlowForMs >= TimeoutMs ? [(Node: _context.Identity.Name, Report: Own)] : [])
        .OrderBy(static disk => disk.Node, StringComparer.Ordinal);

    private IEnumerable<DiskReport> SlowPeers =>
        _peers.All.Select(static peer => peer.Disk).OfType<DiskReport>()
            .Where(static disk => disk.Condition is DiskCondition.Slow or DiskCondition.Lagging);

    private long TimeoutMs => _context.Settings.LeaderTimeoutMs;

    private long IntervalMs => _context.Settings.StatusIntervalMs;

    /// <summary>Whether a peer's log makes no progress, while this replica's does.</summary>
    public bool IsStuck(IncarnationId peer) => _peers.Find(peer) is { IsStuck: true };

    /// <summary>Takes in the state of an open log. Call it with each <see cref="Replica.Tick"/>.</summary>
    public void Observe(DiskReading reading)
    {
        ArgumentNullException.ThrowIfNull(reading);
        var (hasSynced, before) = (_timer.Note(reading, _context.ElapsedMs), Own);
        Own = Judge(reading);
        IsAvoided = Own.IsFault && _peers.All.Any(_leadership.IsCandidate);
        var isCompared = Own.Condition != DiskCondition.Quick || _peers.All.Any(static p => p.Disk?.AsksPeers == true);
        if (isCompared && reading is { IsSyncing: false, IsFull: false } && _probedAtSyncs != reading.Syncs
            && _timer.NowMs - _timer.SyncedAtMs >= IntervalMs)
        {
            _probedAtSyncs = reading.Syncs;
            _context.Reservation.Repeat();
        }

        // Only a sync shows that a disk is quick.
        var hasNews = Own.Condition != DiskCondition.Quick || (isCompared && hasSynced);
        var hasChanged = (Own.Condition, Own.IsStuck) != (before.Condition, before.IsStuck);
        if ((hasChanged || (hasNews && _timer.NowMs >= _nextReportMs)) && _context.ActiveProtocol >= Own.SinceProtocol)
        {
            _nextReportMs = _timer.NowMs + IntervalMs;
            _context.Outbox.BroadcastAtOnce(Own);
        }
    }

    internal void OnReport(DiskReport report)
    {
        if (_peers.Find(report.Replica) is { } peer)
            (peer.Disk, peer.DiskHeardMs) = (report, _context.ElapsedMs);
    }

    internal void Tick()
    {
        foreach (var peer in _peers.All)
        {
            if (_context.ElapsedMs - peer.DiskHeardMs >= Peers.WitnessIntervals * IntervalMs)
                peer.Disk = null;
            // A disk on probation is quick again.
            peer.IsStuck = peer.Disk is { IsStuck: true }
                && Own is { Condition: DiskCondition.Quick } or { Condition: DiskCondition.Lagging, AsksPeers: false };
        }
    }

    private DiskReport Judge(DiskReading reading)
    {
        var (self, delayMs) = (_context.Identity.Incarnation, _timer.DelayMs);
        if (reading.IsFull)
            return new(self, DiskCondition.Full, delayMs, IsStuck: reading.HasUnwritten);
        var bestMs = _peers.All.Where(IsFit).Min(static peer => peer.Disk?.DelayMs);
        var (isSlow, isStuck) = (delayMs >= DiskTimer.SlowMs, _timer.PendingMs >= TimeoutMs);
        var isContradicted = _timer.SlowForMs >= TimeoutMs && bestMs <= delayMs / LaggingFactor;
        if (isContradicted || (isSlow && Own.Condition == DiskCondition.Lagging))
            (_suspectUntilMs, _lastSlowMs) = (_timer.NowMs + ProbationMs, delayMs);
        var asks = Math.Max(_timer.PendingMs, _timer.LastMs) >= DiskTimer.SlowMs;
        // A disk that is quick again skips its probation if some nodes can reach no other leader.
        var isLagging = _timer.NowMs < _suspectUntilMs
            && _peers.All.Any(peer => IsFit(peer) && (asks || !_leadership.Connectivity.CoversLess(peer.Replica)));
        // Otherwise two such disks would each resume theirs when the other skips it.
        if (!isLagging && !asks)
            _suspectUntilMs = 0;
        return isLagging
            ? new(self, DiskCondition.Lagging, _lastSlowMs, isStuck) { AsksPeers = asks }
            : new(self, isSlow ? DiskCondition.Slow : DiskCondition.Quick, delayMs, isStuck) { AsksPeers = asks };
    }

    private bool IsFit(Peer peer) =>
        peer.Disk is null or { Condition: DiskCondition.Quick } && _leadership.IsCandidate(peer);
}
