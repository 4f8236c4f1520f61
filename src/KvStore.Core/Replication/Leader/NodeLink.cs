namespace KvStore.Core.Replication.Leader;

/// <summary>
/// Judges the link to one node by round trips, so that one which is cut one way, or is very slow, counts as down. Times
/// are on the election's clock.
/// </summary>
internal sealed class NodeLink(IncarnationId node, long timeoutMs, long createdMs)
{
    /// <summary>An outage is held against a link for this long.</summary>
    public const long MemoryMs = 20_000;

    private const long Never = long.MinValue / 2;

    /// <summary>Far more gaps than a link which only reorders has open at once.</summary>
    private const int MaxGaps = 16;

    // The last missing report of each recent gap, oldest first.
    private readonly List<(long Sequence, long AtMs)> _gaps = [];
    private readonly long _createdMs = createdMs;
    private long _heardMs = Never;
    private long _confirmedMs = Never;
    private long _downMs = Never;
    private long _brokenMs = Never;
    private long _flappedMs = Never;
    private long _suspendedMs = Never;
    private long _lossyMs = Never;
    private long _upSinceMs;

    // Above the numbers of any earlier link to the same node.
    private long _sequence = createdMs << 10;
    private long _nowMs;

    // On the monotonic clock: a pause of this replica is not part of the other's round trip.
    private long _arrivedMs;

    public IncarnationId Node => node;

    /// <summary>True if the node is in this replica's group.</summary>
    public bool IsPeer { get; init; }

    /// <summary>When the node last said that it serves.</summary>
    public long ServedMs { get; set; }

    /// <summary>When <see cref="Connectivity.IsDispensable"/> last held.</summary>
    public long DispensableAtMs { get; set; } = Never;

    /// <summary>The node's last report; null before the first.</summary>
    public ReachReport? Report { get; private set; }

    public bool IsUp { get; private set; }

    /// <summary>A new link counts as steady while its first round trip may still end in time.</summary>
    public LinkState State =>
        _nowMs - Math.Max(_downMs, _lossyMs) >= MemoryMs ? LinkState.Steady
        : IsUp ? LinkState.Unsteady : LinkState.Down;

    /// <summary>True while it is up. One that flaps must first stay up for the leader timeout.</summary>
    public bool IsUsable => IsUp && UsableMs >= 0;

    /// <summary>True once it has been usable for the leader timeout; a third for an established node.</summary>
    public bool IsSettled => IsUp && UsableMs >= (IsEstablished ? timeoutMs / 3 : timeoutMs);

    /// <summary>True unless it has recently flapped or lost several reports.</summary>
    public bool IsReliable => !IsFlapping && _nowMs - _lossyMs >= MemoryMs;

    /// <summary>True if it has had no trouble, or has recovered from a single outage.</summary>
    public bool IsSound => State == LinkState.Steady || (IsSettled && IsReliable);

    /// <summary>True if it is only just up again, or is unsteady like the node's other links.</summary>
    public bool IsFailing => State == LinkState.Unsteady
        && (!IsSettled || Report!.Reach is not { Majority: > LinkState.Down, Coverage.Reliable: > 1 });

    // It has recently broken again, soon after an outage.
    private bool IsFlapping => _nowMs - _flappedMs < MemoryMs;

    // A first link to a node that has long been running: this replica is the newcomer, and may bridge a cut.
    private bool IsEstablished => _brokenMs == Never && Report?.SentMs >= MemoryMs;

    private long UsableMs => _nowMs - _upSinceMs - (IsFlapping ? timeoutMs : 0);

    /// <summary>The <see cref="ReachReport.EchoMs"/> of a report that leaves now.</summary>
    public long Echo(long nowMs, long elapsedMs) =>
        Report is { } last && nowMs - _heardMs < timeoutMs ? last.SentMs + elapsedMs - _arrivedMs : 0;

    public long NextSequence() => ++_sequence;

    /// <summary>Takes in a report. True if its sender should get an echo at once, because it had none.</summary>
    public bool Receive(ReachReport report, long nowMs, long elapsedMs)
    {
        if (report.Sequence <= Report?.Sequence)
        {
            CloseGap(report.Sequence);
            return false;
        }
        if (IsUp && report.Sequence > Report?.Sequence + 1)
            OpenGap(report.Sequence - 1, nowMs);
        var isDue = nowMs - _heardMs >= timeoutMs;
        (Report, _heardMs, _arrivedMs) = (report, nowMs, elapsedMs);
        _confirmedMs = report.EchoMs == 0 ? Never : Math.Clamp(report.EchoMs, _confirmedMs, nowMs);
        return isDue;
    }

    /// <summary>A long command keeps the node from reporting, so the link stays as it is.</summary>
    public void OnStillBusy(long nowMs)
    {
        if (IsUp)
            _heardMs = _confirmedMs = ServedMs = nowMs;
    }

    /// <summary>Counts the link as down for the leader timeout.</summary>
    public void Suspend() => _suspendedMs = _nowMs;

    public void Update(long nowMs, bool isAlive)
    {
        var isUp = isAlive && nowMs - _confirmedMs < timeoutMs && nowMs - _suspendedMs >= timeoutMs;
        if (IsUp && !isUp)
            (_flappedMs, _brokenMs) = (nowMs - _brokenMs < MemoryMs ? nowMs : _flappedMs, nowMs);
        else if (isUp && !IsUp)
            _upSinceMs = nowMs;
        if (!isUp && nowMs - _createdMs >= timeoutMs)
            _downMs = nowMs;
        (IsUp, _nowMs) = (isUp, nowMs);
    }

    private void OpenGap(long sequence, long nowMs)
    {
        if (_gaps.Count == MaxGaps)
            _gaps.RemoveAt(0);
        _gaps.Add((sequence, nowMs));
        JudgeGaps();
    }

    // The report was overtaken, and not lost.
    private void CloseGap(long sequence)
    {
        _gaps.RemoveAll(gap => gap.Sequence == sequence);
        JudgeGaps();
    }

    // Two gaps in close succession make a link lossy.
    private void JudgeGaps()
    {
        _lossyMs = Never;
        for (var i = 1; i < _gaps.Count; i++)
        {
            if (_gaps[i].AtMs - _gaps[i - 1].AtMs < 2 * timeoutMs)
                _lossyMs = _gaps[i].AtMs;
        }
    }
}
