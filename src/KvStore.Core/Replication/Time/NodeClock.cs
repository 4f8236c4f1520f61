namespace KvStore.Core.Replication.Time;

// Expiry frees memory and cannot be undone locally, so a replica does not trust its wall clock blindly. A jump of the
// wall clock by more than 500 ms is called a step. Statuses and heartbeats carry both a node's time and its wall clock,
// so the nodes of all groups vote on a step. For example, if only n1's wall clock jumps an hour ahead, n1 ignores the
// step, and no key expires early. If all clocks jump, the replicas follow after kv.clock.step-delay.
//
// The summary below lists the rules. These are their details:
//
// * A step towards the peers' time counts only peers that serve, and a step forward needs at least two of them. For a
//   loading replica, half of any peers suffice, unless the step leads beyond its time before it was set back.
// * A peer that has fallen silent since a step still votes against it, for ten times the delay.
// * A time that is ahead by more than kv.clock.max-drift is set back at once while the replica loads, and otherwise
//   after 3 s. A step that was followed after its delay stays while most wall clocks show it.
//
// While at least half of the wall clocks show a step that is not followed yet, values expire by the earlier of the two
// times, and a new time to live counts from the later. With that rule alone, a short time to live would last until a
// step forward is followed. So one that would end sooner counts from the earlier time, by the clock of the peer that is
// furthest ahead. The delay counts from the last tick at which no node showed a step. Each replica logs the step
// (ClockStepItem), so that a restart does not shorten the delay.
//
// A replica can still expire values early: if it starts alone with a wrong clock, if it is ahead within the allowed
// drift, or if its donor was. So each partition knows the latest deadline among its expired values. If that is more
// than 2 s after the median time of the nodes, a walk marks those tombstones as missing, unless their expiry is final
// (KeyExpiry.MarkEarly). Sync sessions then fetch the values. Until they have, the replica does not lead, send slots or
// make backups. It still answers sync sessions. That is harmless, because an expired tombstone never replaces a value,
// and a receiver that lacks the value applies the same rule.

/// <summary>
/// The time by which a replica stamps versions and expires values. Expiry cannot be undone, so this is not simply the
/// wall clock. It runs with the monotonic clock, and follows the wall clock only as far as that can be trusted:
/// <list type="number">
/// <item>A small difference is followed at once.</item>
/// <item>A step is followed at once if it brings the time closer to that of most peers.</item>
/// <item>Any other step is followed once most nodes' wall clocks have shown it for the step delay.</item>
/// <item>A time that is ahead of most peers' by more than the allowed drift is set back to theirs.</item>
/// </list>
/// </summary>
/// <remarks>
/// Invariants: peers never move the time forward, so a wrong peer can delay expiry but cannot destroy a value.
/// </remarks>
internal sealed class NodeClock
{
    /// <summary>A smaller step is within the error of reading two clocks on a busy machine.</summary>
    private const long SmallStepMs = 500;

    /// <summary>
    /// A serving replica is set back only after this many ticks in a row. After a pause, the old messages that waited
    /// for it make every peer look slow, until newer ones arrive or the peers count as silent.
    /// </summary>
    private const int TicksAhead = 30;

    /// <summary>A peer that has fallen silent contradicts a step for this many step delays. It may be gone.</summary>
    private const int DelaysOfSilence = 10;

    private readonly ReplicaSettings _settings;
    private readonly PeerClocks _peers;
    private long _monotonicMs;
    private long _originMs;
    private long _setBackMs;
    private long _judgedStepMs;
    private long _steppedAtMs;
    private long _sharedAtMs;

    // The last monotonic time at which no node showed a step; null if this one may have missed its beginning.
    private long? _calmAtMs;
    private int _ticksAhead;
    private bool _isServing;
    private bool _hasAwaitedStep;
    private StepSupport _support;

    public NodeClock(ReplicaSettings settings) => (_settings, _peers) = (settings, new(4 * settings.StatusIntervalMs));

    /// <summary>How many of the nodes' wall clocks, this one included, show a step.</summary>
    private enum StepSupport
    {
        Minority,
        Half,
        Majority,
    }

    /// <summary>The machine's wall clock in the current turn, in Unix milliseconds.</summary>
    public long WallMs { get; private set; }

    /// <summary>The time without a step that is not followed yet.</summary>
    public long SteadyMs => _monotonicMs + _originMs;

    /// <summary>How far the wall clock is ahead of <see cref="SteadyMs"/>; 0 while it is followed.</summary>
    public long StepMs => WallMs - SteadyMs;

    /// <summary>The time by which values expire: while a step may yet be followed, the earlier of the two.</summary>
    public long NowMs { get; private set; }

    /// <summary>
    /// While a step may yet be followed, the later of the two times. A time to live that counts from it does not end
    /// early, whichever is right.
    /// </summary>
    public long LatestMs { get; private set; }

