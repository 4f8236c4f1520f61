namespace KvStore.Core.Replication.Lifecycle;

/// <summary>
/// Exchanges the starts of terms, by which <see cref="Divergences"/> finds forks. They precede a registry, after which
/// the peer takes this history's commits, and a sync session, which brings commits without their numbers.
/// </summary>
internal sealed class TermExchange(ReplicaContext context, Peers peers, Origins origins, StatusBoard board)
{
    private IncarnationId CommitOrigin => peers.Registrations.CommitOrigin;

    // Null while this replica has nothing to compare.
    private OriginProgress? Commits
    {
        get
        {
            if (!context.Stage.HasHistory)
                return null;
            return origins.Find(CommitOrigin) is { Applied: > 0 } commits ? commits : null;
        }
    }

    /// <summary>Call it before the status counts as a sign of life.</summary>
    public void OnStatus(Peer peer, ReplicaStatus status)
    {
        if (WasApart(peer))
            peer.Terms.OnSilence();
        if (Commits is null)
            return;
        if (!peer.IsHeard)
            board.SendTo(peer.Replica);
        if (!peer.IsHeard || status.Registry != peers.Registry.Hash)
            Send(peer);
    }

    public void OnSessionRequest(IncarnationId receiver)
    {
        if (peers.Find(receiver) is not { } peer)
            return;
        if (Commits?.Terms.All.LastOrDefault().Number > peer.Vector[CommitOrigin].Number)
            Send(peer);
    }

    /// <summary>Adopts and logs the donor's starts that a completed session has covered.</summary>
    public void OnCompleted(SyncSession session)
    {
        if (peers.Find(session.Donor) is not { } donor || origins.Find(CommitOrigin) is not { } commits)
            return;
        var last = session.Vector![CommitOrigin].Number;
        foreach (var (number, clock) in donor.Terms.Starts.Where(s => s.Number > session.OwnCommit && s.Number <= last))
        {
            commits.Terms.Add(number, clock);
            context.Outbox.Persist(new BeyondItem(CommitOrigin, number, number, clock));
        }
        if (context.Stage.IsComplete)
            return;
        // Peers that already have its registry believe its first complete status.
        if (last > 0)
            context.Outbox.BroadcastAtOnce(new TermHistory(context.Identity.Incarnation, [.. commits.Terms.All]));
    }

    /// <summary>Whether a sender may be on a fork that only its next status and terms can show.</summary>
    public bool Awaits(Peer? peer) => Commits is { } commits && AreDue(peer, commits.Mark);

    /// <summary>The same for a history that ends with a given commit.</summary>
    public bool AreDue(Peer? peer, OriginMark own)
    {
        if (own.Number == 0)
            return false;
        if (peer?.Status is not { } status || WasApart(peer))
            return true;
        if (peer.Terms.AreCurrent)
            return false;
        // A loading peer does not send its terms.
        if (!status.Complete)
            return false;
        // A history that ends with the same commit is the same.
        return status.Applied[CommitOrigin] is { Number: > 0 } last && last != own;
    }

    public void Send(Peer peer)
    {
        if (Commits?.Terms.All is { } starts)
            context.Outbox.SendAtOnce(peer.Replica, new TermHistory(context.Identity.Incarnation, [.. starts]));
    }

    private bool WasApart(Peer peer) => peer.Health.StatusAgeMs >= context.Times.TimeoutMs;
}
