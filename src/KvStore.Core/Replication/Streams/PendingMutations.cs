using KvStore.Core.Replication.Messages;

namespace KvStore.Core.Replication.Streams;

/// <summary>
/// Mutations that were accepted and numbered but not yet published. They are encoded when the command executes: a
/// record that is overwritten in place later in the same batch must not change what was queued.
/// </summary>
internal sealed class PendingMutations(IncarnationId origin)
{
    private RecordBuffer _records = new();

    /// <summary>The number of the last mutation that was accepted.</summary>
    public long Last { get; private set; }

    /// <summary>Bytes that wait.</summary>
    public int Length => _records.Length;

    /// <summary>Records that wait.</summary>
    public int Count => _records.Count;

    /// <summary>The records that wait, until the next one is added.</summary>
    public ReadOnlyMemory<byte> Records => _records.Written;

    /// <summary>Gives the record its number and queues it.</summary>
    public void Add(in EntryRecord record)
    {
        _records.Add(record, origin);
        Last++;
    }

    /// <summary>Uses up a number for a mutation that nobody will read. No record may be waiting.</summary>
    public void Skip() => Last++;

    /// <summary>What waits, as one message; null when nothing does.</summary>
    public Mutations? Take() => Count == 0 ? null : new Mutations(origin, Last - Count + 1, Count, _records.Take());
}
