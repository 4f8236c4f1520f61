namespace KvStore.Core.Storage;

/// <summary>The ways in which a keyspace changes. Collecting a tombstone is no change.</summary>
public enum ChangeKind : byte
{
    /// <summary>An entry was stored. A key's own entry removes its older members and expiry entry.</summary>
    Written,

    /// <summary>A string, a member or a whole large collection was found expired.</summary>
    Expired,

    /// <summary>A value that had expired is valid after all. It is written again once it has been fetched.</summary>
    Missing,

    /// <summary>The entries that <see cref="Change.Flush"/> covers are removed.</summary>
    Flushed,

    /// <summary>All entries and the flush version are removed, because the replica loads another's.</summary>
    Discarded,

    /// <summary>Corrupt records, or writes beyond a boundary, were removed. Any entry may be gone.</summary>
    Damaged,
}

/// <summary>One item of the <see cref="ChangeFeed"/>. Its spans are valid during the call.</summary>
public readonly ref struct Change(ChangeKind kind, ReadOnlySpan<byte> name = default, EntryView entry = default)
{
    /// <summary>The kind of change.</summary>
    public ChangeKind Kind { get; } = kind;

    /// <summary>The <see cref="StorageKey"/>, unless it <see cref="AffectsAllKeys"/>.</summary>
    public ReadOnlySpan<byte> Name { get; } = name;

    /// <summary>The entry that was written. For a flush it has only the version.</summary>
    public EntryView Entry { get; } = entry;

    /// <summary>The stage in which it was made, for a listener that has subscribed early.</summary>
    public WriteStage Stage { get; internal init; }

    /// <summary>True if any key may be gone, in <see cref="Database"/> if that is set.</summary>
    public bool AffectsAllKeys => Kind >= ChangeKind.Flushed;

    /// <summary>The database of a flush of one; otherwise null.</summary>
    public int? Database { get; private init; }

    /// <summary>The flush, for <see cref="ChangeKind.Flushed"/>.</summary>
    public FlushBound Flush => new(Entry.Version, Database);

    /// <summary>True if it only records that a stream's consumer was seen, which does not modify the key.</summary>
    public bool IsPoll => Entry.Kind == EntryKind.Value && StreamParts.NamesConsumer(Name);

    internal static Change Of(FlushBound flush) =>
        new(ChangeKind.Flushed, entry: new(flush.Version, EntryKind.Deleted, 0, [])) { Database = flush.Database };
}

/// <summary>Says whether the writes that are being made are final.</summary>
public enum WriteStage : byte
{
    /// <summary>They are final.</summary>
    Committed,

    /// <summary>They belong to a transaction that may be rolled back.</summary>
    Tentative,

    /// <summary>They belong to a draft, and will be undone within the turn.</summary>
    Drafted,

    /// <summary>They are final, and were reported as <see cref="Drafted"/> before the voters accepted them.</summary>
    Decided,
}