    /// <summary><see cref="NowMs"/> when the monotonic clock was 0.</summary>
    public long OriginMs => NowMs - _monotonicMs;

    /// <summary>The nodes' median time, or this one's if that is later; null if no peer is heard.</summary>
    public long? AgreedMs => PeersAhead() is { Count: > 0 } ahead
        ? SteadyMs + Math.Max(ahead[(ahead.Count - 1) / 2], 0)
        : null;

    /// <summary>How the peers contradict this node's clock, as of the last tick; null if they do not.</summary>
    public string? Fault { get; private set; }

    /// <summary>A step forward that may yet be followed; null if there is none, or its beginning is unknown.</summary>
    public ClockStepItem? HeldStep => LatestMs > SteadyMs && _calmAtMs is { } calmAtMs
        ? new(_judgedStepMs, calmAtMs + _originMs + _settings.StepDelayMs)
        : null;

    /// <summary>
    /// The time from which a new time to live counts. One that ends before any node follows a step forward counts from
    /// the time without that step, or it would last until then.
    /// </summary>
    public long StartOf(long timeToLiveMs)
    {
        // A node that starts now is not set back by less than the drift, and would expire the value early.
        if (StepMs <= _settings.MaxDriftMs)
            return LatestMs;
        if (HeldStep is not { } step || timeToLiveMs <= 0)
            return LatestMs;
        // A peer that woke earlier is ahead, and has reported its step up to an interval late.
        var startMs = Math.Min(SteadyMs + PeersAhead().Append(0).Max(), LatestMs);
        return timeToLiveMs <= step.UntilMs - _settings.StatusIntervalMs - startMs ? startMs : LatestMs;
    }

    /// <summary>Goes on holding a step that an earlier process held, if the wall clock still shows it.</summary>
    public void Restore(ClockStepItem step)
    {
        var leftMs = step.UntilMs - (WallMs - step.StepMs);
        if (leftMs <= 0 || leftMs > _settings.StepDelayMs)
            return;
        (_originMs, _setBackMs) = (WallMs - step.StepMs - _monotonicMs, 0);
        BeginStep();
        _calmAtMs = _sharedAtMs = _monotonicMs + leftMs - _settings.StepDelayMs;
        JudgeStep();
    }

    /// <summary>Begins a turn, and returns the milliseconds that have passed since the last one.</summary>
    public long Advance(long wallMs, long monotonicMs)
    {
        var isFirst = WallMs == 0;
        var (passedMs, lastStepMs) = (isFirst ? wallMs : Math.Max(monotonicMs - _monotonicMs, 0), StepMs);
        (WallMs, _monotonicMs) = (wallMs, monotonicMs);
        // The monotonic clock of a suspended machine may stand still, so a step forward also counts as a short pause.
        passedMs += isFirst ? 0 : Math.Clamp(StepMs - lastStepMs - SmallStepMs, 0, _settings.LeaderTimeoutMs);
        if (isFirst || Math.Abs(StepMs) <= SmallStepMs || _settings.StepDelayMs == 0)
        {
            FollowWallClock();
        }
        else if (Math.Abs(StepMs - _judgedStepMs) > SmallStepMs)
        {
            BeginStep();
            JudgeStep();
        }
        else
        {
            HoldTime();
        }
        return passedMs;
    }

    /// <summary>As <see cref="Advance(long, long)"/>, with both clocks moved by the same amount.</summary>
    public long Advance(long nowMs) => Advance(WallMs + nowMs - NowMs, _monotonicMs + nowMs - NowMs);

    /// <summary>Takes in the clocks of another node.</summary>
    /// <param name="node">Its name.</param>
    /// <param name="reading">What it reports.</param>
    /// <param name="isServing">False while loading: the time is then set back at once, before values expire.</param>
    public void Hear(string node, ClockReading reading, bool isServing)
    {
        _isServing = isServing;
        _peers.Note(node, reading, _monotonicMs);
        JudgeStep();
        if (!isServing && LeadOverPeers() is > 0 and var leadMs)
            SetBack(leadMs);
    }

    /// <summary>The milliseconds until a deadline that has not passed, if a step that most nodes show lasts.</summary>
    public long RemainingMs(long deadlineMs) =>
        deadlineMs > LatestMs ? deadlineMs - LatestMs
        : _support != StepSupport.Majority ? deadlineMs - NowMs
        : Math.Clamp(_sharedAtMs + _settings.StepDelayMs - _monotonicMs, 0, Math.Max(deadlineMs - NowMs, 0));

    /// <summary>
    /// The time that peers are told. A loading replica leaves out that it was set back, which one slow peer can do to
    /// it, so that it does not lend that peer its vote.
    /// </summary>
    public long ReportedMs(bool isServing) => SteadyMs + (isServing ? 0 : _setBackMs);

