namespace KvStore.Core.Replication.Backups;

/// <summary>Serves the copies from which exact backups are made; see docs/internals/backups.md.</summary>
public sealed class Copies
{
    /// <summary>Changes cost only a copy of their bytes, and must leave faster than clients write.</summary>
    private const int ChangedBytesPerWalkedByte = 16;

    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly SyncScheduler _syncs;
    private readonly ReplicaData _data;

    internal Copies(ReplicaContext context, Contents contents, MutationStream stream, Repairs repairs, ReplicaData data)
    {
        (_context, _contents, _stream, _syncs, _data) = (context, contents, stream, repairs.Scheduler, data);
    }

    // A later write may depend on one that is missing, and a sync session brings a transaction entry by entry.
    private bool HasOnlyWholeTransactions =>
        !_stream.Origins.Others.Any(origin => IsIncomplete(origin.Key, origin.Value))
        && (_data.FlushVersion.Clock <= _context.Watermark.Clock || _stream.HasAllBefore(_data.FlushVersion))
        && !_syncs.MayLackValues(_contents.Owned.Ranges);

    /// <summary>Reads the next page of a copy; null if it is refused.</summary>
    /// <param name="ticket">That of the last page, or 0 to begin a copy.</param>
    /// <param name="walkedBytes">About how many bytes the walk should add.</param>
    /// <param name="refusal">A complete error line if there is no page.</param>
    public CopyPage? Read(long ticket, int walkedBytes, out string? refusal)
    {
        refusal = "ERR an exact backup cannot be read in a transaction";
        if (_stream.IsInTransaction || _data.IsDrafting)
            return null;
        // This queues the writes of the current turn.
        _stream.PublishPending();
        var copy = ticket == 0 ? _contents.Copies.Open() : _contents.Copies.Find(ticket);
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
        var entries = copy.Walk(walkedBytes, _contents.Copies.Collectable);
        var state = !copy.HasWalked ? CopyState.Walking : copy.HasChanges ? CopyState.Draining : CopyState.Current;
        CopyCut? cut = state == CopyState.Current && HasOnlyWholeTransactions
            ? new(_data.NowMs, _data.FlushVersion, _data.LongestPlainBytes, _contents.Keyspace.Pins, _contents.Owned)
            : null;
        return new(copy.Ticket, entries, changes, state, cut);
    }

    /// <summary>Ends a copy, if it is open.</summary>
    public void Close(long ticket) => _contents.Copies.Close(ticket);

    private string? FailureOf(OpenCopy copy) =>
        copy.HasOverflowed ? "TRYAGAIN the keys change faster than the backup reads them"
        : _contents.Keyspace.SuspectSlots.Count > 0 || copy.RottenEntries != _context.Counters.RottenEntries
            ? "TRYAGAIN memory corruption was detected on this node"
            : null;

    // Nothing more of a closed origin exists on any replica.
    private bool IsIncomplete(IncarnationId origin, OriginProgress progress) =>
        (progress.HasGap || progress.HoldsBeyond) && !progress.IsClosed
            && !_context.Watermark.Collected[origin].IsClosed;
}
