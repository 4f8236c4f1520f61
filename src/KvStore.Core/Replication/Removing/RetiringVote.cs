namespace KvStore.Core.Replication.Removing;

/// <summary>
/// Tracks this replica's vote during its removal, and takes the vote back if the removal is refused or the other voters
/// need it.
/// </summary>
internal sealed class RetiringVote(ReplicaContext context, Peers peers, Registrar registrar, RemovalChecks checks)
{
    // The incarnation whose vote a removal may take. After a refusal, the news that it has may still be in flight.
    private IncarnationId _voter;
    private long _mayLoseVoteUntilMs;

    /// <summary>True if the leader has taken the vote for a removal.</summary>
    public bool IsGiven => peers.Registry.FindCurrent(_voter) is { Votes: false } && context.Stage.IsServing;

    /// <summary>True if the vote is given, and the other voters have no majority without it.</summary>
    public bool IsNeededBack => IsGiven && checks.IsVoteNeeded();

    /// <summary>Notes that a removal begins, which may take this replica's vote if it has one.</summary>
    public void Offer()
    {
        if (peers.Registry.FindCurrent(context.Identity.Incarnation) is { Votes: true } self)
            _voter = self.Incarnation;
    }

    public void OnRefused()
    {
        ExtendWatch();
        Watch();
    }

    /// <summary>Undoes a late loss of the vote. Call it at each tick without a removal.</summary>
    public void Keep()
    {
        if (_voter != IncarnationId.None)
            Watch();
    }

    /// <summary>
    /// Unlike a new voter, it need not wait for absent ones: it can install the change from the voters that it had.
    /// </summary>
    public void TakeBack()
    {
        var self = peers.Registry.FindCurrent(_voter)!;
        registrar.Announce(peers.Registry.With(self with { VoteChanges = self.VoteChanges + 1 }));
    }

    // The watch ends once all replicas have agreed on the voters for so long that no change can be in flight.
    private void Watch()
    {
        if (IsGiven)
            TakeBack();
        if (!checks.AllAgree())
            ExtendWatch();
        else if (context.ElapsedMs > _mayLoseVoteUntilMs)
            _voter = IncarnationId.None;
    }

    private void ExtendWatch() => _mayLoseVoteUntilMs = context.ElapsedMs + context.Times.SettleMs;
}
