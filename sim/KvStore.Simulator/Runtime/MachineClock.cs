namespace KvStore.Simulator.Runtime;

/// <summary>
/// The wall clock of a machine: simulated time, ahead or behind by as much as faults say. It outlives the machine's
/// processes, and records the time that they derive from it.
/// </summary>
internal sealed class MachineClock(EventQueue queue)
{
    /// <summary>
    /// What the runtime's clock shows at the beginning, so that a failing run reads like the last one.
    /// </summary>
    public static readonly DateTimeOffset Beginning = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    private static readonly long BeginningMs = Beginning.ToUnixTimeMilliseconds();

    private readonly List<(TimeSpan At, long NowMs)> _steps = [];
    private long? _originMs;
    private long _latestMs;
    private long _latestWallMs;

    /// <summary>How far the wall clock is ahead; set by a step of the clock, in either direction.</summary>
    public TimeSpan Ahead
    {
        get;
        set
        {
            _latestWallMs = LatestWallMs;
            field = TimeSpan.FromMilliseconds((long)value.TotalMilliseconds);
        }
    }

    /// <summary>How far it is ahead beyond that for a few seconds, which a node should ignore.</summary>
    public TimeSpan Jump
    {
        get;
        set => (_latestWallMs, field) = (LatestWallMs, value);
    }

    /// <summary>The wall clock.</summary>
    public DateTimeOffset UtcNow => Beginning + queue.Now + Ahead + Jump;

    /// <summary>The latest that the wall clock has ever shown, in Unix milliseconds.</summary>
    public long LatestWallMs => Math.Max(_latestWallMs, UtcNow.ToUnixTimeMilliseconds());

    /// <summary>The time of the machine's node, in Unix milliseconds. It may ignore a step of the wall clock.</summary>
    public long NowMs =>
        (_originMs ?? BeginningMs + (long)Ahead.TotalMilliseconds) + (queue.Now.Ticks / TimeSpan.TicksPerMillisecond);

    /// <summary>The furthest that <see cref="NowMs"/> has been ahead of the true time.</summary>
    public long MostAheadMs { get; private set; }

    /// <summary>The furthest that it has been behind.</summary>
    public long MostBehindMs { get; private set; }

    /// <summary>The latest that <see cref="NowMs"/> has ever been.</summary>
    public long LatestMs => Math.Max(_latestMs, NowMs);

    /// <summary>When <see cref="NowMs"/> first went back; <see cref="TimeSpan.MaxValue"/> if it never has.</summary>
    public TimeSpan SetBackAt { get; private set; } = TimeSpan.MaxValue;

    /// <summary>Takes in the node's time, given as its value at the beginning of the run.</summary>
    public void Follow(long originMs)
    {
        if (originMs == _originMs)
            return;
        if (originMs < _originMs && SetBackAt == TimeSpan.MaxValue)
            SetBackAt = queue.Now;
        _latestMs = _originMs is null ? 0 : LatestMs;
        _originMs = originMs;
        MostAheadMs = Math.Max(MostAheadMs, originMs - BeginningMs);
        MostBehindMs = Math.Max(MostBehindMs, BeginningMs - originMs);
        _steps.Add((queue.Now, NowMs));
    }

    /// <summary>The earliest that <see cref="NowMs"/> has been since a moment.</summary>
    /// <param name="since">The moment, in simulated time.</param>
    /// <param name="shownMs">What it showed then.</param>
    public long EarliestMs(TimeSpan since, long shownMs)
    {
        for (var i = _steps.Count - 1; i >= 0 && _steps[i].At >= since; i--)
            shownMs = Math.Min(shownMs, _steps[i].NowMs);
        return shownMs;
    }

    /// <summary>The clock as a process of the machine sees it, with timers that end with that process.</summary>
    public TimeProvider For(Lifetime process) => new ProcessTime(this, queue, process);

    private sealed class ProcessTime(MachineClock clock, EventQueue queue, Lifetime process) : TimeProvider
    {
        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override DateTimeOffset GetUtcNow() => clock.UtcNow;

        // Monotonic: steps of the wall clock do not show.
        public override long GetTimestamp() => queue.Now.Ticks;

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            var timer = new Timer(queue, process, () => callback(state));
            timer.Change(dueTime, period);
            return timer;
        }
    }

    private sealed class Timer(EventQueue queue, Lifetime process, Action callback) : ITimer
    {
        // A change makes what is queued void: the queue has no way to take an event back.
        private long _setting;
        private TimeSpan _period;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            _period = period;
            var setting = ++_setting;
            if (dueTime != Timeout.InfiniteTimeSpan)
                queue.After(dueTime, () => Fire(setting), process);
            return true;
        }

        public void Dispose() => _setting++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(long setting)
        {
            if (setting != _setting)
                return;
            if (_period > TimeSpan.Zero)
                queue.After(_period, () => Fire(setting), process);
            callback();
        }
    }
}
