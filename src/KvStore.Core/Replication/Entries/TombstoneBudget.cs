using KvStore.Core.Replication.Context;

namespace KvStore.Core.Replication.Entries;

/// <summary>The memory that tombstones may take, beside the limit, while they wait for an absent replica.</summary>
internal sealed class TombstoneBudget(ReplicaContext context, Contents contents)
{
    /// <summary>Even with a small limit, this lasts until the voters may forget the replica.</summary>
    private const long MinAllowanceBytes = 256L * 1024 * 1024;

    /// <summary>
    /// Generous for what the keyspace does not count as a tombstone's: its bucket, a member's name, and the record of
    /// an emptied collection.
    /// </summary>
    private const int OverheadBytes = 128;

    /// <summary>The time to collect the tombstones after the replica has returned or was forgotten.</summary>
    private const long CollectionMs = 60_000;

    private long _exemptUntilMs;

    /// <summary>True once the tombstones are a reason to forget the replica.</summary>
    public bool IsSpent => MostBytes > (context.Settings.MemoryLimitBytes is > 0 and var limit
        ? limit / 2
        : Math.Max(MinAllowanceBytes, contents.Keyspace.MemoryBytes / 2));

    /// <summary>The bytes above the limit for which nothing is evicted.</summary>
    public long LeastExemptBytes => IsExempt ? Math.Min(contents.Keyspace.TombstoneBytes, AllowanceBytes) : 0;

    /// <summary>The bytes above the limit for which no write is refused.</summary>
    public long MostExemptBytes => IsExempt ? Math.Min(MostBytes, AllowanceBytes) : 0;

    private bool IsExempt => context.ElapsedMs < _exemptUntilMs;

    private long AllowanceBytes => Math.Max(MinAllowanceBytes, context.Settings.MemoryLimitBytes);

    private long MostBytes => contents.Keyspace.TombstoneBytes + (OverheadBytes * contents.Tombstones);

    /// <summary>Notes the state of the other registered replicas.</summary>
    public void Note(bool isAnySilent, bool isAnyLoading)
    {
        if (isAnySilent || (isAnyLoading && IsExempt))
            _exemptUntilMs = context.ElapsedMs + CollectionMs;
    }
}
