namespace KvStore.Loop;

/// <summary>
/// Decides whether a loop that has nothing to do asks again for a moment before it sleeps: a client that waits for each
/// reply has its next request there sooner than a sleeping thread wakes. Where that did not help lately it is left out
/// and tried again now and then, so a quiet node does not spin.
/// </summary>
/// <param name="time">For the length of the moment.</param>
internal sealed class Spin(TimeProvider time)
{
    /// <summary>How long a client on the same machine or beside it takes from a reply to its next request.</summary>
    private static readonly TimeSpan Moment = TimeSpan.FromMicroseconds(50);

    private const int MaxMisses = 4;
    private const int SleepsBetweenTrials = 64;

    private int _misses;
    private int _sleeps;

    /// <summary>Asks until there is something, or the moment is over; false then.</summary>
    public bool Until(Func<bool> isReady)
    {
        // On one processor it would keep the clients from running.
        if (Environment.ProcessorCount == 1 || (_misses >= MaxMisses && ++_sleeps % SleepsBetweenTrials != 0))
            return false;
        var began = time.GetTimestamp();
        do
        {
            // The process that has to answer may be waiting for this very processor.
            Thread.Yield();
            if (!isReady())
                continue;
            _misses = 0;
            return true;
        }
        while (time.GetElapsedTime(began) < Moment);
        _misses++;
        return false;
    }
}
