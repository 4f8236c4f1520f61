using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Messages;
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
    Replica replica, Sequencer sequencer, Receipts receipts, RunningTransaction running, BatchExecutor execute,
    BatchBudget budget)
{
    /// <summary>The requests in the draft. One without an outcome is blocked.</summary>
    public List<(RemoteSession Session, RunOutcome? Outcome)> Ran { get; private set; } = [];

    /// <summary>True if the draft needs an entry even without a write.</summary>
    public bool NeedsEntry { get; private set; }

    /// <summary>True if a heavy write has left no room for the requests behind it.</summary>
    public bool IsFilledByWrite { get; private set; }

    /// <summary>True once no further request should begin.</summary>
    public bool IsFull => sequencer.IsFull || budget.IsSpent || receipts.Drafted.Length >= sequencer.RoomBytes / 2;

    /// <summary>True if the writes do not fit into one entry.</summary>
    public bool IsOverfull => sequencer.RoomBytes < receipts.Drafted.Length;

    public void Begin(bool mayWrite)
    {
        receipts.Begin();
        budget.Renew();
        sequencer.BeginDraft(mayWrite);
        (Ran, NeedsEntry, IsFilledByWrite) = ([], false, false);
    }

    /// <summary>Runs a request, or goes on with one that was blocked.</summary>
    public void Run(RemoteSession session)
    {
        var request = session.Request!.Value;
        if (session.Session.Continuation is null && Recall(session, request) is { } known)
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
        if (outcome is null || !request.MayWrite)
            return;

        // The first attempt may still arrive, and must not write where this one has found nothing to do.
        NeedsEntry |= request.IsRepeat;
        // The next leader may lack such a change, and must not replay its acknowledgement then.
        var definedOutsideEntry = hasDefined && !sequencer.CarriesDefinitions;
        var hasChangedScripts = running.ScriptChanges != scriptChanges;
        var roomBytes = (sequencer.RoomBytes - receipts.Drafted.Length) / 2;
        if (outcome == RunOutcome.Failed || definedOutsideEntry || hasChangedScripts)
            roomBytes = -1;
        receipts.Add(request.Client, request.Number, session.Replies(), roomBytes - Receipts.HeadBytes);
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

    // Null if the request has not been committed before.
    private RunOutcome? Recall(RemoteSession session, Request request)
    {
        if (!request.MayWrite)
            return null;
        var receipt = receipts.Find(request.Client);
        var hasReceipt = receipt?.Request >= request.Number;
        var receiptMayBeGone = request.IsRepeat && request.Since < receipts.CompleteAfter;
        if (!hasReceipt && !receiptMayBeGone)
            return null;
        if (receipt is { Replies: { } replies } && receipt.Value.Request == request.Number)
        {
            session.Replay(replies);
            return RunOutcome.Ran;
        }

        session.Fail(Errors.LeaderLost);
        return RunOutcome.Failed;
    }
}
