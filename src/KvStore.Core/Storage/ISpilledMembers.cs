namespace KvStore.Core.Storage;

/// <summary>
/// The live members of a collection that a backup keeps in a file. Only a scratch replica has one. It never changes.
/// Types that are ordered by name keep that order. A hash, set or sorted set is in no order, and cannot be searched.
/// </summary>
public interface ISpilledMembers
{
    /// <summary>The type of the collection.</summary>
    KeyType Type { get; }

    /// <summary>How many members there are.</summary>
    int Count { get; }

    /// <summary>When the collection expires, in Unix milliseconds; 0 for never.</summary>
    long ExpiresAtMs { get; }

    /// <summary>The first deadline of a hash's field; 0 if no field has one.</summary>
    long EarliestFieldDeadlineMs { get; }

    /// <summary>The member of a rank. Its spans stay valid.</summary>
    Member At(int rank);

    /// <summary>The deadline of the hash's field of a rank; 0 for none.</summary>
    long FieldDeadlineAt(int rank);

    /// <summary>How many members have a name below this one.</summary>
    int LowerBound(scoped ReadOnlySpan<byte> name);

    /// <summary>Finds a member by its name.</summary>
    bool TryGet(scoped ReadOnlySpan<byte> name, out EntryView entry);
}
