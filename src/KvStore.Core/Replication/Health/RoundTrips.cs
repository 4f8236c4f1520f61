namespace KvStore.Core.Replication.Health;

/// <summary>
/// Times the round trips to one node's store. Each <see cref="ReachReport"/> echoes the last one from the other side,
/// as TCP's timestamps do. Times are running times, so this replica's own pauses are no part of a round trip.
/// </summary>
internal sealed class RoundTrips(ReplicaContext context, IncarnationId node)
{
    /// <summary>Enough that a pause or a burst of two seconds does not move the median.</summary>
    private const int Samples = 9;

    /// <summary>Reports do not overtake a smaller backlog, and so measure it themselves.</summary>
    private const long BacklogBytes = 64 * 1024;

    private readonly long[] _tripsMs = new long[Samples];
    private readonly long _startedMs = context.RunningMs;
    private long? _confirmedMs;
    private (long RunningMs, long ElapsedMs)? _arrived;
    private long _sampleCount;
    private long _sampledInterval = -1;
    private MarkerWait _marker;
    private long _markedBytes;

    // Above the numbers of any earlier exchange with the same node.
    private long _sequence = context.ElapsedMs << 10;

    /// <summary>The node's last report; null before the first.</summary>
    public ReachReport? Last { get; private set; }

    /// <summary>The verdict of the last report that it was sent.</summary>
    public bool ToldLags { get; private set; }

    /// <summary>The time of a round trip without any wait.</summary>
    public long DistanceMs { get; private set; } = context.Times.DistanceMs;

    /// <summary>The median of the recent round trips, less what the distance takes.</summary>
    public long DelayMs { get; private set; }

    /// <summary>How much longer a marker has waited than flow control explains. It fades once that is back.</summary>
    public long BacklogMs { get; private set; }

    /// <summary>True if a round trip has begun and ended within the leader timeout.</summary>
    public bool IsConfirmed => IsRecent(_confirmedMs);

    /// <summary>When the last completed round trip began, in elapsed time. No pause or work is excused.</summary>
    public long? ConfirmedAtMs { get; private set; }

    /// <summary>True if none has, although there was time for one.</summary>
    public bool IsOverdue => !IsConfirmed && !IsRecent(_startedMs);

    /// <summary>The time since the last report or busy signal.</summary>
    public long GapMs => context.RunningMs - _arrived?.RunningMs ?? 0;

    /// <summary>True if a report is missing, and the last round trip has half of its time left at most.</summary>
    public bool IsReportOverdue
    {
        get
        {
            // Without a current round trip, a prompt report has nothing to keep current.
            if (!IsConfirmed)
                return false;
            var isReportMissing = GapMs > context.Settings.StatusIntervalMs;
            return isReportMissing && context.RunningMs - _confirmedMs > context.Times.PauseMs;
        }
    }

    /// <summary>The <see cref="ReachReport.EchoMs"/> of a report that leaves now.</summary>
    public long EchoMs => _arrived switch
    {
        { } at when IsRecent(at.RunningMs) => Last!.SentMs + context.ElapsedMs - at.ElapsedMs,
        _ => 0,
    };

    // An echo of 0 means none.
    private long NowMs => context.RunningMs + context.SinceTickMs + 1;

    /// <summary>Writes the next report to the node.</summary>
    public ReachReport Next(Reach reach, IncarnationId[] voters, HealthVerdict verdict)
    {
        ToldLags = verdict.ReceiverLags;
        return new(context.Identity.Incarnation, node, ++_sequence, NowMs, EchoMs, reach, voters) { Verdict = verdict };
    }

    public void Receive(ReachReport report)
    {
        if (report.Sequence <= Last?.Sequence)
            return;
        (Last, _arrived) = (report, (context.RunningMs, context.ElapsedMs));
        if (report.EchoMs == 0)
        {
            // The node has not received a report from this replica recently.
            _confirmedMs = null;
            return;
        }
        var beganMs = Math.Min(report.EchoMs, NowMs) - 1;
        _confirmedMs = Math.Max(beganMs, _confirmedMs ?? 0);
        var tripMs = Math.Max(NowMs - report.EchoMs, 0);
        ConfirmedAtMs = context.ElapsedMs - tripMs;
        Sample(tripMs);
    }

    /// <summary>Follows much data with a marker, because reports overtake it. Work excuses a backlog.</summary>
    public void FollowData(long sentBytes, bool isBusy)
    {
        if (isBusy || !IsConfirmed)
            (_marker, _markedBytes) = (default, sentBytes);
        else
            SendMarkerIfDue(sentBytes);
        // Flow control keeps a queue in each direction of a saturated link. Only a thin link makes them longer.
        var excessMs = context.Markers.WaitedMs(_marker) - DistanceMs - (2 * context.Times.BacklogMs);
        BacklogMs = Math.Max(excessMs ?? 0, BacklogMs / 2);
    }

    /// <summary>A long command keeps the node from reporting, so its last round trip stays current.</summary>
    public void Excuse()
    {
        if (IsConfirmed && _arrived is { } at)
            (_confirmedMs, _arrived) = (context.RunningMs, at with { RunningMs = context.RunningMs });
    }

    // MayRepeat sends or repeats the marker and returns false. Once the wait is over, it clears it and returns true.
    private void SendMarkerIfDue(long sentBytes)
    {
        var isInFlight = _marker != default && !context.Markers.MayRepeat(node, ref _marker);
        if (isInFlight)
            return;
        if (sentBytes - _markedBytes < BacklogBytes)
            return;
        var wasSent = !context.Markers.MayRepeat(node, ref _marker);
        if (wasSent)
            _markedBytes = sentBytes;
    }

    private bool IsRecent(long? runningMs) => context.RunningMs - runningMs < context.Times.TimeoutMs;

    private void Sample(long tookMs)
    {
        // Reports that arrive together, as after a pause, share one sample.
        var interval = context.ElapsedMs / context.Settings.StatusIntervalMs;
        if (interval != _sampledInterval)
            (_sampleCount, _sampledInterval) = (_sampleCount + 1, interval);
        // A pause of this replica makes a round trip look shorter than the distance.
        if (context.IsUneven)
            tookMs = Math.Max(tookMs, DistanceMs);
        _tripsMs[_sampleCount % Samples] = tookMs;
        EstimateDistanceAndDelay();
    }

    private void EstimateDistanceAndDelay()
    {
        Span<long> sorted = stackalloc long[Samples];
        _tripsMs.CopyTo(sorted);
        sorted.Sort();
        // The distance creeps up again once in each window of samples, because routes change.
        var creepMs = _sampleCount % Samples == 0 ? 1 : 0;
        var limitMs = Math.Min(DistanceMs + creepMs, context.Times.DistanceMs);
        // Slots without a sample are 0 and sort first, so the index skips them.
        var secondShortestMs = sorted[(int)Math.Clamp(Samples + 1 - _sampleCount, 1, Samples - 1)];
        DistanceMs = Math.Min(limitMs, secondShortestMs);
        DelayMs = Math.Max(sorted[Samples / 2] - DistanceMs, 0);
    }
}
