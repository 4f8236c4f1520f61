using System.Runtime.InteropServices;
using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.MutationStreams;

/// <summary>
/// Mutations that were accepted and numbered but not yet published. They are encoded when the command executes: a
/// record that is overwritten in place later in the same batch must not change what was queued.
/// </summary>
internal sealed class PendingMutations(IncarnationId origin)
{
    // Precedes the records. Empty, except within a transaction that has outgrown a log item.
    private readonly Queue<Mutations> _full = new();
    private RecordBuffer _records = new();

    /// <summary>The number of the last mutation that was accepted.</summary>
    public long Last { get; private set; }

    /// <summary>Bytes that wait.</summary>
    public int Length => _records.Length;

    /// <summary>The bytes of the messages that were closed and not yet taken.</summary>
    public long FullBytes { get; private set; }

    /// <summary>Records that wait.</summary>
    public int Count => _records.Count;

    /// <summary>The records that wait, until the next one is added.</summary>
    public ReadOnlyMemory<byte> Records => _records.Written;

    /// <summary>Whether a message was closed with <see cref="Close"/> and not yet taken.</summary>
    public bool HasFull => _full.Count > 0;

    /// <summary>
    /// Whether a large document or a patch waits. Either ends its message, so that a base is in an earlier message than
    /// its patch, and the patch is logged before whatever a peer's write does to that base.
    /// </summary>
    public bool HasDocument { get; set; }

    /// <summary>The end of what waits now.</summary>
    public Savepoint End => new(Last, Count, Length);

    /// <summary>Gives the record its number and queues it.</summary>
    public void Add(in EntryRecord record)
    {
        _records.Add(record, origin);
        Last++;
    }

    /// <summary>Uses up a number for a mutation that nobody will read. No record may be waiting.</summary>
    public void Skip() => Last++;

    /// <summary>Makes later records another message, without publishing this one.</summary>
    public void Close()
    {
        FullBytes += Length;
        _full.Enqueue(TakeRecords());
    }

    /// <summary>The next message that waits; null when nothing does.</summary>
    public Mutations? Take() => HasFull ? TakeFull() : Count == 0 ? null : TakeRecords();

    /// <summary>The records that were queued after a savepoint, in blocks.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> RecordsAfter(Savepoint savepoint) => _full
        .Append(new(origin, Last - Count + 1, Count, Records))
        .Where(message => message.Last > savepoint.Last)
        .Select(message => message.First <= savepoint.Last ? message.Records[savepoint.Length..] : message.Records);

    /// <summary>Discards what was queued after a savepoint, and frees its numbers. Nothing was taken since.</summary>
    public void RollBack(Savepoint savepoint)
    {
        var records = HasFull ? _full.Peek().Records : Records;
        _full.Clear();
        FullBytes = 0;
        _records = new();
        _records.Add(records.Span[..savepoint.Length], savepoint.Count);
        Last = savepoint.Last;
    }

    /// <summary>
    /// Discards the values queued after a savepoint that the keyspace no longer has, and renumbers the rest. A later
    /// record dominates each, so every replica ends with the same entries.
    /// </summary>
    public void DiscardOverwritten(Savepoint savepoint, Keyspace keyspace)
    {
        var from = Last - Count < savepoint.Last ? savepoint : default;
        var kept = new RecordBuffer();
        kept.Add(Records.Span[..from.Length], from.Count);
        // The next record of a name replaces what the discarded one did, or peers would miss a conflict.
        var replaced = new Dictionary<byte[], VersionStamp>(BytesComparer.Instance)
            .GetAlternateLookup<ReadOnlySpan<byte>>();
        for (var rest = Records.Span[from.Length..]; !rest.IsEmpty;)
        {
            var record = EntryRecord.Read(ref rest, origin);
            if (record.IsRun && keyspace.TryGet(StorageKey.Parse(record.Key).Owner.ToArray(), out var own)
                && own.Version > record.Version)
                continue;
            var known = replaced.Remove(record.Key, out _, out var first) && !record.EndsRewrite
                ? first
                : record.Replaced;
            if (record.Kind == RecordKind.Value
                && !(keyspace.TryGet(record.Key, out var entry) && entry.Version == record.Version))
            {
                replaced.TryAdd(record.Key, known);
                continue;
            }
            kept.Add(new(record.Kind, record.Version, known, record.ExpiresAtMs, record.Key, record.Value), origin);
        }
        Last -= Count - kept.Count;
        _records = kept;
    }

    private Mutations TakeFull()
    {
        FullBytes -= _full.Peek().Records.Length;
        return _full.Dequeue();
    }

    private Mutations TakeRecords() => new(origin, Last - Count + 1, Count, _records.Take());

    /// <summary>A place in the queue: the last number, and the records and bytes that wait before it.</summary>
    [StructLayout(LayoutKind.Auto)]
    public readonly record struct Savepoint(long Last, int Count, int Length);
}
