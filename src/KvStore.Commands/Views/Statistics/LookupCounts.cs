namespace KvStore.Commands.Views.Statistics;

/// <summary>How many keys the reads have found. Written on the store's turn; metrics read them racily.</summary>
public abstract class LookupCounts
{
    /// <summary>Lookups that found a key.</summary>
    public long Hits { get; internal set; }

    /// <summary>Lookups that found none.</summary>
    public long Misses { get; internal set; }
}
