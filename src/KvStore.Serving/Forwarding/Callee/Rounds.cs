using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Callee;

// A draft can change state outside the keyspace. Its own commands see the changes at once. For all others:
// * Changes of indexes, aliases and libraries take effect on each replica that applies the entry, which carries them
//   (DefinitionRecord). The reply also waits for DefinitionQuorum.
// * Messages and keyspace events are sent when the draft's own leader commits the entry.
// * SCRIPT FLUSH, and the pinning by SCRIPT LOAD, take effect when the round succeeds. The receipt has no replies, so a
//   later leader answers TIMEOUT.
// * Commands that change users or settings run on the client's node, after the commit.
//
// A draft that is never committed affects only statistics and caches: its scripts stay compiled, a library's local
// variables may change, and after a flush the leader builds its indexes again.
//
// A blocked command waits in the leader's queues, and is served in the draft that makes its key ready. One from another
// node is served in the first draft after that node has answered the offer.

/// <summary>
/// Runs the leader's requests above level leader. All that wait run in one draft, and their replies leave when the
/// voters have committed it. The next round begins only then. Used on the store's turn.
/// </summary>
internal sealed partial class Rounds
{
    private readonly Replica _replica;
    private readonly Sequencer _sequencer;
    private readonly LinkTransport _transport;
    private readonly RunningTransaction _running;
    private readonly WaiterRunner _waiters;
    private readonly DraftRunner _draft;

    // A session has one request at a time, so the links' sessions bound these.
    private readonly List<(RemoteSession Session, long SinceMs)> _waiting = [];
    private readonly Queue<RemoteSession> _served = new();
    private readonly List<(RemoteSession Session, RunOutcome Outcome, Round Round, long SinceMs)> _awaitingAll = [];
    private readonly List<(RemoteSession Session, RunOutcome Outcome)> _awaitingDefinitions = [];
    private (Round Round, List<(RemoteSession Session, RunOutcome? Outcome)> Ran, long SinceMs)? _open;
    private bool _asksAll;
    private bool _hasAnswered;

    public Rounds(
        Replica replica, LinkTransport transport, RunningTransaction running, WaiterRunner waiters,
        BatchExecutor execute, CommandParts parts)
    {
        (_replica, _transport, _running, _waiters) = (replica, transport, running, waiters);
        _sequencer = replica.Quorum.Sequencer;
        _draft = new(replica, _sequencer, running, execute, parts.Budget);
        (_limits, _ready, _cold) = (parts.BatchLimits, parts.Ready, parts.Waits.ColdKeys);
        _removals = parts.Removals;
    }

    /// <summary>True if the last round had several requests, whose clients may be about to send their next.</summary>
    public bool ExpectsRequests { get => field && _open is null; private set; }

    public bool HasWork => _waiting.Count > 0 || _waiters.HasReadyForRound || _asksAll;

    private long NowMs => _replica.Groups.RunningMs;

    private DueFields DueFields => field ??= new(_replica);

    /// <summary>Queues a request that has arrived, or a blocked one whose wait is over.</summary>
    public void Add(RemoteSession session)
    {
        // The receipt of a waiter that was served must be in the entry that has its writes.
        if (_replica.Scope.IsDrafting)
            _served.Enqueue(session);
        else
            _waiting.Add((session, NowMs));
    }

    /// <summary>Answers the requests of a round that has ended, and asks for more. Call it after each input.</summary>
    public void Settle()
    {
        if (_open is { Round.State: not RoundState.Open } ended)
        {
            (_open, _hasAnswered, ExpectsRequests) = (null, ended.Ran.Count > 0, ended.Ran.Count + _waiting.Count > 1);
            _running.EndRound(hasSucceeded: ended.Round.State != RoundState.InDoubt);
            foreach (var (session, outcome) in ended.Ran)
                Answer(session, outcome, ended.Round);
        }

        if (_awaitingAll.Count > 0)
            AnswerWhereEverywhere();
        if (_awaitingDefinitions.Count > 0)
            AnswerWhereConfirmed();
        if (!HasWork)
            return;
        if (!_replica.Leadership.HasRole)
            SendOn();
        else if (MayBegin())
            _transport.RequestFlush();
    }

