using KvStore.Core.Storage;
using KvStore.Core.Storage.Cold;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Backups;

/// <summary>Serves the copies from which exact backups are made; see BackupRun.</summary>
/// <remarks>
/// Invariants: a cut has only committed writes, and whole transactions. No copy outlives the contents that it began on.
/// </remarks>
public sealed class Copies : IChangeListener
{
    /// <summary>Changes cost only a copy of their bytes, and must leave faster than clients write.</summary>
    private const int ChangedBytesPerWalkedByte = 16;

    /// <summary>Each copy has a queue, to which every write is added.</summary>
    private const int MaxCopies = 4;

    /// <summary>A reader only stores its pages, so one that asks for none in this time has gone.</summary>
    private const long KeptMs = 30_000;

    private readonly List<OpenCopy> _open = [];
    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly SyncScheduler _syncs;
    private readonly ReplicaData _data;
    private readonly TombstoneCollector _collector;

    internal Copies(
        ReplicaContext context, Contents contents, MutationStream stream, Repairs repairs, ReplicaData data,
        TombstoneCollector collector)
    {
        (_context, _contents, _stream, _syncs, _data) = (context, contents, stream, repairs.Scheduler, data);
        (_collector, Unsent) = (collector, new(context));
    }

    internal UnsentEntries Unsent { get; }

    /// <summary>
    /// Expiries beyond this must not be collected. A copy may have queued a member, and its walk must still find the
    /// expiry entry that applies to it.
    /// </summary>
    internal ExpiryBound CollectionLimit => _open.Aggregate(
        new ExpiryBound(long.MaxValue, ulong.MaxValue),
        static (limit, copy) => copy.HasWalked ? limit : limit.Within(copy.Collectable));

    // A later write may depend on one that is missing, and a sync session brings a transaction entry by entry.
    private bool HasOnlyWholeTransactions =>
        !_stream.Origins.Others.Any(origin => IsIncomplete(origin.Key, origin.Value))
        && _data.Flushes.Bounds.All(flush => HasAllBefore(flush.Version))
        && !_syncs.MayLackValues(_contents.Owned.Ranges);

    /// <summary>Reads the next page of a copy; null if it is refused.</summary>
    /// <param name="ticket">That of the last page, or 0 to begin a copy.</param>
    /// <param name="walkedBytes">About how many bytes the walk should add.</param>
    /// <param name="refusal">A complete error line if there is no page.</param>
    public CopyPage? Read(long ticket, int walkedBytes, out string? refusal)
    {
        refusal = "ERR an exact backup cannot be read in a transaction";
        if (_data.Scope.IsOpen)
            return null;
        // The log gets the writes of this turn before the backup does.
        _stream.PublishPending();
        var copy = ticket == 0 ? Open() : _open.Find(open => open.Ticket == ticket);
        refusal = copy is not null ? FailureOf(copy)
            : ticket == 0 ? "TRYAGAIN the node is serving too many backups"
            : "TRYAGAIN the node no longer has this backup's copy; start again";
        if (copy is null || refusal is not null)
        {
            Close(copy?.Ticket ?? ticket);
            return null;
        }
        copy.ReadAtMs = _context.ElapsedMs;
        var changes = copy.TakeChanges(walkedBytes * ChangedBytesPerWalkedByte);
        var entries = Walk(copy, walkedBytes);
        var state = !copy.HasWalked ? CopyState.Walking : copy.HasChanges ? CopyState.Draining : CopyState.Current;
        CopyCut? cut = state == CopyState.Current && HasOnlyWholeTransactions
            ? new(_data.NowMs, _data.Flushes.OfAll, _data.LongestPlainBytes, _contents.Keyspace.Pins, _contents.Owned)
            : null;
        return new(copy.Ticket, entries, changes, state, cut);
    }

    /// <summary>Ends a copy, if it is open.</summary>
    public void Close(long ticket) => CloseWhere(copy => copy.Ticket == ticket);

    // A flush of all databases is part of the cut instead.
    void IChangeListener.OnChange(in Change change)
    {
        if (change.Kind == ChangeKind.Discarded)
            CloseWhere(static _ => true);
        else if (change.Kind == ChangeKind.Written && !change.Entry.IsReadable)
            CloseWhere(static _ => true);
        for (var i = 0; i < _open.Count && change.Database is not null; i++)
            _open[i].Add(change.Flush);
        for (var i = 0; i < _open.Count && change.Kind == ChangeKind.Written; i++)
            _open[i].Add(change.Name, change.Entry);
    }

    /// <summary>Frees the memory of abandoned backups.</summary>
    internal void Tick()
    {
        Unsent.DropAbandoned();
        if (_open.Count > 0)
            CloseWhere(copy => _context.ElapsedMs - copy.ReadAtMs >= KeptMs);
    }

    private ReadOnlyMemory<byte> Walk(OpenCopy copy, int bytes)
    {
        try
        {
            return copy.Walk(bytes, _collector.Collectable);
        }
        catch (Exception error) when (error is UnreadableValueException or RequestTooLargeException)
        {
            // The changes of this page are lost with it.
            Close(copy.Ticket);
            throw;
        }
    }

    private OpenCopy? Open()
    {
        if (_open.Count == MaxCopies)
            return null;
        if (_open.Count == 0)
            _contents.Keyspace.Changes.Subscribe(this);
        // Random, so that the ticket of another node or of an earlier process finds nothing.
        _open.Add(new(_contents.Keyspace, _data.Writes.Account, ticket: (long)(_data.NextRandom() >> 1) | 1)
        {
            Collectable = _collector.Collectable,
            RottenEntries = _context.Counters.RottenEntries,
        });
        return _open[^1];
    }

    private void CloseWhere(Predicate<OpenCopy> matches)
    {
        if (_open.RemoveAll(matches) > 0 && _open.Count == 0)
            _contents.Keyspace.Changes.Unsubscribe(this);
    }

    private string? FailureOf(OpenCopy copy) =>
        copy.HasOverflowed ? "TRYAGAIN the keys change faster than the backup reads them"
        : _contents.Keyspace.SuspectSlots.Count > 0 || copy.RottenEntries != _context.Counters.RottenEntries
            ? "TRYAGAIN memory corruption was detected on this node"
            : null;

    private bool HasAllBefore(VersionStamp flush) =>
        flush.Clock <= _context.Watermark.Clock || _stream.HasAllBefore(flush);

    // Nothing more of a closed origin exists on any replica.
    private bool IsIncomplete(IncarnationId origin, OriginProgress progress) =>
        (progress.HasGap || progress.HoldsBeyond) && !progress.IsClosed
            && !_context.Watermark.Collected[origin].IsClosed;
}
