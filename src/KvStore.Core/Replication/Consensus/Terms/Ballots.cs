namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// A voter's side of <see cref="Commits"/>. It answers at the end of the round in which it has the mutations, after
/// their log write. Under <c>kv.log.fsync = always</c>, it answers after their sync.
/// </summary>
internal sealed class Ballots(
    ReplicaContext context, Peers peers, MutationStream stream, Electorate electorate, Tail tail)
{
    // For each peer that waits, its oldest and its newest open question.
    private readonly List<(CommitQuestion Oldest, CommitQuestion Newest)> _open = [];

    // What a leader had at some time after this process started.
    private VersionVector? _restoredAt;

    public bool NeedsFlush
    {
        get
        {
            foreach (var (oldest, _) in _open)
            {
                if (VoteOn(oldest) is not null)
                    return true;
            }
            return false;
        }
    }

    /// <summary>True while only a sync keeps this replica from voting.</summary>
    public bool AwaitsSync => context.Unsynced.AwaitsSync || (context.Term is { } record && IsUnsynced(record));

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Whether this replica's log counts as a copy of a term's stream.</summary>
    public bool VotesIn(TermRecord record)
    {
        // A later claimant would not get the writes that arrive after the promise.
        if (tail.Promised != record.Term || IsUnsynced(record))
            return false;
        return context.Unsynced.AreAllowed && electorate.IsVoting && electorate.Epoch == record.Epoch;
    }

    public void Receive(CommitQuestion question)
    {
        if (peers.Find(question.Replica) is null)
            return;
        var at = _open.FindIndex(open => open.Oldest.Replica == question.Replica);
        if (at < 0)
            _open.Add((question, question));
        else if (question.Term > _open[at].Newest.Term)
            _open[at] = (question, question);
        else if (question.Term == _open[at].Newest.Term && question.Number > _open[at].Newest.Number)
            _open[at] = (_open[at].Oldest, question);
    }

    /// <summary>Sends the votes that are due. The received mutations must be in the outbox.</summary>
    public void Flush()
    {
        for (var i = _open.Count - 1; i >= 0; i--)
        {
            var (oldest, newest) = _open[i];
            if (VoteOn(oldest) is not { } number)
                continue;
            if (number >= newest.Number)
                _open.RemoveAt(i);
            else
                _open[i] = (newest, newest);
            context.Outbox.SendAfterWrite(
                oldest.Replica, new CommitVote(Self, oldest.Term, number, peers.Registry.Hash));
        }
    }

    /// <summary>A question follows its mutations, so one that is still open shows that some were lost.</summary>
    public void Tick()
    {
        _open.RemoveAll(open => open.Newest.Term < tail.Promised || peers.Find(open.Newest.Replica) is null);
        foreach (var (_, newest) in _open.Where(open => open.Newest.Term.Incarnation != Self))
            stream.Origins.Of(newest.Term.Incarnation).Announce(newest.Number);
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
        return _restoredAt is not null && stream.Causality.Covers(_restoredAt);
    }

    private bool IsUnsynced(TermRecord record) => tail.Promised == record.Term && tail.SyncedPromise < record.Term;

    // Null until this replica can answer.
    private long? VoteOn(CommitQuestion question)
    {
        if (context.Term is not { } record || record.Term != question.Term)
            return null;
        var number = stream.Origins.AppliedOf(record.Leader);
        if (context.Durability.SyncsAlways)
            number = Math.Min(number, context.Durability.Synced[record.Leader].Number);
        return number >= question.Number && VotesIn(record) ? number : null;
    }
}
