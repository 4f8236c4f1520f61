namespace KvStore.Client.Tests;

/// <summary>A clock that goes on when it is told to. Timers fire on the thread that tells it.</summary>
internal sealed class VirtualTime : TimeProvider
{
    private readonly List<Timer> _timers = [];
    private TimeSpan _now = TimeSpan.FromDays(1);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _now.Ticks;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + _now;

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new Timer(this, () => callback(state));
        timer.Change(dueTime, period);
        lock (_timers)
            _timers.Add(timer);
        return timer;
    }

    /// <summary>Whether a timer that fires once is due after exactly this time.</summary>
    public bool HasDelay(TimeSpan time)
    {
        lock (_timers)
            return _timers.Exists(timer => timer.Period <= TimeSpan.Zero && timer.Due == _now + time);
    }

    /// <summary>Moves the clock without firing timers, as a pause of the process does.</summary>
    public void Pause(TimeSpan time) => _now += time;

    public void Advance(TimeSpan time)
    {
        var end = _now + time;
        while (Next(end) is { } timer)
        {
            _now = timer.Due > _now ? timer.Due : _now;
            timer.Fire();
        }
        _now = end;
    }

    private Timer? Next(TimeSpan end)
    {
        lock (_timers)
            return _timers.Where(t => t.Due <= end).MinBy(static t => t.Due);
    }

    private sealed class Timer(VirtualTime time, Action callback) : ITimer
    {
        public TimeSpan Period { get; private set; }

        public TimeSpan Due { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            Period = period;
            Due = dueTime == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : time._now + dueTime;
            return true;
        }

        public void Fire()
        {
            Due = Period > TimeSpan.Zero ? Due + Period : TimeSpan.MaxValue;
            callback();
        }

        public void Dispose()
        {
            lock (time._timers)
                time._timers.Remove(this);
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
