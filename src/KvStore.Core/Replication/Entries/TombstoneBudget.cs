using KvStore.Core.Storage;

namespace KvStore.Core.Replication.Entries;

/// <summary>The memory that tombstones may take, beside the limit, while they wait to be collected.</summary>
internal sealed class TombstoneBudget(ReplicaContext context, Contents contents) : IEntryVisitor
{
    /// <summary>Even with a small limit, this lasts until the voters may forget the replica.</summary>
    private const long MinAllowanceBytes = 256L * 1024 * 1024;

    /// <summary>Little memory is left above the ceiling, so the allowance is only this part of it.</summary>
    private const int CeilingPart = 32;

    /// <summary>
    /// Generous for what the keyspace does not count as a tombstone's: its bucket, and the record of an emptied
    /// collection.
    /// </summary>
    private const int OverheadBytes = 128;

    /// <summary>The time to collect the tombstones after the replica has returned or was forgotten.</summary>
    private const long CollectionMs = 60_000;

    /// <summary>About two milliseconds, twice a second while a replica is away.</summary>
    private const int EntriesPerStep = 20_000;

    /// <summary>
    /// Each eviction leaves a tombstone. They count up to this part of the limit, or a cache of small values would be
    /// deleted to the last key before the first is collected.
    /// </summary>
    private const int CountedPart = 8;

    /// <summary>
    /// A tombstone does not fit the hole that its value leaves in a slab, so even counted ones grow the process. From
    /// this part of the limit on, collecting them early is worth its cost.
    /// </summary>
    private const int PressingPart = 64;

    private const long MinPressingBytes = 1024 * 1024;

    private long _exemptUntilMs;

    // The keyspace does not count the names of deleted members, so a walk sums them: the last one, and this one so far.
    private (long Last, long Current) _nameBytes;
    private ulong _cursor;

    /// <summary>
    /// True once the tombstones are a reason to forget the replica: the measured size of the keyspace presses on the
    /// limit, the ceiling or the machine. Their estimated size only says whether they can be the cause.
    /// </summary>
    public bool IsSpent =>
        Fills(context.Settings.MemoryLimitBytes) || Fills(context.Settings.MachineMemoryBytes / 4) || FillsCeiling
        || contents.Capacity.Disk.IsFilledByTombstones;

    /// <summary>True if those that wait for a replica take most of the keyspace, so deleting keys is no use.</summary>
    public bool AreMostOfData => IsExempt && MostBytes > contents.Keyspace.MemoryBytes / 2;

    /// <summary>Whether any tombstones wait. If so, every replica syncs, whatever its fsync policy is.</summary>
    public bool HasAny => contents.Tombstones > 0;

    /// <summary>The bytes above the limit for which nothing is evicted.</summary>
    public long LeastExemptBytes => IsExempt ? Math.Min(contents.Keyspace.TombstoneBytes, AllowanceBytes)
        : IsCache ? Math.Clamp(UncountedBytes, 0, context.Settings.MemoryLimitBytes)
        : 0;

    /// <summary>True if a cache should collect its tombstones as early as possible, as of the last tick.</summary>
    public bool IsPressing { get; private set; }

    /// <summary>True if there is no room for the tombstones of further evictions.</summary>
    public bool IsFull => UncountedBytes > (IsExempt ? AllowanceBytes : context.Settings.MemoryLimitBytes);

    /// <summary>The bytes above the limit for which no write is refused.</summary>
    public long MostExemptBytes => IsExempt ? Math.Min(MostBytes, AllowanceBytes) : 0;

    private bool IsExempt => context.ElapsedMs < _exemptUntilMs;

    private bool IsCache => context.Settings is { MemoryLimitBytes: > 0, Eviction: not EvictionPolicy.NoEviction };

    // A limit below the size of an empty keyspace must still leave room for some tombstones.
    private long UncountedBytes => contents.Keyspace.TombstoneBytes
        - (Math.Max(context.Settings.MemoryLimitBytes, Keyspace.DigestBytes) / CountedPart);

    private long AllowanceBytes => contents.Capacity.Memory.Bytes is > 0 and var ceiling
        ? ceiling / CeilingPart
        : Math.Max(MinAllowanceBytes, context.Settings.MemoryLimitBytes);

    private bool FillsCeiling => contents.Capacity.Memory.Bytes is > 0 and var ceiling
        && contents.Keyspace.MemoryBytes > ceiling && MostBytes > AllowanceBytes / 2;

    private long MostBytes => contents.Keyspace.TombstoneBytes + (OverheadBytes * contents.Tombstones)
        + Math.Max(_nameBytes.Last, _nameBytes.Current);

    public void Tick()
    {
        var pressingBytes = Math.Max(MinPressingBytes, context.Settings.MemoryLimitBytes / PressingPart);
        IsPressing = IsCache && (UncountedBytes > 0 || (!IsExempt && contents.Keyspace.TombstoneBytes > pressingBytes));
        IsPressing |= !IsExempt && contents.Capacity.Disk.IsFilledByTombstones;
    }

    /// <summary>Notes the state of the other registered replicas.</summary>
    public void Note(bool isAnyAbsent, bool isAnyLoading)
    {
        if (isAnyAbsent || (isAnyLoading && IsExempt))
            _exemptUntilMs = context.ElapsedMs + CollectionMs;
        if (!IsExempt || contents.Tombstones == 0)
        {
            (_nameBytes, _cursor) = (default, 0);
            return;
        }
        var visitor = this;
        _cursor = contents.Keyspace.Scan(_cursor, EntriesPerStep, Keyspace.Everything, ref visitor);
        if (_cursor == 0)
            _nameBytes = (_nameBytes.Current, 0);
    }

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        if (entry.Kind != EntryKind.Value && StorageKey.NamesMember(key))
            _nameBytes.Current += key.Length;
    }

    private bool Fills(long limit) => limit > 0 && contents.Keyspace.MemoryBytes > limit && MostBytes > limit / 2;
}
