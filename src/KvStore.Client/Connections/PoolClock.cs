namespace KvStore.Client;

/// <summary>
/// A clock for timeouts that stops while its timers wait for the thread pool. Replies wait in the pool's queue, and
/// .NET's timers overtake that queue, so a busy pool would look like a silent node. Thread-safe.
/// </summary>
/// <param name="time">The real time.</param>
/// <param name="queue">Queues an action behind the pool's other work.</param>
internal sealed class PoolClock(TimeProvider time, Action<Action> queue) : TimeProvider
{
    /// <summary>How often a one-shot timer passes through the queue: more often than connecting does.</summary>
    private const int Steps = 16;

    private readonly TimeProvider _time = time;
    private readonly Action<Action> _queue = queue;
    private readonly long _origin = time.GetTimestamp();

    // Guards the fields below, and those of the timers.
    private readonly Lock _gate = new();
    private readonly Dictionary<QueuedTimer, long> _due = [];
    private long _stoppedTicks;

    public PoolClock()
        : this(System, static action => ThreadPool.UnsafeQueueUserWorkItem(static run => run(), action, false))
    {
    }

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp()
    {
        lock (_gate)
        {
            var elapsed = _time.GetElapsedTime(_origin).Ticks;
            foreach (var due in _due.Values)
                _stoppedTicks = Math.Max(_stoppedTicks, elapsed - due);
            return elapsed - _stoppedTicks;
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime <= TimeSpan.Zero)
            return _time.CreateTimer(callback, state, dueTime, period);
        var steps = period > TimeSpan.Zero ? 1 : Steps;
        var timer = new QueuedTimer(this, () => callback(state), steps, period);
        lock (_gate)
            timer.Wait(dueTime / steps);
        return timer;
    }

    private sealed class QueuedTimer(PoolClock clock, Action callback, int steps, TimeSpan period) : ITimer
    {
        private ITimer? _step;
        private long _stepsDone;

        public void Wait(TimeSpan delay)
        {
            clock._due[this] = clock.GetTimestamp() + delay.Ticks;
            _step?.Dispose();
            _step = clock._time.CreateTimer(
                _ => clock._queue(() => EndStep(delay)), state: null, delay, Timeout.InfiniteTimeSpan);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose()
        {
            lock (clock._gate)
            {
                // Records how long this timer has stopped the clock.
                _ = clock.GetTimestamp();
                clock._due.Remove(this);
                _step?.Dispose();
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void EndStep(TimeSpan delay)
        {
            lock (clock._gate)
            {
                if (!clock._due.ContainsKey(this))
                    return;
                if (++_stepsDone < steps)
                {
                    Wait(delay);
                    return;
                }
                if (period > TimeSpan.Zero)
                    Wait(period);
                else
                    Dispose();
            }
            callback();
        }
    }
}
