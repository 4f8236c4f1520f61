namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Answers each <see cref="CommitQuestion"/> at the end of a round, after the log write. A voter tells the leader how
/// far it has logged the stream, or with <c>kv.log.fsync = always</c> synced it. The leader tells a follower how far
/// the stream is committed.
/// </summary>
internal sealed class CommitAnswers(
    ReplicaContext context, Peers peers, Origins origins, Ballot ballot, Commits commits)
{
    // For each peer that waits, its oldest and its newest open question.
    private readonly List<(CommitQuestion Oldest, CommitQuestion Newest)> _open = [];

    public bool NeedsFlush
    {
        get
        {
            foreach (var (oldest, _) in _open)
            {
                if (AnswerTo(oldest) is not null)
                    return true;
            }
            return false;
        }
    }

    private IncarnationId Self => context.Identity.Incarnation;

    public void Receive(CommitQuestion question)
    {
        if (peers.Find(question.Replica) is null)
            return;
        if (question.Term.Incarnation == Self)
            commits.Request();
        var at = IndexOf(question.Replica);
        if (at < 0)
            _open.Add((question, question));
        else if (question.Term > _open[at].Newest.Term)
            _open[at] = (question, question);
        else if (question.Term == _open[at].Newest.Term && question.Number > _open[at].Newest.Number)
            _open[at] = (_open[at].Oldest, question);
    }

    /// <summary>Sends the answers that are due. The received mutations must be in the outbox.</summary>
    public void Flush()
    {
        for (var i = _open.Count - 1; i >= 0; i--)
        {
            var (oldest, newest) = _open[i];
            if (AnswerTo(oldest) is not { } number)
                continue;
            if (number >= newest.Number)
                _open.RemoveAt(i);
            else
                _open[i] = (newest, newest);
            context.Outbox.SendAfterWrite(
                oldest.Replica, new CommitAnswer(Self, oldest.Term, number, peers.Registry.Hash));
        }
    }

    /// <summary>A question follows its mutations, so one that is still open shows that some were lost.</summary>
    public void Tick()
    {
        _open.RemoveAll(open => open.Newest.Term < context.Term?.Term || peers.Find(open.Newest.Replica) is null);
        foreach (var (_, newest) in _open.Where(static open => open.Newest.Term.Incarnation == open.Newest.Replica))
            origins.Of(newest.Replica).Announce(newest.Number);
    }

    private int IndexOf(IncarnationId peer)
    {
        for (var i = 0; i < _open.Count; i++)
        {
            if (_open[i].Oldest.Replica == peer)
                return i;
        }
        return -1;
    }

    // Null until this replica can answer.
    private long? AnswerTo(CommitQuestion question)
    {
        if (context.Term is not { } record || record.Term != question.Term)
            return null;
        var number = record.Leader == Self ? commits.Committed : LoggedOf(record);
        return number >= question.Number ? number : null;
    }

    private long LoggedOf(TermRecord record)
    {
        if (!ballot.VotesIn(record))
            return 0;
        var (applied, durability) = (origins.AppliedOf(record.Leader), context.Durability);
        return durability.SyncsAlways ? Math.Min(applied, durability.Synced[record.Leader].Number) : applied;
    }
}
