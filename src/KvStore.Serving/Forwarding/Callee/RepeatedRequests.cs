using KvStore.Commands.Execution;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>Answers the requests at level leader that a former leader may have run, from its receipts.</summary>
internal sealed partial class RepeatedRequests(Replica replica)
{
    // The repeats of a failover come within a moment, and share one reading of the backlog.
    private (IncarnationId Leader, long Last, Receipts Receipts)? _read;

    /// <summary>Gives a session the replies of its request's first run.</summary>
    /// <returns>How that request ends; null if it must run now.</returns>
    public RunOutcome? Recall(RemoteSession session)
    {
        var request = session.Request!.Value;
        if (replica.Leadership.HasAllWritesOf(request.FormerLeader))
            return ReceiptsOf(request.FormerLeader).Recall(session) ?? NoteRerun(request);
        if (request.WasBlocked)
        {
            // It can go on waiting if that leader has not touched its keys.
            session.Session.Remote!.Doubt = new Doubt(replica.Groups.Name, request.FormerLeader, request.Since);
            return null;
        }
        session.FailRest(Errors.LeaderLost);
        return RunOutcome.Failed;
    }

    /// <summary>Frees the receipts.</summary>
    public void Tick() => _read = null;

    private Receipts ReceiptsOf(IncarnationId leader)
    {
        var last = replica.Leadership.AppliedOf(leader);
        if (_read is not { } read || read.Leader != leader || read.Last != last)
            _read = read = (leader, last, new(replica.Writes.Receipts.RecentOf(leader), last));
        return read.Receipts;
    }
}
