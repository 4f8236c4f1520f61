using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Versioning;
using KvStore.Protocol.Resp;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>Runs one batch, as far as it goes without waiting.</summary>
internal delegate BatchStatus BatchExecutor(CommandBatch batch, ClientSession session);

/// <summary>Runs the requests of a round in its draft, each at most once in all rounds of all leaders.</summary>
internal sealed class DraftRunner(
    Replica replica, Sequencer sequencer, RunningTransaction running, BatchExecutor execute, BatchBudget budget)
{
    private readonly ByteWriter _drafted = new();
    private Receipts _committed = new([], last: 0);
    private VersionStamp _term;

    /// <summary>The receipts of the requests in the draft.</summary>
    public ReadOnlySpan<byte> DraftedReceipts => _drafted.Bytes;

    /// <summary>The requests in the draft. One without an outcome is blocked.</summary>
    public List<(RemoteSession Session, RunOutcome? Outcome)> Ran { get; private set; } = [];

    /// <summary>True if the draft needs an entry even without a write.</summary>
    public bool NeedsEntry { get; private set; }

    /// <summary>True if a heavy write has left no room for the requests behind it.</summary>
    public bool IsFilledByWrite { get; private set; }

    /// <summary>True once no further request should begin.</summary>
    public bool IsFull => sequencer.IsFull || budget.IsSpent || _drafted.Length >= sequencer.RoomBytes / 2;

    /// <summary>True if the writes do not fit into one entry.</summary>
    public bool IsOverfull => sequencer.RoomBytes < _drafted.Length;

    public void Begin(bool mayWrite)
    {
        _drafted.CutTo(0);
        // In a new term, other leaders' entries are read first.
        if (_term != sequencer.Term)
            (_term, _committed) = (sequencer.Term, new(sequencer.RecentEntries(), sequencer.Committed));
        budget.Renew();
        sequencer.BeginDraft(mayWrite);
        (Ran, NeedsEntry, IsFilledByWrite) = ([], false, false);
    }

    public void OnCommitted(Mutations entry) => _committed.Read(entry);

    /// <summary>Runs a request, or goes on with one that was blocked.</summary>
    public void Run(RemoteSession session)
    {
        var request = session.Request!.Value;
        if (request.MayWrite && session.Session.Continuation is null && _committed.Recall(session) is { } known)
        {
            Ran.Add((session, known));
            return;
        }

        var (definitions, scriptChanges) = (replica.Definitions.Current, running.ScriptChanges);
        var outcome = session.RunsAfterRound ? RunOutcome.Ran : session.Run(execute);
        Ran.Add((session, outcome));
        IsFilledByWrite |= session.IsHeavyWrite && IsFull;
        var hasDefined = replica.Definitions.Current != definitions;
        if (hasDefined)
            AddDefinitions(session, request, definitions);
        if (outcome is null || !request.MayWrite || session.Session.Numbering is not null)
            return;

        // The first attempt may still arrive, and must not write where this one has found nothing to do.
        NeedsEntry |= request.IsRepeat;
        var hasChangedScripts = running.ScriptChanges != scriptChanges;
        var roomBytes = (sequencer.RoomBytes - _drafted.Length) / 2;
        if (outcome == RunOutcome.Failed || hasChangedScripts)
            roomBytes = -1;
        AddReceipt(session, request, roomBytes - Receipts.HeadBytes);
    }

    private void AddDefinitions(RemoteSession session, Request request, DefinitionSet before)
    {
        sequencer.AddDefinitions(before);
        NeedsEntry = true;
        running.AfterRound(() =>
        {
            if (session.Request?.Number == request.Number)
                session.Definitions = replica.Quorum.ConfirmDefinitions(request.Level);
        });
    }

    private void AddReceipt(RemoteSession session, in Request request, int roomBytes)
    {
        var fits = session.ReplyBytes <= Math.Min(Receipts.MaxReplyBytes, roomBytes);
        Receipts.Write(
            _drafted, request, fits ? ReceiptFlags.HasReplies : ReceiptFlags.None, fits ? session.Replies() : []);
    }
}
