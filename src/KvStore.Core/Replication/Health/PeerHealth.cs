namespace KvStore.Core.Replication.Health;

// Every replica keeps one record of health for each other node. The election, forgetting, the choice of donors,
// routing, downing and the doctor all ask that record. It decides who is waited for and who leads, and never what is
// safe. T stands for kv.consistency.leader-timeout, from which HealthTimes derives all other times. A peer is:
//
// * absent, if the two nodes have not heard each other for T, or the peer's process has ended;
// * lagging, if it is much slower than a majority, or was so or absent recently;
// * healthy otherwise.
//
// Signs of life. Statuses, heartbeats and reports arrive twice a second. When a report is overdue, a node asks for it
// with every tick, so a few lost messages do not look like silence. A status also names the peers that its sender does
// not hear, so a one-way cut acts like a full one. During a long command, another thread sends a BusySignal, until the
// store counts as hung after kv.scripts.time-limit plus 5 s. Signs of life share the data connection, so they also show
// that it works. The kvstore transport lets them overtake a backlog only while that moves (SendProgress), and notices
// at once when a process has ended (Lifeline).
//
// Outages. A peer has an outage while it does not answer, for a probation afterwards, and while its disk is at fault.
// Without an outage, a new leader waits for the old one, and no link is abandoned. While reports are being lost, no
// command falls back to another node either. Both waits end after 20 s. So resets and loss alone cost only time.
//
// Delay. Serving nodes exchange a ReachReport twice a second (RoundTrips). A peer's delay is the median of nine round
// trips through both stores, less the usual time for the distance. Reports overtake data, so a sender also follows
// every 64 KiB with a marker. The wait for that counts as delay too, less the backlog that flow control allows in each
// direction. So a saturated link is healthy, unless it is too thin for the smallest window. A peer is slow if its delay
// is more than four times that of a majority, plus the jitter. So a CPU quota, a thin link and retransmissions all show
// in one number, and a cluster that is slow everywhere is healthy.
//
// Load must not count as slowness, because it would move to the next leader with the role. A node announces that it is
// busy while it uses a quarter of a core, sends a large message or runs a long command, and is then not called slow.
// Other groups also wait 1.5 s longer for its replies before they give up a link. A server counts the processor time of
// its process, and an embedded node that of its store's threads.
//
// Disks. Each replica compares its own sync times with its peers' by the same factor of four (Disks). A read of a cold
// value that has taken T counts like a sync of that length. Shorter reads do not count, because reads queue under load.
// A read that blocks the store counts like a write. While its disk blocks it and it hears nobody, a replica blames no
// peer for the silence.
//
// Hysteresis. A leaky bucket damps the verdict. It is filled by T of slowness or pauses, by two lost reports, or by one
// outage or overdue round trip. The peer lags until the bucket is empty again, which takes the probation of 5 T. Each
// report carries the sender's verdict on the receiver. A replica that has no good links to a majority of the voters
// concludes that it lags itself. It then calls no peer slow, and ends their probations after T.

/// <summary>
/// The health of one other node, of any group. Ask <see cref="State"/> whether to wait for it. The facts beside it
/// are for callers that need one particular thing from the node.
/// </summary>
public sealed partial class PeerHealth
{
    private readonly ReplicaContext _context;
    private readonly Hysteresis _lag;
    private readonly LastEvent _signOfLife;

    // A sign of life counts as contact only while the node also hears this replica.
    private readonly LastEvent _contact;
    private readonly LastEvent _work;
    private readonly LastEvent _longTurn;
    private readonly LastEvent _outage;
    private readonly LastEvent _lostReport;
    private readonly LastEvent _slowness;
    private readonly LastEvent _diskReport;
    private long? _statusMs;
    private DiskReport? _disk;
    private int _busySignals;
    private bool _isDeaf;
    private bool _serves;
    private bool _hasStopped;
    private bool _isOnlyParted;

    internal PeerHealth(ReplicaContext context, IncarnationId node)
    {
        (_context, _lag, Node) = (context, new(context.Times.TimeoutMs), node);
        (_signOfLife, _contact, _diskReport) = (new(context), new(context), new(context));
        (_work, _longTurn) = (new(context), new(context));
        (_outage, _lostReport, _slowness) = (new(context), new(context), new(context));
    }

    /// <summary>The node's name.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>The verdict on the node.</summary>
    public HealthState State => this switch
    {
        { IsPresent: false } => HealthState.Absent,
        { Lags: true } => HealthState.Lagging,
        { HasDiskFault: true } => HealthState.Lagging,
        _ => HealthState.Healthy,
    };

    /// <summary>True unless it is absent.</summary>
    public bool IsPresent => !_hasStopped && _contact.IsWithin(Times.TimeoutMs);

    /// <summary>True if its port refuses connections, or it has left this node's cluster, until it is heard.</summary>
    public bool HasEnded => _hasStopped && !_isOnlyParted;

    /// <summary>True if its last status is current. Unlike its state, this excuses no pause of either node.</summary>
    public bool IsHeard => !_hasStopped && StatusAgeMs < Times.TimeoutMs;

    /// <summary>True if it is present, and no round trip to it is overdue.</summary>
    public bool Answers => IsPresent && Trips is not { IsOverdue: true };

    /// <summary>True if it has not answered at some time within a probation, or its disk is at fault.</summary>
    public bool HasOutage => !Answers || UpMs < Times.ProbationMs || HasDiskFault;

    /// <summary>True if its round trips make it lag. Its disk does not count, since it judges that itself.</summary>
    public bool Lags => _lag.IsOn;

