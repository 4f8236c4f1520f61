using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.MutationStreams;
using KvStore.Core.Replication.Writes;
using KvStore.Node.Clients;
using KvStore.Serving.Dispatch;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Store;

/// <summary>Tells which batches <c>wait-for-copy</c> applies to.</summary>
internal sealed partial class CopyRule(Replica replica)
{
    private readonly CopyWait _copies = replica.CopyWait;
    private readonly KeyReads _reads = new(replica.Data);
    private readonly Commits _commits = replica.Quorum.Commits;

    private bool LeadsLastTerm => replica.Status.Term?.Leader == replica.Incarnation;

    /// <summary>Call it after a run of a batch, before the log is written.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="numberBefore">The replica's last mutation before that run.</param>
    /// <returns>True if its replies must wait for a copy of this node's writes.</returns>
    public bool AfterRun(ClientBatch batch, long numberBefore)
    {
        if (replica.Leadership.UsesTerms && (_copies.Mode != CopyMode.On || LeadsLastTerm))
            return false;
        if (!KeepProtocol20Promise(batch, numberBefore))
            return false;
        // The copy of a large write takes long, and reads of other keys need not wait for it.
        return _copies.MustWait
            && !_reads.ShowNothingSince(batch.Commands, batch.Session.Database, _copies.ConfirmedClock);
    }

    /// <summary>The writes that a majority must log before a batch's replies leave; null for none.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="orderedBefore"><see cref="ClientWrites.LastOrderedClock"/> before its run.</param>
    public StreamMark? CommitOf(ClientBatch batch, ulong orderedBefore)
    {
        var owed = batch.OwedCommit;
        if (!_commits.MustWait || _copies.Mode == CopyMode.Off)
            return owed;
        if (batch.IsCopiedByCaller)
        {
            // The votes are then on their way when the caller asks.
            if (_commits.AreAskedFor)
                _commits.Request();
            return owed;
        }
        // A later stream does not make up for that.
        if (owed is { } earlier && _commits.StandingOf(earlier) == CommitStanding.Dropped)
            return owed;
        if (!ShowsStream(batch, orderedBefore) || StatusCommands.AreAll(batch.Commands))
            return owed;
        var isOld = _reads.ShowNothingSince(batch.Commands, batch.Session.Database, _commits.CommittedClock);
        return isOld ? owed : _commits.Request();
    }

    private bool ShowsStream(ClientBatch batch, ulong orderedBefore)
    {
        if (batch.Session.HasLeadersData)
            return true;
        if (LeadsLastTerm && replica.Writes.LastOrderedClock != orderedBefore)
            return true;
        return _copies.Mode == CopyMode.On && !batch.Session.HasUsedLeader && replica.Quorum.MissingMajority is null;
    }
}
