using KvStore.Core.Versioning;
using static KvStore.Core.Replication.Consensus.TermPhase;

namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// The proposer of Multi-Paxos, on the elected leader, with one undecided entry at a time. It asks for a term only when
/// it needs one, and goes through each <see cref="TermPhase"/>. docs/internals/consensus.md shows why it is safe.
/// </summary>
internal sealed partial class Proposer(
    ReplicaContext context,
    Peers peers,
    Electorate electorate,
    Leadership leadership,
    Tail tail,
    LargeEntries large,
    Voter voter,
    MutationStream stream,
    Takeovers takeovers,
    Ballot ballot)
{
    private Term? _term;

    /// <summary>The round that waits for a majority; null for none.</summary>
    public Round? Open => _term?.Phase.Open;

    /// <summary>The term in which rounds may be proposed; none while there is no such term.</summary>
    public VersionStamp Established => _term is { IsEstablished: true } term ? term.Stamp : VersionStamp.None;

    /// <inheritdoc cref="Quorum.PublishAllEntries"/>
    public bool MustPublish { get; set; }

    public Thrift Thrift { get; } = new();

    /// <summary>The promises for a term that has too few so far; null for no such term.</summary>
    public IEnumerable<Promise>? Promises => (_term?.Phase as Preparing)?.Promises.Values;

    public int Majority => electorate.Total.Majority;

    private IncarnationId Self => context.Identity.Incarnation;

    /// <summary>Asks the voters for a term, unless this replica has one or may not lead.</summary>
    public void Acquire()
    {
        EndIfOver();
        if (!context.NeedsMajority && leadership.IsLeading && TryBegin(claim: 0))
            Settle();
    }

    /// <summary>The term in which this replica has every earlier commit; null for none.</summary>
    public Term? TermForReads()
    {
        EndIfOver();
        return _term is { IsEstablished: true } && leadership.IsLeading ? _term : null;
    }

    /// <summary>Commits a change of the registry ahead of the clients' rounds. Null withdraws it.</summary>
    public void Decide(ReplicaRegistry? registry)
    {
        if (registry is not null)
            Acquire();
        _term?.Decision = registry is null ? null : (peers.Registry.Hash, registry);
    }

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
            case Promise promise when promise.Term == term.Stamp && term.Phase is Preparing(var promises):
                promises[from] = promise;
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
        while (_term is { } term ? Step(term) : IsTermDue() && TryBegin(context.Leader.Claim));
        var established = MayRunCommands() ? Established : VersionStamp.None;
        context.NeedsTick |= established != context.EstablishedTerm;
        context.EstablishedTerm = established;
    }

    /// <summary>Repeats overdue questions, and decides the tails that lost leaders have left.</summary>
    public void Tick()
    {
        // Asking all now and then finds the quickest majority.
        Hedge();
        if (_term is { Phase: Preparing or { Open: not null } } term)
        {
            if (term.Phase is Preparing(var promises))
                voter.Fetch(promises.Values);
            if (context.ElapsedMs >= term.RepeatAtMs || term.Registry != electorate.Registry)
                Ask(term, isRepeat: true);
        }
        else if (leadership.IsLeading && (IsTailLeft() || HasOutbiddingFollower()))
        {
            // With a term, such a tail is of a higher one.
            End();
            Acquire();
        }
    }

    /// <summary>Whether this replica or a live peer stores an entry that is not applied here.</summary>
    public bool IsTailLeft() => tail.Proposal is not null
        || peers.All.Any(peer => peer.Vote.Undecided.Number > tail.Committed && peers.IsLive(peer));

    private bool IsTermDue() => context.NeedsMajority && leadership.WantsTerm && takeovers.IsWithinBoundaries;

    private bool TryBegin(long claim)
    {
        if (_term is not null || !peers.Registrations.IsRegistered)
            return false;
        context.Clock.Observe(Math.Max(tail.Promised.Clock, context.Term?.Term.Clock ?? 0));
        _term = new Term(context.Reservation.Stamp(), electorate.Epoch) { Claim = claim };
        context.Counters.Terms++;
        Ask(_term);
        return true;
    }

    private bool MayRunCommands()
    {
        if (_term is not { IsEstablished: true, Claim: > 0 } term || context.Term is not { } record)
            return false;
        if (context.EstablishedTerm == term.Stamp)
            return true;
        // The followers count the leader's log as a copy without asking.
        var isCopy = record.LeaderVote == ReplicaId.None || ballot.VotesIn(record);
        return record.Term == term.Stamp && isCopy && takeovers.IsWithinBoundaries;
    }

    // It has promised a claimant that gave up, and votes again only in a later term.
    private bool HasOutbiddingFollower()
    {
        if (_term is not { Claim: > 0 } term)
            return false;
        var promised = peers.All.Where(peer => peer.Leader.Leader == Self && peers.IsLive(peer))
            .Select(static peer => peer.Vote.Promised).DefaultIfEmpty().Max();
        context.Clock.Observe(promised.Clock);
        return promised > term.Stamp;
    }

    private bool Step(Term term)
    {
        switch (term.Phase)
        {
            case Preparing(var promises):
                // A promise counts once this replica has fetched all that its voter had. One of them has each
                // acknowledged write, because any two majorities share a voter.
                return TryEndPreparing(term, [.. promises.Values.Where(voter.HasAllOf)]);
            case Prepared when term.Claim == 0:
                Propose(EmptyEntry());
                return true;
            case Prepared when takeovers.IsWithinBoundaries:
                stream.PublishPending();
                Propose(EmptyEntry(takeovers.RecordOf(term, tail.Committed + 1).ToReceipt()));
                return true;
            case { Open: { } round } when term.CountAcknowledging(round.Id) >= Majority:
                Commit(term, round);
                return true;
            case Idle when term.Decision is var (from, to) && from == peers.Registry.Hash:
                term.Decision = null;
                Propose(EmptyEntry(RegistryDecision.Encode(to)));
                return true;
            default:
                return false;
        }
    }

    private bool TryEndPreparing(Term term, List<Promise> reached)
    {
        if (reached.Count < Majority)
            return false;
        var recovered = NewestTail(reached);
        // The fence follows the newest tail of all, and may have kept writes out that any other one needs.
        if (term.Claim > 0 && (recovered != NewestTail(Promises!) || !takeovers.HaveAllWrites(reached, recovered)))
            return false;
        // A sync session brings no receipts, so this clock may be behind the last one.
        context.Clock.Observe(tail.CommittedClock);
        var round = recovered is null ? null : NextRound(recovered);
        term.EndPreparing(round, Majority);
        term.Reached = stream.Origins.Boundaries.Limit(
            reached.Select(static promise => promise.Position).Aggregate(VersionVector.Max));
        if (round is not null)
            Send(term, round);
        return true;
    }

    private Mutations? NewestTail(IEnumerable<Promise> promises) => promises.Select(static promise => promise.Tail)
        .Where(proposal => proposal?.Entry.First == tail.Committed + 1)
        .MaxBy(static proposal => proposal!.Term)?.Entry;

    private void EndIfOver()
    {
        if (_term is { } term && IsOver(term))
            End();
    }

    private bool IsOver(Term term)
    {
        if (IsOvertaken(term))
            return true;
        // A term belongs to one incarnation, and lasts only while that claims the leadership.
        if (!leadership.IsClaiming || term.Stamp.Incarnation != Self)
            return true;
        if (term.Claim != (context.NeedsMajority ? context.Leader.Claim : 0))
            return true;
        // Its record would follow that of a later term, and a third claimant could commit it.
        if (term.Stamp < context.Term?.Term)
            return true;
        // A promise that never counts, because its voter has failed, must not hold the election up.
        if (term is { Claim: > 0, Phase: Preparing(var promises) } && promises.Values.Any(IsOfFailedVoter))
            return true;
        // Voters that have lost a promise replace it by one above each voter's, which may be below this leader's.
        var mayVoterHaveRestarted = term.Registry != 0 && term.Registry != electorate.Registry;
        if (mayVoterHaveRestarted && electorate.Find(Self) is null)
            return true;
        // Its promises no longer count once the voters have changed, or this replica has promised a higher term.
        return term.Epoch != electorate.Epoch || term.Stamp < tail.Promised;
    }

    private bool IsOfFailedVoter(Promise promise) =>
        promise is { Tail: not null } && promise.Replica != Self && !peers.IsLive(peers.Find(promise.Replica));

    // True if another leader has committed, so the rounds of this one would be based on old data.
    private bool IsOvertaken(Term term) => Open?.Entry is { } entry
        ? tail.Committed >= entry.First
        : term.IsEstablished && tail.Committed != term.Committed;

    private void End()
    {
        Open?.State = RoundState.InDoubt;
        (_term, context.EstablishedTerm) = (null, VersionStamp.None);
    }
}
