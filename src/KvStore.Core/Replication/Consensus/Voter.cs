using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// The acceptor of Paxos. It answers leaders, this replica included. What it acknowledges is on its disk under every
/// fsync policy: a majority that forgets with a power cut would be none.
/// </summary>
internal sealed class Voter(
    ReplicaContext context,
    Electorate electorate,
    Tail tail,
    LargeEntries large,
    OutOfOrderWrites outOfOrder,
    RenewedValues renewed,
    MutationStream stream)
{
    /// <summary>Answers that wait for the disk. Beyond this the leader must ask again.</summary>
    private const int MaxUnsynced = 1024;

    private readonly Queue<(IncarnationId Leader, QuorumMessage Answer)> _unsynced = [];

    // Counts the answers that were ever put into that queue.
    private readonly SyncedValue<long> _answers = context.Durability.Track(0L);

    // A later round of a leader covers its earlier ones, so only the last waits for missing mutations.
    private (Accept Question, long SinceMs)? _waiting;

    /// <summary>The answers to this replica's own leader.</summary>
    public Queue<QuorumMessage> OwnAnswers { get; } = new();

    /// <summary>Whether a leader waits for the log to be synced, whatever the policy.</summary>
    public bool AwaitsSync => _unsynced.Count > 0;

    /// <summary>The question that waits for missing mutations; null for none.</summary>
    public Accept? Waiting => _waiting?.Question;

    private IncarnationId Self => context.Identity.Incarnation;

    public void OnPrepare(Prepare question)
    {
        if (question.Term == VersionStamp.None)
        {
            if (question.Registry == electorate.Registry)
                Send(question.Replica, PromiseFor(question));
            return;
        }

        // A node that is cut off from the leader must not take the term from it.
        if (context.Leader.Leader != question.Replica || !MayAnswer(question))
            return;
        tail.Promise(question.Term);
        AnswerAfterSync(question.Replica, PromiseFor(question));
    }

    public void OnAccept(Accept question)
    {
        if (_waiting?.Question is not { } last
            || (last.Term, last.Round).CompareTo((question.Term, question.Round)) < 0)
            _waiting = (question, context.ElapsedMs);
        else if (last.Term == question.Term && last.Round == question.Round)
            _waiting = (question, _waiting.Value.SinceMs);
        Settle();
        // Mutations behind a known gap are overdue already.
        if (_waiting is not null && stream.Backfills.IsRequesting)
            stream.Causality.Fetch(question.Position, question.Replica);
    }

    /// <summary>Answers the waiting question once this replica has all that its leader had.</summary>
    public void Settle()
    {
        if (_waiting?.Question is not { } question)
            return;
        var mayAnswer = MayAnswer(question);
        if (mayAnswer && !HasAllOf(question))
            return;
        _waiting = null;
        if (!mayAnswer)
            return;

        tail.NoteAcknowledged(question.Position, question.Entry?.First ?? 0);
        var answer = new Accepted(Self, question.Registry, question.Term, question.Round);
        if (question is { Entry: null, Beyond.Count: 0 } && IsSynced(question.Position))
        {
            Send(question.Replica, answer);
        }
        else if (!_unsynced.Contains((question.Replica, answer)))
        {
            if (question.Entry is not { } entry || !tail.Accept(new Proposal(question.Term, entry)))
                tail.Promise(question.Term);
            AnswerAfterSync(question.Replica, answer);
        }
    }

    /// <summary>Fetches the mutations that are overdue.</summary>
    public void Tick()
    {
        if (_waiting is not var (question, sinceMs) || context.ElapsedMs - sinceMs < context.Settings.OverdueMs)
            return;
        stream.Causality.Fetch(question.Position, question.Replica);
        outOfOrder.Fetch(question.Replica, question.Beyond);
    }

    /// <summary>The writes that this replica has applied out of order, which its position does not name.</summary>
    public VersionVector Beyond() => outOfOrder.Held();

    /// <summary>Whether this replica has caught up with another voter, so that its promise counts.</summary>
    public bool HasAllOf(Promise promise)
    {
        if (!stream.Causality.Covers(promise.Position) || !outOfOrder.Covers(promise.Replica, promise.Beyond))
            return false;
        // The mutations may have renewed values that had expired here. Those are fetched only after the mutations.
        return renewed.HasCommitted(promise.Replica, tail.Committed)
            && renewed.TryGather(promise.Replica, promise.Tail?.Entry);
    }

    /// <summary>Fetches whatever keeps these promises from counting.</summary>
    public void Fetch(IEnumerable<Promise> promises)
    {
        foreach (var promise in promises)
        {
            stream.Causality.Fetch(promise.Position, promise.Replica);
            outOfOrder.Fetch(promise.Replica, promise.Beyond);
            renewed.FetchCommitted(promise.Replica, tail.Committed);
        }
    }

    /// <summary>Sends the answers that a recorded sync covers.</summary>
    public void SendSynced()
    {
        while (_unsynced.Count > _answers.Written - _answers.Recorded && _unsynced.TryDequeue(out var next))
            Send(next.Leader, next.Answer);
    }

    private bool MayAnswer(QuorumMessage question)
    {
        if (!electorate.MayVote(question.Registry))
            return false;
        if (question.Term >= tail.Promised)
            return true;
        Send(question.Replica, new Outbid(Self, question.Registry, tail.Promised));
        return false;
    }

    private bool HasAllOf(Accept question) =>
        stream.Causality.Covers(question.Position) && outOfOrder.Covers(question.Replica, question.Beyond)
        && renewed.TryGather(question.Replica, question.Entry);

    private Promise PromiseFor(Prepare question) =>
        new(Self, question.Registry, question.Term, stream.Causality.Position(), tail.Proposal)
        {
            Beyond = outOfOrder.Held(),
        };

    private bool IsSynced(VersionVector position)
    {
        var synced = context.Settings.Durable ? context.Durability.Recorded : position;
        foreach (var (origin, mark) in position.Marks)
        {
            // The numbers of a closed origin may have a gap that nobody can fill.
            if (synced[origin].Number < Math.Min(mark.Number, stream.Origins.AppliedOf(origin)))
                return false;
        }

        return true;
    }

    private void AnswerAfterSync(IncarnationId leader, QuorumMessage answer)
    {
        CorruptStateException.ThrowUnless(answer.Term <= tail.Promised, "A voter answered without logging the term.");
        if (!context.Settings.Durable)
        {
            Send(leader, answer);
        }
        else if (_unsynced.Count < MaxUnsynced)
        {
            _unsynced.Enqueue((leader, answer));
            _answers.Written++;
        }
    }

    private void Send(IncarnationId leader, QuorumMessage answer)
    {
        if (leader == Self)
            OwnAnswers.Enqueue(answer);
        else
            large.Send(leader, answer);
    }
}
