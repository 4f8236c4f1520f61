using KvStore.Core.Memory;
using KvStore.Core.Storage;
using KvStore.Core.Undo;

namespace KvStore.Core.Replication.Writes;

// Every write changes the keyspace at once, so that the next command sees it. WriteScope decides whether it stays, and
// ChangeFeed tells the rest of the node.
//
//   Writes of                 Savepoint                          They become
//   a command on one string   no                                 a mutation
//   any other command         no, it checks its limits first     part of one log item
//   EXEC or a script          yes                                part of one log item, or nothing
//   a round of consensus      yes, around its transactions'      an entry for the voters
//
// In this example, three requests run in one round, and the script exceeds a limit:
//
//   request        WriteScope             keyspace    early listeners    other listeners
//                  BeginDraft
//   SET a 1                               a=1         a=1 (drafted)
//   EVAL             BeginTransaction
//     SET a 2                             a=2         a=2 (drafted)
//     (limit)        RollBack             a=1
//   MULTI            BeginTransaction
//     SET b 3                             a=1 b=3     b=3 (drafted)
//   EXEC             EndTransaction
//                  EndDraft               empty
//   (a majority stores the entry)
//   Proposer.Commit                       a=1 b=3     both (decided)     a=1, b=3
//
// Proposer.Commit applies the entry and sends it, and Rounds.OnCommitted then publishes the round's events and
// messages. At the levels one and leader there is no draft, and EndTransaction is the commit.
//
// * Savepoints nest in one UndoLog of before-images. A rollback costs as much as was written since its savepoint.
// * No savepoint outlives its turn. So a draft is always undone, and its entry is applied later like a peer's. Nobody
//   reads a write that may never be committed.
// * Expiry and eviction are never undone. A transaction evicts only before its first write, and a round only before its
//   draft.
// * RunningTransaction holds events and messages until the commit.

/// <summary>
/// Groups writes that take effect together or not at all. A transaction (a command, EXEC or script) ends in one log
/// item. A draft has the writes of a round of consensus, may contain transactions, and ends in an entry for the voters.
/// </summary>
public sealed class WriteScope
{
    private readonly ReplicaContext _context;
    private readonly Contents _contents;
    private readonly MutationStream _stream;
    private readonly UndoLog _undo;
    private readonly ChangeFeed _changes;
    private PendingMutations _drafted = new(IncarnationId.None);
    private PendingMutations.Savepoint? _savepoint;
    private long _compactAtBytes;
    private long _memoryAtBegin;

    internal WriteScope(ReplicaContext context, Contents contents, MutationStream stream)
    {
        (_context, _contents, _stream) = (context, contents, stream);
        (_undo, _changes) = (new(contents.Keyspace), contents.Keyspace.Changes);
    }

    /// <summary>True while the commands of a round run.</summary>
    public bool IsDrafting { get; private set; }

    /// <summary>True while a transaction is open that <see cref="RollBack"/> may end.</summary>
    public bool MayRollBack => _savepoint is not null;

    /// <summary>Whether <see cref="RollBack"/> would undo anything.</summary>
    public bool HasUncommittedWrites => _savepoint is { } savepoint && savepoint.Last != Pending.Last;

    /// <summary>True in a transaction or draft, whose mutations go to <see cref="Add"/>.</summary>
    internal bool IsOpen { get; private set; }

    /// <summary>The commit origin, which the versions of a draft name.</summary>
    internal IncarnationId DraftOrigin { get; private set; }

    /// <summary>Whether the open draft began below the memory limit; null if none is open.</summary>
    internal bool? DraftHasRoom { get; private set; }

    /// <summary>The size of the open draft's mutations; 0 if none is open.</summary>
    internal int DraftBytes => _drafted.Length;

    /// <summary>The size of the mutations that wait for the end of a savepoint or draft; 0 if none is open.</summary>
    internal long HeldBytes => MayRollBack || IsDrafting ? Pending.Length + Pending.FullBytes : 0;

    /// <summary>The growth of the keyspace since the outermost savepoint or draft began; 0 if none is open.</summary>
    internal long GrownBytes =>
        MayRollBack || IsDrafting ? Math.Max(0, _contents.Keyspace.MemoryBytes - _memoryAtBegin) : 0;

    /// <summary>Grows with each mutation, also in a draft.</summary>
    internal long LastMutation => Pending.Last;

    private PendingMutations Pending => IsDrafting ? _drafted : _stream.Origins.Pending;

    // Such a draft cannot be proposed, so its further mutations are not kept.
    private bool IsOverfull => DraftBytes > _context.LongestAtomicBytes;

    /// <summary>
    /// Begins a transaction of one command, which checks its limits first and so needs no savepoint. Returns false, and
    /// does nothing, inside a transaction or draft.
    /// </summary>
    public bool TryBeginCommand()
    {
        if (IsOpen)
            return false;
        Open();
        return true;
    }

    /// <summary>Begins a transaction with a savepoint, which must end before the replica gets other input.</summary>
    public void BeginTransaction()
    {
        CorruptStateException.ThrowUnless(!MayRollBack, "A transaction began inside another.");
        if (!IsDrafting)
        {
            Open();
            Enter(WriteStage.Tentative);
            _memoryAtBegin = _contents.Keyspace.MemoryBytes;
        }
        (_savepoint, _compactAtBytes) = (Pending.End, _context.Settings.LongestMessageBytes);
        _undo.Begin();
    }