    /// <summary>Runs a round if there is work and the last one is decided. Call it before flushing links.</summary>
    public void Run()
    {
        // The replies leave first, so that their clients can join this round.
        var hasAnswered = _hasAnswered;
        _hasAnswered = false;
        DropClosed();
        if (_replica.Data.Writes.IsEvictionPaused)
            RenewWaitsForRoom();
        if (hasAnswered || _open is not null)
            return;
        if (!HasWork || !MayBegin())
            return;
        var hearsAll = _sequencer.HearsVoters(ConsistencyLevel.All);
        // Large writes may fill each round, so the light requests go first.
        if (_draft.IsFilledByWrite)
            _waiting.AddRange(Take(_waiting, static w => w.Session.IsHeavyWrite));
        _running.ClearRound();
        _draft.Begin(MayWrite());
        RenewWaitsForRoom();
        var culprit = RunWaiting(hearsAll);
        _sequencer.ConfirmExpiries();
        if (_draft.IsOverfull)
            Discard(culprit ?? _draft.Ran[^1].Session);
        else
            Propose();
        Settle();
    }

    /// <summary>Fails the requests that have waited too long for the voters.</summary>
    public void Tick()
    {
        EndWaitsWithoutVoters();
        var dueMs = NowMs - _replica.Administration.Settings.QuorumTimeoutMs - _replica.Disks.PatienceMs;
        foreach (var (session, _) in Take(_waiting, w => IsDue(w.Session, w.SinceMs)))
            Fail(session, mayHaveRun: session.Request!.Value.IsRepeat);
        DropClosed();
        foreach (var held in Take(_awaitingAll, held => IsDue(held.Session, held.SinceMs)))
            Fail(held.Session, mayHaveRun: true);
        if (_open is { } open && open.SinceMs <= dueMs)
        {
            foreach (var (session, _) in Take(open.Ran, ran => IsDue(ran.Session, open.SinceMs)))
                Fail(session, mayHaveRun: open.Round.Entry is not null || session.Request?.IsRepeat == true);
        }

        // A voter that has missed a round acknowledges it with a later one.
        _asksAll = _awaitingAll.Count > 0;

        bool IsDue(RemoteSession session, long sinceMs)
        {
            if (sinceMs > dueMs)
                return false;
            // Voters that are alive and busy will still answer.
            return sinceMs <= dueMs - _replica.Health.QuorumPatienceMs || !HasVoters(session);
        }
    }

    // Returns the request that has made the draft too large, if any.
    private RemoteSession? RunWaiting(bool hearsAll)
    {
        var (kept, culprit) = (0, RunServed());
        var count = _waiting.Count;
        for (var i = 0; i < count; i++)
        {
            var session = _waiting[i].Session;
            // That is no wait for the voters, so its timeout starts again.
            if (_draft.IsFull && HearsEnoughFor(session, hearsAll))
            {
                _waiting[kept++] = (session, NowMs);
                continue;
            }

            if (culprit is not null || AwaitsRoom(session) || !MayRun(_waiting[i], hearsAll))
            {
                _waiting[kept++] = _waiting[i];
                continue;
            }

            if (TryPark(session))
                continue;
            // It queues again, because slices may fill each round, and the voters are not what it waits for.
            if (DueFields.RunSlice(session.Commands, session.Commands.Count, session.Session))
            {
                _waiting.Add((session, NowMs));
                continue;
            }

            _draft.Run(session);
            culprit = _draft.IsOverfull ? session : RunServed();
        }

        _waiting.RemoveRange(kept, count - kept);
        return culprit;
    }

    // In a round such a request would get a receipt without replies, and its repeat could no longer run.
    private void DropClosed()
    {
        while (_waiting.Find(static w => w.Session.Session.Closing).Session is { } session)
        {
            _waiting.RemoveAll(w => w.Session == session);
            session.Abandon(error: null);
        }
    }

