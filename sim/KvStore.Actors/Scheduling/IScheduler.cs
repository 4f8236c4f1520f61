namespace KvStore.Actors;

/// <summary>
/// The system's time line, driven by its <see cref="TimeProvider"/>. Actors schedule by their timers.
/// </summary>
public interface IScheduler
{
    /// <summary>The current time.</summary>
    DateTimeOffset Now { get; }

    /// <summary>The time since some fixed point; never goes back.</summary>
    TimeSpan MonotonicClock { get; }
}
