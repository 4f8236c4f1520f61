using KvStore.Protocol.Resp;

namespace KvStore.Migration.Import.Records;

/// <summary>
/// Receives the keys of a source. A collection arrives member by member, so that its size does not matter. Spans are
/// valid only during the call. A call may block while the target catches up. The sink itself skips keys that have
/// expired, exist already, exceed the target's limits, or are empty collections.
/// <code>
/// source = { Library | String | Dump | Skip | Begin ( { Item } | { Field } | { Scored } | stream ) ( End | Abandon ) }
/// stream = { Entry } [ Counters ] { Group { Consumer | Pending } }
/// </code>
/// </summary>
internal interface IRecordSink
{
    /// <summary>
    /// The target's limit for a value, a member or a payload. A source need not load a longer one: it can report
    /// <see cref="SkipReason.ValueTooLong"/> instead.
    /// </summary>
    int MaxValueBytes { get; }

    /// <summary>The target's limit for a string, which the sink writes in parts if it must.</summary>
    int MaxStringBytes => new RequestLimits { MaxValueBytes = MaxValueBytes }.MaxStringBytes;

    /// <summary>A string.</summary>
    void String(RecordKey key, ReadOnlySpan<byte> value);

    /// <summary>A value of any type as a payload of <c>DUMP</c>, footer included. It is written with RESTORE.</summary>
    void Dump(RecordKey key, ReadOnlySpan<byte> payload);

    /// <summary>A function library.</summary>
    void Library(ReadOnlySpan<byte> name, ReadOnlySpan<byte> code);

    /// <summary>A key that cannot be imported. It is counted under its <see cref="SkipReason"/>.</summary>
    void Skip(RecordKey key, string reason);

    /// <summary>Starts a collection.</summary>
    void Begin(RecordKey key, CollectionKind kind);

    /// <summary>The next element of a list, a member of a set, or the next part of a string.</summary>
    void Item(ReadOnlySpan<byte> value);

    /// <summary>A field of a hash, with its own deadline in Unix milliseconds, or 0.</summary>
    void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long deadlineMs = 0);

    /// <summary>A member of a sorted set. The score may be infinite, but not NaN.</summary>
    void Scored(ReadOnlySpan<byte> member, double score);

    /// <summary>An entry of a stream, in ascending order of IDs, with its names and values in turn.</summary>
    void Entry(EntryId id, IReadOnlyList<byte[]> fields);

    /// <summary>A stream's last ID, the number of entries ever added, and the highest ID that XDEL removed.</summary>
    void Counters(EntryId lastId, long entriesAdded, EntryId maxDeletedId);

    /// <summary>A consumer group. <paramref name="entriesRead"/> is -1 if it is unknown.</summary>
    void Group(ReadOnlySpan<byte> name, EntryId lastDeliveredId, long entriesRead);

    /// <summary>A consumer of the last group. Its active time is -1 if it never had an entry.</summary>
    void Consumer(ReadOnlySpan<byte> name, long seenAtMs, long activeAtMs);

    /// <summary>
    /// A pending entry of the last group, in any order, but after its consumer. The entry itself may have been deleted.
    /// </summary>
    void Pending(EntryId id, ReadOnlySpan<byte> consumer, long deliveredAtMs, long deliveries);

    /// <summary>Completes the collection.</summary>
    void End();

    /// <summary>Discards the collection instead, and counts its key under a <see cref="SkipReason"/>.</summary>
    void Abandon(string reason);
}