    private bool MayWrite() =>
        _waiters.HasReadyForRound || _waiting.Exists(static w => w.Session.Request!.Value.MayWrite);

    private bool MayBegin()
    {
        if (!_sequencer.TryPrepare())
            return false;
        if (MayWrite() && !_sequencer.TryReserve())
            return false;
        if (_waiters.HasReadyForRound || _asksAll)
            return true;
        return _waiting.Exists(w => MayRun(w, NeedsAll(w.Session) && _sequencer.HearsVoters(ConsistencyLevel.All)));
    }

    // Whether a request can join a round now.
    private bool MayRun((RemoteSession Session, long SinceMs) request, bool hearsAll)
    {
        var remote = request.Session;
        if (!HearsEnoughFor(remote, hearsAll))
            return false;
        if (_replica.Data.Writes.IsEvictionPaused && AwaitsRoom(remote))
            return false;
        if (remote.Session.Continuation is not null)
            return true;
        // A request lets earlier waiters go first, but leaves half of its time to the voters.
        var patienceMs = Math.Min(Offer.PatienceMs, _replica.Administration.Settings.QuorumTimeoutMs / 2);
        if (NowMs - request.SinceMs > patienceMs)
            return true;
        return !_waiters.WouldBeOvertakenBy(remote.Commands, remote.Session.Database);
    }

    // Each draft begins with a slice of evictions. That is no wait for the voters, so the timeout starts again.
    private void RenewWaitsForRoom()
    {
        for (var i = 0; _replica.Data.Writes.IsMakingRoom && i < _waiting.Count; i++)
        {
            if (AwaitsRoom(_waiting[i].Session))
                _waiting[i] = (_waiting[i].Session, NowMs);
        }
    }

    private bool AwaitsRoom(RemoteSession remote)
    {
        if (!_replica.Data.Writes.IsMakingRoom)
            return false;
        if (remote is not { Request.MayWrite: true, Session.Continuation: null })
            return false;
        return EvictionWaits.MayGrow(remote.Commands, remote.Session.Transaction);
    }

    // Returns the last one if the draft is too large now.
    private RemoteSession? RunServed()
    {
        _waiters.Serve();
        RemoteSession? last = null;
        while (_served.TryDequeue(out var session))
            _draft.Run(last = session);
        return _draft.IsOverfull ? last : null;
    }

    private void Propose()
    {
        var hasEntry = _sequencer.HasWritten || _draft.NeedsEntry || _running.HasRoundMessages;
        if (hasEntry || _draft.Ran.Count > 0 || _asksAll)
        {
            var receipts = hasEntry ? (ReadOnlyMemory<byte>?)_draft.DraftedReceipts.ToArray() : null;
            var asksAll = _awaitingAll.Count > 0 || _draft.Ran.Exists(static ran => NeedsAll(ran.Session));
            _open = (_sequencer.Propose(receipts, OnCommitted, asksAll), _draft.Ran, NowMs);
        }
        else
        {
            _sequencer.Discard();
        }

        _asksAll = false;
    }

    // The others are repeated, because their replies may depend on writes that are undone.
    private void Discard(RemoteSession culprit)
    {
        _sequencer.Discard();
        _running.DiscardRound();
        foreach (var (session, _) in _draft.Ran)
        {
            if (session == culprit)
                session.Abandon(Errors.EntryTooLong(_sequencer.MaxEntryBytes));
            else
                session.Abandon(error: null);
        }

        while (_served.TryDequeue(out var served))
            served.Abandon(error: null);
    }

    private void OnCommitted(Mutations entry)
    {
        _draft.OnCommitted(entry);
        _running.CommitRound(entry);
    }

    private static bool NeedsAll(RemoteSession session) => session.Request?.Level == ConsistencyLevel.All;

    private static bool HearsEnoughFor(RemoteSession session, bool hearsAll) => hearsAll || !NeedsAll(session);

    private static List<T> Take<T>(List<T> items, Predicate<T> matches)
    {
        var taken = items.FindAll(matches);
        items.RemoveAll(matches);
        return taken;
    }
}
