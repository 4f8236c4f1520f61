namespace KvStore.Core.Replication.Consensus;

/// <summary>Decides whether this replica's log counts as a copy of a term's stream, and restores that.</summary>
internal sealed class Ballot(ReplicaContext context, Peers peers, Causality causality, Electorate electorate, Tail tail)
{
    // What a leader had at some time after this process started.
    private VersionVector? _restoredAt;

    /// <summary>True while only a sync keeps this replica from voting.</summary>
    public bool AwaitsSync => context.Unsynced.AwaitsSync || (context.Term is { } record && IsUnsynced(record));

    public bool VotesIn(TermRecord record)
    {
        // A later claimant would not get the writes that arrive after the promise.
        if (tail.Promised != record.Term || IsUnsynced(record))
            return false;
        return context.Unsynced.AreAllowed && electorate.IsVoting && electorate.Epoch == record.Epoch;
    }

    /// <summary>Logs what must be on disk before this replica votes. Call it after every input.</summary>
    public void Settle()
    {
        if (!context.NeedsMajority || !context.Stage.IsServing)
            return;
        context.Unsynced.Allow();
        if (context.Term is not { } record)
            return;
        if (tail.Promised < record.Term)
            tail.Promise(record.Term);
        if (context.Unsynced.IsInDoubt && HasCaughtUpWith(record))
            context.Unsynced.EndDoubt();
    }

    // It has voted in no term above its promise, and the leader of a later term has all that counts of earlier ones.
    private bool HasCaughtUpWith(TermRecord record)
    {
        if (record.Term == context.EstablishedTerm)
            return true;
        if (_restoredAt is null && record.Term == tail.Promised && peers.Registrations.IsAgreed(record.Leader))
        {
            // Its registry has this process, so the status is not from before the power cut.
            var status = peers.Find(record.Leader)?.Status;
            if (status is { Leader.IsActive: true } && status.Term?.Term == record.Term)
                _restoredAt = peers.Registrations.IsRegistered ? status.Applied : null;
        }
        return _restoredAt is not null && causality.Covers(_restoredAt);
    }

    private bool IsUnsynced(TermRecord record) => tail.Promised == record.Term && tail.SyncedPromise < record.Term;
}
