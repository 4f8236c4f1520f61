using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Backups;

/// <summary>
/// A copy of the keyspace for an exact backup: a walk over all entries, and the changes to the ranges that the walk has
/// reached. As with a snapshot and its log, merging both by version gives the current state.
/// </summary>
internal sealed class OpenCopy(Keyspace keyspace, MemoryAccount account, long ticket) : IEntryVisitor
{
    /// <summary>A copy whose reader is this far behind the writes, beside the longest one, is given up.</summary>
    private const long MaxQueuedBytes = 64 << 20;

    /// <summary>On a small node the queue gets this part of the free memory. Its pages take the rest.</summary>
    private const int QueuePartOfRoom = 4;

    /// <summary>Keeps most blocks off the large object heap.</summary>
    private const int BlockBytes = 64 * 1024;

    /// <summary>Bounds a page's walk over empty buckets to about a millisecond.</summary>
    private const int MaxSteps = 8 * 1024;

    private readonly Queue<ReadOnlyMemory<byte>> _blocks = new();
    private readonly long _maxQueuedBytes = Math.Min(MaxQueuedBytes, account.RoomBytes / QueuePartOfRoom);
    private RecordBuffer _changes = new();
    private RecordBuffer _entries = new();
    private long _queuedBytes;
    private int _longestBlockBytes;
    private int _range;
    private ulong _cursor;

    public long Ticket => ticket;

    /// <summary>When its last page was read, in elapsed milliseconds.</summary>
    public long ReadAtMs { get; set; }

    /// <summary>The number of corrupt entries that had been repaired when it began.</summary>
    public long RottenEntries { get; init; }

    /// <summary>The expiries that could be collected when the walk reached its current range.</summary>
    public ExpiryBound Collectable { get; set; }

    public bool HasWalked => _range == Keyspace.Partitions;

    public bool HasChanges => _blocks.Count > 0 || _changes.Count > 0;

    public bool HasOverflowed => _queuedBytes - _longestBlockBytes > _maxQueuedBytes;

    /// <summary>Queues a committed change, unless the walk has yet to reach its range.</summary>
    public void Add(ReadOnlySpan<byte> name, in EntryView entry)
    {
        if (Slot.Of(name) / Keyspace.SlotsPerPartition <= _range)
            Queue(EntryRecord.Of(name, entry));
    }

    /// <summary>Queues a committed flush.</summary>
    public void Add(FlushBound flush) => Queue(EntryRecord.Of(flush));

    /// <summary>Removes about so many bytes of the oldest changes.</summary>
    public List<ReadOnlyMemory<byte>> TakeChanges(int maxBytes)
    {
        Seal();
        List<ReadOnlyMemory<byte>> taken = [];
        for (var bytes = 0L; bytes < maxBytes && _blocks.TryDequeue(out var block); bytes += block.Length)
        {
            taken.Add(block);
            _queuedBytes -= block.Length;
        }
        return taken;
    }

    /// <summary>Reads about so many bytes of the next entries, tombstones included.</summary>
    public ReadOnlyMemory<byte> Walk(int maxBytes, ExpiryBound collectable)
    {
        var visitor = this;
        for (var step = 0; !HasWalked && step < MaxSteps && _entries.Length < maxBytes; step++)
        {
            _cursor = keyspace.ScanSlots(_range, SlotSet.All, _cursor, budget: 1, ref visitor);
            if (_cursor == 0)
                (_range, Collectable) = (_range + 1, collectable);
        }
        if (!HasWalked && keyspace.ColdBytes > 0)
            default(ReadAhead).Walk(keyspace, (_cursor * Keyspace.Partitions) + (uint)_range, maxBytes);
        return _entries.Take();
    }

    void IEntryVisitor.Visit(ReadOnlySpan<byte> key, in EntryView entry)
    {
        account.ChargeExport(entry.Length);
        _entries.Add(EntryRecord.Of(key, entry), IncarnationId.None);
    }

    private void Queue(in EntryRecord record)
    {
        if (HasOverflowed)
            return;
        _changes.Add(record, IncarnationId.None);
        if (_changes.Length >= BlockBytes)
            Seal();
        if (HasOverflowed)
            _blocks.Clear();
    }

    private void Seal()
    {
        _queuedBytes += _changes.Length;
        _longestBlockBytes = Math.Max(_longestBlockBytes, _changes.Length);
        if (_changes.Count > 0)
            _blocks.Enqueue(_changes.Take());
    }
}
