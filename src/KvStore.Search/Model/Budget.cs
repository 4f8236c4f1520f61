namespace KvStore.Search.Model;

/// <summary>
/// Bounds the work of a query. Every loop over documents, terms or rows reports its steps, each about 20 ns of work.
/// Used by one thread at a time.
/// </summary>
/// <param name="maxSteps">The steps that may be taken.</param>
/// <param name="isTimeUp">Asked every few thousand steps.</param>
internal sealed class Budget(long maxSteps = long.MaxValue, Func<bool>? isTimeUp = null)
{
    private const int StepsPerCheck = 4096;

    private long _nextCheck = Math.Min(maxSteps, StepsPerCheck);

    /// <summary>Counts the memory of its computations; null if the work is no query's.</summary>
    public QueryMemory.Share? Memory { get; init; }

    public long Steps { get; private set; }

    /// <summary>Counts work. Work that cannot be interrupted is counted before it is done.</summary>
    /// <exception cref="TimeoutException">The steps or the time are used up.</exception>
    public void Spend(long steps = 1)
    {
        Steps += steps;
        if (Steps > _nextCheck)
            Check();
    }

    private void Check()
    {
        if (Steps > maxSteps || isTimeUp?.Invoke() == true)
            throw new TimeoutException();
        _nextCheck = Math.Min(maxSteps, Steps + StepsPerCheck);
    }
}
