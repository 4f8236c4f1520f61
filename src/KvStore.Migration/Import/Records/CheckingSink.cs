namespace KvStore.Migration.Import.Records;

/// <summary>Discards all records, for the pass that only looks for damage.</summary>
internal sealed class CheckingSink(int maxValueBytes, Action onProgress) : IRecordSink
{
    /// <inheritdoc/>
    public int MaxValueBytes => maxValueBytes;

    /// <inheritdoc/>
    public void String(RecordKey key, ReadOnlySpan<byte> value) => onProgress();

    /// <inheritdoc/>
    public void Dump(RecordKey key, ReadOnlySpan<byte> payload) => onProgress();

    /// <inheritdoc/>
    public void Library(ReadOnlySpan<byte> name, ReadOnlySpan<byte> code) => onProgress();

    /// <inheritdoc/>
    public void Skip(RecordKey key, string reason) => onProgress();

    /// <inheritdoc/>
    public void Begin(RecordKey key, CollectionKind kind) => onProgress();

    /// <inheritdoc/>
    public void Item(ReadOnlySpan<byte> value) => onProgress();

    /// <inheritdoc/>
    public void Field(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value, long deadlineMs = 0) => onProgress();

    /// <inheritdoc/>
    public void Scored(ReadOnlySpan<byte> member, double score) => onProgress();

    /// <inheritdoc/>
    public void Entry(EntryId id, IReadOnlyList<byte[]> fields) => onProgress();

    /// <inheritdoc/>
    public void Counters(EntryId lastId, long entriesAdded, EntryId maxDeletedId) => onProgress();

    /// <inheritdoc/>
    public void Group(ReadOnlySpan<byte> name, EntryId lastDeliveredId, long entriesRead) => onProgress();

    /// <inheritdoc/>
    public void Consumer(ReadOnlySpan<byte> name, long seenAtMs, long activeAtMs) => onProgress();

    /// <inheritdoc/>
    public void Pending(EntryId id, ReadOnlySpan<byte> consumer, long deliveredAtMs, long deliveries) => onProgress();

    /// <inheritdoc/>
    public void End() => onProgress();

    /// <inheritdoc/>
    public void Abandon(string reason) => onProgress();
}
