namespace KvStore.Core.Replication.Health;

// This part takes in the evidence about a node: its messages, and a comparison with its peers at each tick.
public sealed partial class PeerHealth
{
    internal void OnStatus(ReplicaStatus status, bool serves)
    {
        _isDeaf = status.Unheard.Contains(_context.Identity.Incarnation);
        _statusMs = _context.ElapsedMs;
        IsEligible = serves && status.Leader.IsEligible;
    }

    /// <summary>The node's store has sent a message, so it runs and is not inside a long command.</summary>
    internal void OnSignOfLife()
    {
        (_busySignals, _hasStopped) = (0, false);
        NoteHeard();
    }

    /// <summary>Another thread of the node signals that its store is busy. This does not undo a stop.</summary>
    internal void OnBusySignal()
    {
        // Only signals without a silence between them add up to a long turn.
        if (IsSilent)
            _busySignals = 0;
        _busySignals++;
        NoteHeard();
        Exchange?.Excuse();
        if (_busySignals >= HealthTracker.SignalsOfLongTurn)
            OnLongTurn();
    }

    internal void ExcuseSilence(long ms)
    {
        _signOfLife.Excuse(ms);
        _contact.Excuse(ms);
    }

    internal void OnLongTurn()
    {
        _longTurn.Note();
        _work.Note();
    }

    internal void OnStopped(bool hasSelfLeft = false) => (_hasStopped, _isOnlyParted) = (true, hasSelfLeft);

    internal void OnReport(DiskReport report)
    {
        _disk = report;
        _diskReport.Note();
    }

    internal void OnReport(ReachReport report)
    {
        // A node that the cluster has removed returns with its status or heartbeat, which names its group.
        if (Member is not null)
            OnSignOfLife();
        if (report.Verdict.SenderIsBusy)
            _work.Note();
        if (Trips is { IsConfirmed: true, Last: { } last, GapMs: var gapMs })
            JudgeArrival(report.Sequence, last.Sequence, gapMs);
        Exchange?.Receive(report);
    }

    /// <summary>Starts the round trips, unless they are running.</summary>
    /// <param name="serves">False while the node catches up. It is then answered, but not judged.</param>
    internal void StartProbing(bool serves)
    {
        Exchange ??= new(_context, Node);
        _serves = serves;
        if (!serves)
            Forgive();
    }

    /// <summary>Ends the round trips. Without them, only its disk can make a node lag.</summary>
    internal void StopProbing()
    {
        Exchange = null;
        Forgive();
    }

    internal void Forgive() => _lag.Reset();

    /// <summary>Compares the node with a majority, at each tick.</summary>
    /// <param name="passedMs">The running time since the last tick.</param>
    /// <param name="own">This replica's state. One that lags itself calls no other slow, and forgives sooner.</param>
    /// <param name="usualMs">The delay within which a majority answers.</param>
    /// <param name="ownLogMoves">Whether this replica's last sync was quick.</param>
    internal void Judge(long passedMs, HealthState own, long usualMs, bool ownLogMoves)
    {
        if (Trips?.Last?.Verdict is { } verdict)
            LastVerdict = verdict;
        IsStuck = Disk is { IsStuck: true } && ownLogMoves;
        if (IsToBlameForOutage(own))
            Charge(_outage, Times.TimeoutMs);
        else if (IsSlow(own, usualMs))
            Charge(_slowness, passedMs);
        else
            _lag.Drain(passedMs, own == HealthState.Healthy ? Times.ProbationMs : Times.TimeoutMs);
    }

    private void NoteHeard()
    {
        _signOfLife.Note();
        if (!_isDeaf)
            _contact.Note();
    }

    private void JudgeArrival(long sequence, long lastSequence, long gapMs)
    {
        if (sequence > lastSequence + 1)
            Charge(_lostReport, Times.GraceMs);
        else if (sequence < lastSequence)
            _lag.Drain(Times.GraceMs, Times.TimeoutMs); // It was overtaken, and not lost.
        else if (gapMs > Times.PauseMs && !IsBusy)
            Charge(_slowness, gapMs);
    }

    private bool IsToBlameForOutage(HealthState own)
    {
        // Only a node whose round trips are timed is put on probation.
        if (Trips is null)
            return false;
        // If no majority answers this replica, an overdue round trip is probably its own fault.
        if (own == HealthState.Absent)
            return !IsPresent;
        return !Answers;
    }

    private bool IsSlow(HealthState own, long usualMs)
    {
        // To a replica that lags or pauses itself, every peer looks slow.
        if (own != HealthState.Healthy || _context.IsUneven)
            return false;
        var limitMs = (HealthTimes.SlowFactor * usualMs) + Times.JitterMs;
        // Work explains late answers, but not the backlog that the node reports of its own link.
        if (IsBusy)
            return BacklogMs > limitMs;
        return DelayMs > limitMs;
    }

    private void Charge(LastEvent symptom, long weightMs)
    {
        symptom.Note();
        _lag.Fill(weightMs);
    }
}
