using Akka.Persistence;

namespace KvStore.AkkaPersistence;

/// <summary>Consecutive atomic writes of one actor that share a commit.</summary>
internal sealed class WriteBatch(string id, long first)
{
    private long _sizeBytes;

    public string Id => id;

    public long First => first;

    public List<byte[]> Records { get; } = [];

    public bool CanTake(AtomicWrite write) => Records.Count < Page.MaxItems && _sizeBytes < Page.MaxBytes
        && write.PersistenceId == id && write.LowestSequenceNr == first + Records.Count;

    /// <summary>Adds a write, or returns the reason for its rejection.</summary>
    public Exception? Add(AtomicWrite write, RecordCodec codec)
    {
        var events = (IEnumerable<IPersistentRepresentation>)write.Payload;
        if (write.HighestSequenceNr - write.LowestSequenceNr + 1 != write.Size)
            throw new InvalidOperationException($"The sequence numbers of an atomic write of '{id}' have a gap.");
        try
        {
            Add([.. events.Select(codec.EncodeEvent)]);
            return null;
        }
        catch (Exception error)
        {
            // The actor continues after these numbers, so no other writer may take them.
            Add([.. events.Select(RecordCodec.EncodeRejected)]);
            return error;
        }
    }

    private void Add(byte[][] records)
    {
        Records.AddRange(records);
        _sizeBytes += records.Sum(static record => record.LongLength);
    }
}
