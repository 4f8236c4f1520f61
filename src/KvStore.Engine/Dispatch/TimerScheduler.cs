using System.Collections.Concurrent;
using Akka.Dispatch;

namespace KvStore.Engine.Dispatch;

/// <summary>
/// An Akka.NET scheduler that sleeps until something is due. The stock one wakes up every 10 ms, and rounds delays
/// up to that tick. As there, actions run on the scheduler's thread and must not block.
/// </summary>
public sealed class TimerScheduler(Config config, ILoggingAdapter log) : SchedulerBase(config, log), IDisposable
{
    // Akka.NET uses longer delays to mean "never".
    private static readonly TimeSpan LongestDelay = TimeSpan.FromDays(49);

    private readonly long _startedAt = TimeProvider.System.GetTimestamp();
    private readonly ConcurrentDictionary<Entry, bool> _entries = new();
    private volatile bool _isDisposed;

    /// <inheritdoc/>
    public override TimeSpan MonotonicClock => TimeProvider.System.GetElapsedTime(_startedAt);

    /// <inheritdoc/>
    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    /// <summary>Slows nothing down until it is told of the cluster's changes.</summary>
    internal GossipPace Gossip { get; } = new(TimeProvider.System);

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
        Schedule(delay, period: null, () => receiver.Tell(message, sender), cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay,
        TimeSpan interval,
        ICanTell receiver,
        object message,
        IActorRef sender,
        ICancelable cancelable)
    {
        void Tell() => receiver.Tell(message, sender);
        var action = GossipPace.Applies(receiver, message) ? Gossip.Pace(interval, Tell) : Tell;
        Schedule(initialDelay, interval, action, cancelable);
    }

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable cancelable) =>
        Schedule(delay, period: null, action, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable cancelable) =>
        Schedule(delay, period: null, action.Run, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action, cancelable);

    /// <inheritdoc/>
    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable cancelable) =>
        Schedule(initialDelay, interval, action.Run, cancelable);

    private void Schedule(TimeSpan delay, TimeSpan? period, Action action, ICancelable? cancelable)
    {
        if (_isDisposed)
            throw new SchedulerException("the actor system has terminated");
        if (delay >= LongestDelay)
            return;
        var cancellation = cancelable?.Token ?? CancellationToken.None;
        new Entry(this, period < LongestDelay ? period : null, action, cancellation).Start(delay);
    }

    private sealed class Entry(TimerScheduler owner, TimeSpan? period, Action action, CancellationToken cancellation)
    {
        // The timer may fire, and any thread may cancel, before Start has returned.
        private readonly Lock _gate = new();
        private IDisposable? _timer;
        private CancellationTokenRegistration _registration;

        public void Start(TimeSpan delay)
        {
            lock (_gate)
            {
                _timer = TimerThread.Shared.Start(delay, period, Fire);
                owner._entries[this] = true;
                _registration = cancellation.UnsafeRegister(static entry => ((Entry)entry!).Cancel(), this);
            }
        }

        public void Cancel()
        {
            lock (_gate)
            {
                _timer!.Dispose();
                _registration.Unregister();
                owner._entries.TryRemove(this, out _);
            }
        }

        private void Fire()
        {
            if (period is null || owner._isDisposed)
                Cancel();
            try
            {
                if (!cancellation.IsCancellationRequested)
                    action();
            }
            catch (Exception error)
            {
                owner.Log.Error(error, "a scheduled action failed");
            }
        }
    }
}