    /// <summary>True for as long as the work that it has announced shows in the median of its round trips.</summary>
    public bool IsBusy => _work.IsWithin(Times.PatienceMs);

    /// <summary>True while its log makes no progress and this replica's does. It may not send what it has.</summary>
    public bool IsStuck { get; private set; }

    /// <summary>Explains <see cref="State"/> to people.</summary>
    public HealthCause Cause => State switch
    {
        HealthState.Healthy => HealthCause.None,
        _ when _hasStopped => HealthCause.Stopped,
        _ when HasDiskFault => HealthCause.Disk,
        HealthState.Absent when IsSilent => HealthCause.Silent,
        HealthState.Absent => HealthCause.Deaf,
        _ when _slowness.IsWithin(Times.PatienceMs) => HealthCause.Slow,
        _ when !Answers => HealthCause.Slow,
        _ when _lostReport.IsWithin(Times.ProbationMs) => HealthCause.Loss,
        _ => HealthCause.Recovering,
    };

    /// <summary>How much longer than at best its store takes to answer, or data to cross the link.</summary>
    public long DelayMs => Trips is null ? 0 : Math.Max(Math.Max(Trips.DelayMs, Trips.BacklogMs), BacklogMs);

    /// <summary>For how long data for it should be in flight at most: a round trip, and a short queue.</summary>
    public long FlightMs => Times.BacklogMs + (Trips?.DistanceMs ?? 0);

    /// <summary>The time to add to a wait for it, as a client of Redis waits behind a slow command.</summary>
    public long PatienceMs => _longTurn.IsWithin(_context.Settings.ForwardTimeoutMs) ? HealthTimes.LongTurnsMs : 0;

    /// <summary>Its account of its own links; null unless a recent round trip shows that to be current.</summary>
    public ReachReport? Report => IsPresent && Trips is { IsConfirmed: true } trips ? trips.Last : null;

    /// <summary>False if it is healthy, or only on probation.</summary>
    internal bool HasSymptom => Cause is not (HealthCause.None or HealthCause.Recovering);

    /// <summary>Orders nodes by how soon they are likely to send data. 0 for a silent one.</summary>
    internal int Promptness => this switch
    {
        { IsHeard: false } => 0,
        { IsStuck: true } => 1,
        { IsPresent: false } => 2,
        // Until a round trip is complete, nothing shows that it would hear a request.
        { Trips.IsConfirmed: false } => 2,
        { State: HealthState.Lagging } => 3,
        _ => 4,
    };

    /// <summary>True if it is present, or was within the timeout and has stopped since.</summary>
    internal bool WasInContact => _contact.IsWithin(Times.TimeoutMs);

    internal IncarnationId Node { get; }

    /// <summary>Its cluster member; null once that is removed, or runs another incarnation.</summary>
    internal string? Member { get; set; }

    /// <summary>Its limits as it last reported them, however long ago.</summary>
    internal HealthVerdict? LastVerdict { get; private set; }

    /// <summary>Its limits while it is present and serves in this group; null otherwise.</summary>
    internal HealthVerdict? CurrentVerdict => IsInGroup && IsPresent ? Trips?.Last?.Verdict : null;

    internal bool IsInGroup => _statusMs is not null;

    /// <summary>True if its last status offered to lead this database.</summary>
    internal bool IsEligible { get; private set; }

    /// <summary>The exchange of reports; null while either node has no keyspace.</summary>
    internal RoundTrips? Exchange { get; private set; }

    /// <summary>That exchange if the node serves. One that catches up is answered, but not judged.</summary>
    internal RoundTrips? Trips => _serves ? Exchange : null;

    /// <summary>Its recent report on its disk; null if it has sent none, as while all disks are quick.</summary>
    internal DiskReport? Disk => _diskReport.IsWithin(Times.TimeoutMs) ? _disk : null;

    /// <summary>False while it lags after an outage or losses. Another leader may have a better link.</summary>
    internal bool IsReliable => !Lags || CleanMs >= Times.ProbationMs;

    /// <summary>True if it has answered, and lost no report, for the leader timeout.</summary>
    internal bool IsSteady => CleanMs >= Times.TimeoutMs;

    /// <summary>The time since it last failed to answer, or one of its reports was lost.</summary>
    internal long CleanMs => Math.Min(UpMs, _lostReport.AgeMs);

    /// <summary>The elapsed time since its last status.</summary>
    internal long StatusAgeMs => _context.ElapsedMs - _statusMs ?? long.MaxValue;

    /// <summary>True if it is absent for another reason than that it does not hear this replica.</summary>
    internal bool IsSilent => _hasStopped || SilentMs >= Times.TimeoutMs;

    /// <summary>True if it reports that no majority of its group answers it.</summary>
    internal bool IsCutOff => Report?.Reach.State == HealthState.Absent;

    /// <summary>The time since it last failed to answer.</summary>
    internal long UpMs => _outage.AgeMs;

    /// <summary>The time since its last sign of life.</summary>
    internal long SilentMs => _signOfLife.AgeMs;

    private HealthTimes Times => _context.Times;

    private bool HasDiskFault => IsStuck || Disk is { IsFault: true };

    private long BacklogMs => Report?.Verdict.BacklogMs ?? 0;

    /// <summary>Whether it serves in this group, can log, and has completed a round trip within a time.</summary>
    internal bool IsInContact(long withinMs)
    {
        if (!IsInGroup)
            return false;
        // It cannot log another write, however recently it has answered.
        if (_hasStopped || IsStuck)
            return false;
        return _context.ElapsedMs - Trips?.ConfirmedAtMs < withinMs;
    }
}
