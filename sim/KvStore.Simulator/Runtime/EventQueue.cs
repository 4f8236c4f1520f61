using System.Globalization;

namespace KvStore.Simulator.Runtime;

/// <summary>
/// The one queue of everything that will happen, in the order of simulated time, and of submission within one instant.
/// The thread that runs the next event is the only one there is.
/// </summary>
internal sealed class EventQueue
{
    /// <summary>
    /// Within a second of simulated time. The busiest seeds have 80,000; messages that bring forth others without end
    /// get here in some seconds, and before they have taken a gigabyte.
    /// </summary>
    public const long MaxASecond = 500_000;

    /// <summary>Of a whole run: the busiest have 2,000,000, and what never ends must not take all night.</summary>
    public const long MaxARun = 20_000_000;

    /// <summary>Events to come: the busiest runs have 15,000.</summary>
    public const int MaxWaiting = 500_000;

    private readonly PriorityQueue<Entry, (long Due, long Order)> _queue = new();
    private long _order;

    // All that were taken from the queue, and how many of them before this second.
    private long _taken;
    private long _takenBefore;
    private long _second;
    private EventStormException? _storm;

    /// <summary>Simulated time since the beginning.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>The events that one simulated second may have; more for a larger cluster than seeds draw.</summary>
    public long LimitASecond { get; init; } = MaxASecond;

    /// <summary>How many events have run.</summary>
    public long Executed { get; private set; }

    /// <summary>Runs an action after a delay.</summary>
    /// <param name="delay">Not negative.</param>
    /// <param name="action">What happens.</param>
    /// <param name="owner">With whose end it is dropped; null for the runtime's own.</param>
    public void After(TimeSpan delay, Action action, Lifetime? owner = null) => Add(delay, action, owner);

    /// <summary>Runs an actor's turn after a delay.</summary>
    public void After(TimeSpan delay, IThreadPoolWorkItem turn, Lifetime owner) => Add(delay, turn, owner);

    /// <summary>
    /// Runs the next event; false when there is none, or none before <paramref name="end"/>, where time then stands.
    /// </summary>
    /// <exception cref="EventStormException">There are more than any sound run has.</exception>
    public bool RunNext(TimeSpan end)
    {
        if (_storm is not null)
            throw _storm;
        if (!_queue.TryPeek(out _, out var next) || next.Due > end.Ticks)
        {
            Now = end;
            return false;
        }
        var entry = _queue.Dequeue();
        Now = TimeSpan.FromTicks(next.Due);
        Count();
        if (entry.Owner is { } owner)
        {
            if (!owner.IsAlive)
                return true;
            if (owner.PausedUntil > Now)
            {
                _queue.Enqueue(entry, (owner.PausedUntil.Ticks, next.Order));
                return true;
            }
        }
        Executed++;
        if (entry.Work is Action action)
            action();
        else
            ((IThreadPoolWorkItem)entry.Work).Execute();
        return true;
    }

    private void Count()
    {
        var second = Now.Ticks / TimeSpan.TicksPerSecond;
        if (second != _second)
            (_second, _takenBefore) = (second, _taken);
        _taken++;
        if (_taken - _takenBefore > LimitASecond)
            throw Storm(LimitASecond, "within a second of simulated time");
        if (_taken > MaxARun)
            throw Storm(MaxARun, "in one run");
    }

    // A supervisor may take it for its actor's own failure, so the next event throws it again.
    private EventStormException Storm(long limit, string where) =>
        _storm ??= new EventStormException(string.Create(
            CultureInfo.InvariantCulture,
            $"more than {limit:N0} events {where}, far more than a busy cluster has"));

    private void Add(TimeSpan delay, object work, Lifetime? owner)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(delay, TimeSpan.Zero);
        // One event may ask for others in an endless loop: here that ends.
        if (_queue.Count >= MaxWaiting)
            throw Storm(MaxWaiting, "that wait for their time");
        _queue.Enqueue(new Entry(work, owner), ((Now + delay).Ticks, _order++));
    }

    private readonly record struct Entry(object Work, Lifetime? Owner);
}
