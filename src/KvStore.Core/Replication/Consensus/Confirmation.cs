namespace KvStore.Core.Replication.Consensus;

/// <summary>A wait until enough voters have this replica's users and libraries on disk.</summary>
public sealed class Confirmation
{
    internal Confirmation(long number, ConsistencyLevel level, long untilMs) =>
        (Number, Level, UntilMs) = (number, level, untilMs);

    /// <summary>True once they have answered, or the consistency timeout has passed.</summary>
    public bool IsOver { get; internal set; }

    /// <summary>After a timeout, the voters that were needed and those that answered; otherwise null.</summary>
    public string? Shortfall { get; internal set; }

    internal long Number { get; }

    internal ConsistencyLevel Level { get; }

    internal long UntilMs { get; }
}
