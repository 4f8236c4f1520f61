using KvStore.Core.Binary;

namespace KvStore.Core.Replication.Writes;

/// <summary>
/// Puts receipts among a leader's mutations, each in the message that has the writes which it is about. So a successor
/// that has those writes also knows which request has made them.
/// </summary>
public sealed class ReceiptStream
{
    private readonly ReplicaContext _context;
    private readonly MutationStream _stream;
    private readonly WriteScope _scope;
    private readonly ByteWriter _buffer = new();

    internal ReceiptStream(ReplicaContext context, MutationStream stream, WriteScope scope) =>
        (_context, _stream, _scope) = (context, stream, scope);

    /// <summary>The number of this replica's last mutation, or of the open draft's.</summary>
    public long Last => _scope.LastMutation;

    /// <inheritdoc cref="KeptReplies"/>
    public KeptReplies Kept => _stream.Kept;

    private PendingMutations Pending => _stream.Origins.Pending;

    // As in WriteScope, earlier mutations must leave most of a message to the next transaction.
    private bool IsMessageDue => !_scope.IsDrafting
        && (Pending.Length >= _context.Settings.MessageBytes / 2 || Pending.HasFull || Pending.HasDocument);

    /// <summary>A request begins to run. Its messages now end between its commands.</summary>
    public void Begin(IRunningRequest request)
    {
        EndCommand();
        _stream.Request = _scope.IsDrafting ? null : request;
    }

    /// <summary>One of its commands has its reply.</summary>
    public void EndCommand()
    {
        if (IsMessageDue)
            _stream.PublishPending();
    }

    /// <summary>It stops running, and has added its receipt.</summary>
    public void End()
    {
        _stream.Request = null;
        EndCommand();
    }

    /// <summary>Queues a receipt.</summary>
    public void Add(ReadOnlySpan<byte> receipt) =>
        Pending.Add(EntryRecord.OfReceipt(_context.Reservation.Stamp(), receipt));

    /// <summary>Queues the receipt of a session, in the draft if one is open. Returns its clock.</summary>
    public ulong Add(in SessionReceipt receipt, ReadOnlySpan<byte> members, ReadOnlySpan<byte> replies)
    {
        _buffer.CutTo(0);
        receipt.Write(_buffer, members, replies);
        var stamp = _context.Reservation.Stamp();
        if (_scope.IsDrafting)
        {
            _scope.Add(EntryRecord.OfReceipt(stamp with { Incarnation = _scope.DraftOrigin }, _buffer.Bytes));
            return stamp.Clock;
        }
        var record = EntryRecord.OfReceipt(stamp, _buffer.Bytes);
        Kept.Take(record);
        if (!_stream.TrySkip())
            Pending.Add(record);
        return stamp.Clock;
    }

    /// <summary>True while it fetches receipts that it has missed.</summary>
    public bool AreComing => _stream.KeptTransfers.IsFetching;

    /// <summary>A session's receipts; null if this replica may lack its last.</summary>
    public KeptSession? Find(UInt128 session)
    {
        _stream.KeptTransfers.Settle();
        return Kept.Find(session);
    }

    /// <summary>Notes a request that runs here, although a lost leader may have run it beyond its boundary.</summary>
    /// <param name="receipt">Any receipt of it.</param>
    public void NoteRerun(ReadOnlySpan<byte> receipt) => _stream.Reruns.Add(receipt);

    /// <summary>Queues a leader's change of indexes, so that it is kept or dropped with the writes beside it.</summary>
    /// <param name="before">The definitions before that change.</param>
    public void AddIndexChanges(DefinitionSet before)
    {
        // A leader that resumes after a pause is not active, but may have a boundary already.
        var isClaiming = _context.Leader.IsClaimOf(_context.Identity.Incarnation);
        if (isClaiming && _stream.CopyWait is { HasBoundaries: true, HasWitnesses: true })
            Add(DefinitionRecord.Encode(_stream.Definitions.Current.ChangesSince(before)));
    }

    /// <summary>The latest messages of an origin that are kept without a gap, oldest first.</summary>
    public List<Mutations> RecentOf(IncarnationId origin)
    {
        if (origin == _context.Identity.Incarnation)
            _stream.PublishPending();
        return _stream.Backlog.EndingAt(origin, _stream.Origins.AppliedOf(origin));
    }
}