    public void Tick()
    {
        var oldestMs = _monotonicMs - (DelaysOfSilence * _settings.StepDelayMs);
        _peers.ForgetSilent(StepMs == 0 ? _monotonicMs : Math.Max(_steppedAtMs, oldestMs));
        JudgeStep();
        var leadMs = LeadOverPeers();
        _ticksAhead = leadMs > 0 && !IsFirstToFollow() ? _ticksAhead + 1 : 0;
        if (_ticksAhead >= TicksAhead)
            SetBack(leadMs);
        Fault = FindFault();
        if (StepMs == 0 && _peers.HeardAt(_monotonicMs).All(static peer => peer.WallOriginMs <= peer.OriginMs))
            _calmAtMs = _monotonicMs;
    }

    private void FollowWallClock() =>
        (_originMs, _setBackMs, _judgedStepMs, NowMs, LatestMs) = (WallMs - _monotonicMs, 0, 0, WallMs, WallMs);

    private void HoldTime() => (NowMs, LatestMs) = _support == StepSupport.Minority
        ? (SteadyMs, SteadyMs)
        : (Math.Min(SteadyMs, WallMs), Math.Max(SteadyMs, WallMs));

    private void BeginStep() =>
        (_judgedStepMs, _steppedAtMs, _sharedAtMs, _hasAwaitedStep) = (StepMs, _monotonicMs, _monotonicMs, false);

    // The nodes' delays may end at different times. Set back, each would begin its delay again, for ever.
    private bool IsFirstToFollow() => _hasAwaitedStep && _peers.HeardAt(_monotonicMs)
        .Sum(peer => _originMs - peer.WallOriginMs <= _settings.MaxDriftMs ? 1 : -1) >= 0;

    private void SetBack(long byMs)
    {
        if (_settings.StepDelayMs == 0)
            return;
        (_originMs, _setBackMs, _ticksAhead) = (_originMs - byMs, _setBackMs + byMs, 0);
        _calmAtMs = null;
        BeginStep();
        JudgeStep();
    }

    private void JudgeStep()
    {
        if (StepMs == 0)
        {
            FollowWallClock();
            return;
        }
        // A peer that has fallen silent since the step still counts, or a partition would make the step look right.
        var wallsAhead = _peers.HeardAt(_steppedAtMs).Select(peer => peer.WallOriginMs - _originMs).ToList();
        _support = (2 * (1 + wallsAhead.Count(IsNearWallClock))).CompareTo(1 + wallsAhead.Count) switch
        {
            < 0 => StepSupport.Minority,
            0 => StepSupport.Half,
            > 0 => StepSupport.Majority,
        };
        if (_support != StepSupport.Majority)
            _sharedAtMs = _monotonicMs;
        _hasAwaitedStep = _monotonicMs - _sharedAtMs >= _settings.StepDelayMs;
        if (_hasAwaitedStep || IsCorrection())
            FollowWallClock();
        else
            HoldTime();
    }

    // A node that has started during a jump of all clocks has the wrong time, so a step needs most peers, and only
    // those that serve count. One slow peer can set a loading replica back, so half of any peers can undo that.
    private bool IsCorrection()
    {
        var isLenient = !_isServing && StepMs <= _setBackMs + SmallStepMs;
        var heard = _peers.HeardAt(_monotonicMs).ToList();
        var near = heard.Count(peer => (peer.IsServing || isLenient) && IsNearWallClock(peer.OriginMs - _originMs));
        // The only peer that is heard may be such a node, so it cannot confirm a step forward.
        var least = isLenient || StepMs < 0 ? 1 : 2;
        return near >= least && (isLenient ? 2 * near >= heard.Count : 2 * near > heard.Count);
    }

    private bool IsNearWallClock(long aheadMs) =>
        Math.Abs(aheadMs - StepMs) < Math.Min(Math.Abs(aheadMs), _settings.MaxDriftMs);

    // By how much most peers are behind; 0 if that is within the allowed drift.
    private long LeadOverPeers() =>
        PeersAhead() is { Count: > 0 } ahead && -ahead[ahead.Count / 2] is var leadMs && leadMs > _settings.MaxDriftMs
            ? leadMs
            : 0;

    private List<long> PeersAhead()
    {
        var ahead = new List<long>();
        foreach (var peer in _peers.HeardAt(_monotonicMs))
            ahead.Add(peer.OriginMs - _originMs);
        ahead.Sort();
        return ahead;
    }

    private string? FindFault()
    {
        var (driftMs, ahead) = (_settings.MaxDriftMs, PeersAhead());
        var isStepContradicted = Math.Abs(StepMs) > driftMs && _support != StepSupport.Majority;
        var offMs = LeadOverPeers() is > 0 and var leadMs ? leadMs + StepMs
            : isStepContradicted ? StepMs
            : ahead.Count > 1 && ahead[(ahead.Count / 2) - 1] is var lagMs && lagMs > driftMs ? -lagMs
            : 0;
        return offMs == 0
            ? null
            : $"its clock is {Math.Abs(offMs) / 1000} s {(offMs > 0 ? "ahead of" : "behind")} its peers' time";
    }
}
