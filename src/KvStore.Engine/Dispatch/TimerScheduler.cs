using System.Collections.Concurrent;
using Akka.Dispatch;

namespace KvStore.Engine.Dispatch;

/// <summary>
/// An Akka.NET scheduler on .NET timers. The stock one wakes up every 10 ms whether anything is due or not, and rounds
/// delays up to that tick.
/// </summary>
public sealed class TimerScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
{
    private static readonly TimeSpan Never = Timeout.InfiniteTimeSpan;

    // The limit of a .NET timer. Akka.NET uses longer delays to mean "never".
    private static readonly TimeSpan LongestDelay = TimeSpan.FromDays(49);

    // A .NET timer whose period rounds down to 0 ms fires only once.
    private static readonly TimeSpan ShortestPeriod = TimeSpan.FromMilliseconds(1);

    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private readonly ConcurrentDictionary<Entry, bool> _entries = new();
    private volatile bool _isDisposed;

    /// <inheritdoc/>
    public override TimeSpan MonotonicClock => TimeProvider.System.GetElapsedTime(_startedAt);

    /// <inheritdoc/>
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <inheritdoc/>
    protected override DateTimeOffset TimeNow => TimeProvider.System.GetUtcNow();

    /// <summary>Drops all scheduled work. Called when the actor system has terminated.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        foreach (var entry in _entries.Keys)
            entry.Cancel();
    }

    /// <inheritdoc/>
    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable cancelable) =>
        Schedule(delay, Never, () => receiver.Tell(message, sender), cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable) =>
        Schedule(initialDelay, interval, () => receiver.Tell(message, sender), cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(delay, Never, action, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Schedule(delay, Never, action.Run, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action.Run, cancelable);

    private void Schedule(TimeSpan delay, TimeSpan period, Action action, ICancelable? cancelable)
    {
        if (_isDisposed)
            throw new SchedulerException("the actor system has terminated");
        if (delay >= LongestDelay)
            return;
        if (period >= LongestDelay)
            period = Never;
        else if (period != Never && period < ShortestPeriod)
            period = ShortestPeriod;
        new Entry(this, period, action, cancelable?.Token ?? CancellationToken.None).Start(delay);
    }

    private sealed class Entry
    {
        private readonly TimerScheduler _owner;
        private readonly TimeSpan _period;
        private readonly Action _action;
        private readonly CancellationToken _cancellation;
        private readonly ITimer _timer;
        private CancellationTokenRegistration _registration;

        public Entry(TimerScheduler owner, TimeSpan period, Action action, CancellationToken cancellation)
        {
            (_owner, _period, _action, _cancellation) = (owner, period, action, cancellation);
            _timer = TimeProvider.System.CreateTimer(static entry => ((Entry)entry!).Fire(), this, Never, Never);
        }

        public void Start(TimeSpan delay)
        {
            _owner._entries[this] = true;
            _registration = _cancellation.UnsafeRegister(static entry => ((Entry)entry!).Cancel(), this);
            _timer.Change(delay, _period);
        }

        public void Cancel()
        {
            _timer.Dispose();
            _registration.Unregister();
            _owner._entries.TryRemove(this, out _);
        }

        private void Fire()
        {
            if (_period == Never || _owner._isDisposed)
                Cancel();
            try
            {
                if (!_cancellation.IsCancellationRequested)
                    _action();
            }
            catch (Exception error)
            {
                _owner.Log.Error(error, "a scheduled action failed");
            }
        }
    }
}
