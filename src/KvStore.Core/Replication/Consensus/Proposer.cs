using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// The proposer of Multi-Paxos, on the elected leader, with one undecided entry at a time. It asks for a term only when
/// it needs one. docs/internals/consensus.md has the safety argument.
/// <list type="number">
/// <item>A majority promises the term, and this replica catches up with it.</item>
/// <item>It commits the tail of the highest term among them, and then an empty entry.</item>
/// <item>From then on it commits the rounds that it is given.</item>
/// </list>
/// </summary>
internal sealed class Proposer(
    ReplicaContext context,
    Peers peers,
    Electorate electorate,
    Leadership leadership,
    Tail tail,
    LargeEntries large,
    OutOfOrderWrites outOfOrder,
    RenewedValues renewed,
    Voter voter,
    MutationStream stream)
{
    /// <summary>A question that was lost, or came to a voter that was not ready, is repeated after this.</summary>
    private const long RepeatMs = 200;

    private Term? _term;
    private long _lastRound;
    private bool _isRecovering;

    /// <summary>The round that waits for a majority; null for none.</summary>
    public Round? Open { get; private set; }

    /// <summary>The term in which rounds may be proposed; none while there is no such term.</summary>
    public VersionStamp Established => _term is { IsEstablished: true } term ? term.Stamp : VersionStamp.None;

    /// <inheritdoc cref="Quorum.PublishEntriesWhile"/>
    public Func<bool> MustPublish { get; set; } = static () => false;

    public int Majority => (electorate.Size / 2) + 1;

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Asks the voters for a term, unless this replica has one or may not lead.</summary>
    public void Acquire()
    {
        EndIfOver();
        if (_term is not null || !leadership.IsLeading || !peers.Registrations.IsRegistered)
            return;
        context.Clock.Observe(tail.Promised.Clock);
        _term = new Term(context.Reservation.Stamp(), electorate.Epoch);
        context.Counters.Terms++;
        Ask();
        Settle();
    }

    /// <summary>Asks the voters to store an entry, or only to confirm the term.</summary>
    public Round Propose(Mutations? entry, Action<Mutations, Action<Mutations>>? commit = null)
    {
        CorruptStateException.ThrowUnless(
            _term is { Promises: null } && Open is null && (entry is null || entry.First == tail.Committed + 1),
            "An entry was proposed without a term, or before the last one was decided.");

        // The voters need what the position names.
        stream.PublishPending();
        var round = Open = new Round(++_lastRound, leadership.Causality.Position(), entry)
        {
            Beyond = outOfOrder.Held(),
            StartedMs = context.ElapsedMs,
            Commit = commit,
        };
        Ask();

        // Even a leader that cannot vote stores the entry, which keeps tombstones from being collected above it.
        if (entry is not null)
            tail.Accept(new Proposal(_term!.Stamp, entry));
        return round;
    }

    /// <summary>Commits a change of the registry ahead of the clients' rounds. Null withdraws it.</summary>
    public void Decide(ReplicaRegistry? registry)
    {
        if (registry is not null)
            Acquire();
        _term?.Decision = registry is null ? null : (peers.Registry.Hash, registry);
    }

    /// <summary>Whether every voter has applied a round. For an entry, only a later round shows that.</summary>
    public bool IsEverywhere(Round round) =>
        _term?.CountAcknowledging(round.Entry is null ? round.Id : round.Id + 1) >= electorate.Everyone;

    /// <summary>Whether a voter has acknowledged the last round of the current term.</summary>
    public bool HasAcknowledged(RegisteredReplica one) =>
        _term?.Acknowledged.GetValueOrDefault(one.ReplicaId) == _lastRound;

    public void Receive(QuorumMessage answer)
    {
        EndIfOver();
        if (_term is not { } term
            || answer.Registry != term.Registry
            || electorate.Find(answer.Replica) is not { ReplicaId: var from })
            return;
        switch (answer)
        {
            case Outbid when answer.Term > term.Stamp:
                context.Clock.Observe(answer.Term.Clock);
                context.Counters.Outbid++;
                End();
                break;
            case Promise promise when promise.Term == term.Stamp:
                term.Promises?[from] = promise;
                break;
            case Accepted accepted when accepted.Term == term.Stamp:
                term.Acknowledged[from] = Math.Max(term.Acknowledged.GetValueOrDefault(from), accepted.Round);
                break;
            default:
                break;
        }
    }

    /// <summary>Takes every step that the answers and the applied mutations allow. Call it after each input.</summary>
    public void Settle()
    {
        do
        {
            while (voter.OwnAnswers.TryDequeue(out var answer))
                Receive(answer);
            EndIfOver();
        }
        while (_term is { } term && Step(term));
    }

    /// <summary>Repeats overdue questions, and decides the tails that lost leaders have left.</summary>
    public void Tick()
    {
        EndIfOver();
        if (_term is { } term && (term.Promises is not null || Open is not null))
        {
            foreach (var promise in term.Promises?.Values ?? Enumerable.Empty<Promise>())
            {
                leadership.Causality.Fetch(promise.Position, promise.Replica);
                outOfOrder.Fetch(promise.Replica, promise.Beyond);
                renewed.FetchCommitted(promise.Replica, tail.Committed);
            }

            if (context.ElapsedMs >= term.RepeatAtMs || term.Registry != electorate.Registry)
                Ask(isRepeat: true);
        }
        else if (leadership.IsLeading && IsTailLeft())
        {
            // With a term, such a tail is of a higher one.
            End();
            Acquire();
        }
    }

    /// <summary>Whether this replica or a live peer stores an entry that is not applied here.</summary>
    public bool IsTailLeft() => tail.Proposal is not null
        || peers.All.Any(peer => peer.Vote.Undecided.Number > tail.Committed && leadership.IsAlive(peer.Replica));

    private bool Step(Term term)
    {
        if (Open is { } round)
        {
            if (term.CountAcknowledging(round.Id) < Majority)
                return false;
            Commit(round);
            term.IsEstablished |= !_isRecovering;
            return true;
        }

        if (term.IsEstablished)
            return ProposeDecision(term);
        Mutations? recovered = null;
        if (term.Promises is { } promises)
        {
            var reached = promises.Values.Where(IsReached).ToList();
            if (reached.Count < Majority)
                return false;
            recovered = reached.Select(static promise => promise.Tail)
                .Where(proposal => proposal?.Entry.First == tail.Committed + 1)
                .MaxBy(static proposal => proposal!.Term)?.Entry;
            term.Promises = null;
            // A sync session brings no receipts, so this clock may be behind the last one.
            context.Clock.Observe(tail.CommittedClock);
        }

        _isRecovering = recovered is not null;
        Propose(recovered ?? EmptyEntry());
        return true;
    }

    private bool IsReached(Promise promise) =>
        leadership.Causality.Covers(promise.Position) && outOfOrder.Covers(promise.Replica, promise.Beyond)
        && renewed.HasCommitted(promise.Replica, tail.Committed)
        && renewed.TryGather(promise.Replica, promise.Tail?.Entry);

    private bool ProposeDecision(Term term)
    {
        if (term.Decision is not var (from, to) || from != peers.Registry.Hash)
            return false;
        term.Decision = null;
        Propose(EmptyEntry(RegistryDecision.Encode(to)));
        return true;
    }

    private Mutations EmptyEntry(ReadOnlySpan<byte> receipt = default)
    {
        var (origin, records) = (peers.Registrations.CommitOrigin, new RecordBuffer());
        records.Add(EntryRecord.OfReceipt(context.Reservation.Stamp() with { Incarnation = origin }, receipt), origin);
        return new Mutations(origin, tail.Committed + 1, Count: 1, records.Take());
    }

    private void Commit(Round round)
    {
        (Open, round.State) = (null, RoundState.Committed);
        context.Counters.Rounds++;
        if (round.Entry is not { } entry)
            return;
        if (round.Commit is { } commit)
            commit(entry, Apply);
        else
            Apply(entry);
        _term!.Committed = entry.Last;
    }

    private void Apply(Mutations entry)
    {
        var isPublished = entry.Records.Length <= context.Settings.MessageBytes
            || context.ActiveProtocol < ProtocolVersion.LastingFaults || MustPublish();
        var term = _term!.Stamp;
        stream.Commit(entry, isPublished);
        if (isPublished)
            return;
        foreach (var peer in peers.All)
        {
            if (electorate.Find(peer.Replica) is null)
                stream.SendCommitted(peer.Replica, entry);
            else
                large.SendDecided(peer, new Proposal(term, entry));
        }
    }

    private void Ask(bool isRepeat = false)
    {
        var term = _term!;
        // A voter that restarts may have lost data, and with it its answer.
        if (term.Registry != electorate.Registry)
        {
            term.Promises?.Clear();
            term.Acknowledged.Clear();
        }

        term.RepeatAtMs = context.ElapsedMs + RepeatMs;
        term.Registry = electorate.Registry;
        QuorumMessage question = Open is { } round
            ? new Accept(Self, term.Registry, term.Stamp, round.Id, round.Position, round.Entry)
            {
                Beyond = round.Beyond,
            }
            : new Prepare(Self, term.Registry, term.Stamp);
        foreach (var one in electorate.Voters)
        {
            if (term.Promises?.ContainsKey(one.ReplicaId) ?? HasAcknowledged(one))
                continue;
            if (one.Incarnation != Self)
                large.Send(one.Incarnation, question, isRepeat);
            else if (question is Accept accept)
                voter.OnAccept(accept);
            else
                voter.OnPrepare((Prepare)question);
        }
    }

    private void EndIfOver()
    {
        if (_term is not { } term)
            return;

        // Another leader has committed, so the rounds of this one would be based on old data.
        var isOvertaken = Open?.Entry is { } entry
            ? tail.Committed >= entry.First
            : term.IsEstablished && tail.Committed != term.Committed;
        if (isOvertaken
            || !leadership.IsClaiming
            || term.Stamp.Incarnation != Self
            || term.Epoch != electorate.Epoch
            || term.Stamp < tail.Promised)
            End();
    }

    private void End()
    {
        Open?.State = RoundState.InDoubt;
        (_term, Open) = (null, null);
    }
}