    /// <summary>Ends the savepoint and keeps its writes. The transaction stays open.</summary>
    public void KeepWrites()
    {
        if (_savepoint is not { } savepoint)
            return;
        if (DraftBytes > _context.Settings.LongestMessageBytes / 2 && !IsOverfull)
            Compact(savepoint);
        _undo.Commit();
        _savepoint = null;
        if (IsDrafting)
            return;
        _context.Counters.Published += Pending.Last - savepoint.Last;
        Enter(WriteStage.Committed);
        if (_changes.NeedsCommits)
            ReportCommitted(savepoint);
    }

    /// <summary>Ends the transaction and keeps its writes.</summary>
    public void EndTransaction()
    {
        KeepWrites();
        if (IsDrafting)
            return;
        IsOpen = false;
        _changes.Stage = WriteStage.Committed;
        if (Pending.Length >= _context.Settings.MessageBytes || Pending.HasFull || Pending.HasDocument)
            _stream.PublishAfterCommand();
    }

    /// <summary>Ends the transaction and undoes its writes. None of them is logged or published.</summary>
    public void RollBack()
    {
        var savepoint = _savepoint ?? throw new CorruptStateException("No open transaction can be rolled back.");
        _savepoint = null;
        Pending.RollBack(savepoint);
        _undo.RollBack(_context.NowMs);
        EndTransaction();
    }

    internal void BeginDraft(IncarnationId origin, bool hasRoom)
    {
        CorruptStateException.ThrowUnless(!IsDrafting && !MayRollBack, "A draft began inside another savepoint.");
        if (origin != DraftOrigin)
            _drafted = new(origin);
        (IsOpen, IsDrafting, DraftOrigin, DraftHasRoom) = (true, true, origin, hasRoom);
        _memoryAtBegin = _contents.Keyspace.MemoryBytes;
        _contents.Live.FoundExpired = new(BytesComparer.Instance);
        Enter(WriteStage.Drafted);
        _undo.Begin();
    }

    /// <summary>Undoes the draft, and returns its writes as the entry that begins at a number; null for none.</summary>
    internal Mutations? EndDraft(long first)
    {
        CorruptStateException.ThrowUnless(!MayRollBack, "A draft ended before its transaction.");
        (IsOpen, IsDrafting, DraftHasRoom, _contents.Live.FoundExpired) = (false, false, null, null);
        Enter(WriteStage.Committed);
        _undo.RollBack(_context.NowMs);
        return _drafted.Take() is { } entry ? entry with { First = first } : null;
    }

    /// <summary>Queues the mutation of a write in the open transaction or draft.</summary>
    internal void Add(in EntryRecord record)
    {
        if (IsDrafting ? IsOverfull : !PrepareStream(record))
            return;
        Pending.Add(record);
        if (_savepoint is { } savepoint && Pending.Length > _compactAtBytes)
            Compact(savepoint);
    }

    private void Open()
    {
        // Earlier mutations share the message, and must leave most of it to the transaction.
        if (Pending.Length >= _context.Settings.MessageBytes / 2)
            _stream.PublishAfterCommand();
        IsOpen = true;
    }

    private void Enter(WriteStage stage) =>
        (_changes.Stage, _changes.LastCommitted) = (stage, _contents.Keyspace.Newest);

    // False if nobody would read the record.
    private bool PrepareStream(in EntryRecord record)
    {
        // The mutations after a savepoint are counted when they are kept.
        _context.Counters.Published += MayRollBack ? 0 : 1;
        if (!(MayRollBack && _changes.NeedsCommits) && _stream.TrySkip())
            return false;
        var recordBytes = EntryRecord.MaxSize(record.Key.Length, record.Value.Length);
        if (Pending.Count > 0 && Pending.Length > _context.LongestAtomicBytes - recordBytes)
        {
            _stream.Request?.OnCommandSplit();
            Pending.Close();
            _compactAtBytes = _context.Settings.LongestMessageBytes;
        }
        return true;
    }

    // Each change of a large string queues all of it. Doubling the threshold keeps the work linear.
    private void Compact(PendingMutations.Savepoint savepoint)
    {
        Pending.DiscardOverwritten(savepoint, _contents.Keyspace);
        _compactAtBytes = Math.Min(
            Math.Max(_context.Settings.LongestMessageBytes, 2L * Pending.Length), _context.LongestAtomicBytes);
    }

    private void ReportCommitted(PendingMutations.Savepoint savepoint)
    {
        foreach (var block in Pending.RecordsAfter(savepoint))
        {
            foreach (var single in new SingleRecords(block.Span, _context.Identity.Incarnation))
            {
                var record = single;
                if (record.Kind == RecordKind.Receipt)
                    continue;
                if (record.Kind == RecordKind.Patch)
                {
                    if (!_contents.Keyspace.TryGet(record.Key, out var whole) || whole.Version != record.Version)
                        continue;
                    record = EntryRecord.Of(record.Key, whole);
                }
                if (record.Kind == RecordKind.Flush)
                {
                    _changes.ReportCommitted(Change.Of(record.Flush));
                    continue;
                }
                _changes.ReportCommitted(new(ChangeKind.Written, record.Key, record.Entry));
                // The transaction may have found its own value expired.
                if (record.ExpiresAtMs != 0 && _contents.Keyspace.TryGet(record.Key, out var entry)
                    && entry.IsLapsed && entry.Version == record.Version)
                    _changes.ReportCommitted(new(ChangeKind.Expired, record.Key, entry));
            }
        }
    }
}
