using KvStore.Core.Versioning;
using static KvStore.Core.Replication.Consensus.TermPhase;

namespace KvStore.Core.Replication.Consensus;

/// <content>Asks the voters, and commits the round that a majority has accepted.</content>
internal sealed partial class Proposer
{
    /// <summary>A question that was lost, or came to a voter that was not ready, is repeated after this.</summary>
    private const long RepeatMs = 200;

    private long _lastRound;

    /// <summary>Asks the voters to store an entry, or only to confirm the term.</summary>
    public Round Propose(Mutations? entry, Action<Mutations>? onCommitted = null, bool asksAll = true)
    {
        var term = _term ?? throw new CorruptStateException("A round was proposed without a term.");
        var round = NextRound(entry, onCommitted);
        term.Propose(round);
        if (!asksAll && !NeedsEveryTail(entry))
            Thrift.Begin(round);
        Send(term, round);
        return round;
    }

    /// <summary>Asks the voters that the open round has left out.</summary>
    public void Hedge()
    {
        EndIfOver();
        foreach (var one in electorate.Voters)
        {
            if (IsLeftOut(one))
                large.Send(one.Incarnation, QuestionOf(_term!));
        }
        Thrift.Reset();
    }

    /// <summary>Whether every voter has applied a round. For an entry, only a later round shows that.</summary>
    public bool IsEverywhere(Round round) =>
        _term?.CountAcknowledging(round.Entry is null ? round.Id : round.Id + 1) >= electorate.Everyone;

    /// <summary>Whether a voter has acknowledged the last round of the current term.</summary>
    public bool HasAcknowledged(RegisteredReplica one) =>
        _term?.Acknowledged.GetValueOrDefault(one.ReplicaId) == _lastRound;

    private Round NextRound(Mutations? entry, Action<Mutations>? onCommitted = null)
    {
        CorruptStateException.ThrowUnless(
            entry is null || entry.First == tail.Committed + 1, "An entry does not follow the last committed one.");

        // The voters need what the position names.
        stream.PublishPending();
        return new Round(++_lastRound, stream.Causality.Position(), entry)
        {
            Beyond = voter.Beyond(),
            Vector = _term!.Durable is null ? null : stream.Origins.Vector(),
            StartedMs = context.ElapsedMs,
            OnCommitted = onCommitted,
        };
    }

    private bool NeedsEveryTail(Mutations? entry) =>
        entry is not null && Thrift.NeedsEveryTail(entry, context.Settings.MessageBytes);

    private void Send(Term term, Round round)
    {
        Ask(term);

        // Even a leader that cannot vote stores the entry, which keeps tombstones from being collected above it.
        if (round.Entry is { } entry)
            tail.Accept(new Proposal(term.Stamp, entry));
    }

    private Mutations EmptyEntry(ReadOnlySpan<byte> receipt = default)
    {
        var (origin, records) = (peers.Registrations.CommitOrigin, new RecordBuffer());
        records.Add(EntryRecord.OfReceipt(context.Reservation.Stamp() with { Incarnation = origin }, receipt), origin);
        return new Mutations(origin, tail.Committed + 1, Count: 1, records.Take());
    }

    private void Commit(Term term, Round round)
    {
        term.Commit(round, Majority);
        Thrift.OnCommitted(term, round, context.ElapsedMs);
        context.Counters.Rounds++;
        if (round.Entry is not { } entry)
            return;
        var isPublished = entry.Records.Length <= context.Settings.MessageBytes || MustPublish;
        stream.Commit(entry, isPublished, wasDrafted: round.OnCommitted is not null);
        if (!isPublished)
            SendToEach(term.Stamp, entry);
        round.OnCommitted?.Invoke(entry);
    }

    private void SendToEach(VersionStamp term, Mutations entry)
    {
        foreach (var peer in peers.All)
        {
            if (electorate.Find(peer.Replica) is null)
                stream.SendCommitted(peer.Replica, entry);
            else
                large.SendDecided(peer, new Proposal(term, entry));
        }
    }

    private void Ask(Term term, bool isRepeat = false)
    {
        var promises = (term.Phase as Preparing)?.Promises;
        // A voter that restarts may have lost data, and with it its answer.
        if (term.Registry != electorate.Registry)
        {
            promises?.Clear();
            term.Acknowledged.Clear();
        }

        term.RepeatAtMs = context.ElapsedMs + RepeatMs;
        term.Registry = electorate.Registry;
        var question = QuestionOf(term);
        foreach (var one in electorate.Voters)
        {
            var hasAnswered = promises?.ContainsKey(one.ReplicaId) ?? HasAcknowledged(one);
            if (hasAnswered || IsLeftOut(one))
                continue;
            if (one.Incarnation != Self)
                large.Send(one.Incarnation, question, isRepeat);
            else if (question is Accept accept)
                voter.OnAccept(accept);
            else
                voter.OnPrepare((Prepare)question);
        }
    }

    private QuorumMessage QuestionOf(Term term) => Open is { } round
        ? new Accept(Self, term.Registry, term.Stamp, round.Id, round.Position, round.Entry) { Beyond = round.Beyond }
        : new Prepare(Self, term.Registry, term.Stamp);

    private bool IsLeftOut(RegisteredReplica one) => one.Incarnation != Self && Thrift.LeavesOut(one.ReplicaId);
}
