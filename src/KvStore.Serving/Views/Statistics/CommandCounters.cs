using KvStore.Commands.Views.Statistics;

namespace KvStore.Serving.Views.Statistics;

/// <summary>
/// What an executor counted since the start or <c>CONFIG RESETSTAT</c>. Written on the store's turn; metrics read them
/// racily.
/// </summary>
public sealed class CommandCounters : LookupCounts
{
    /// <summary>Commands executed, refused ones included.</summary>
    public long Processed { get; internal set; }

    /// <summary>
    /// Requests that never became a command: protocol errors, limits, unknown names, wrong arities, too little memory.
    /// </summary>
    public long Rejected { get; internal set; }

    /// <summary>Executors that threw.</summary>
    public long Failed { get; internal set; }

    /// <summary>Commands executed at level quorum or all.</summary>
    public long AtQuorum { get; internal set; }

    /// <summary>Commands executed at level linearizable.</summary>
    public long Linearizable { get; internal set; }

    /// <summary>Their values at the last reset.</summary>
    internal RemovalCounts RemovalsAtReset { get; set; }

    internal void Reset()
    {
        (Processed, Hits, Misses, Rejected, Failed) = (0, 0, 0, 0, 0);
        (AtQuorum, Linearizable) = (0, 0);
    }
}
