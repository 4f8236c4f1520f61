using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Storage;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// Asks the voters for commands at level linearizable. A read asks what they hold, and is answered by that where a
/// majority knows of no write under way. All else asks them to promise the keys as well: it is executed under a ballot,
/// and the voters are told at its end what to hold. That is CASPaxos (Rystsov 2018) with clocks for ballots, and the
/// entry of the keyspace for the accepted value; docs/internals/quorums.md has the argument.
/// </summary>
internal sealed class Proposer(
    ReplicaContext context,
    ClockReservation clock,
    Electorate electorate,
    QuorumEntries entries,
    Voter voter,
    Coordinator coordinator,
    ClientWrites writes)
{
    /// <summary>
    /// When a majority has answered, and not as it was hoped, the others are waited for so long: they may decide who
    /// has a key.
    /// </summary>
    private const long PatienceMs = 20;

    /// <summary>
    /// A question that no majority answers is asked anew after this; one for promises when its ballot is over.
    /// </summary>
    private const long SilenceMs = 200;

    /// <summary>The longest pause between two tries, by chance: some writes of others, each with a sync.</summary>
    private const int LongestPauseMs = 64;

    /// <summary>How many messages of one ballot may bring entries before it is given up.</summary>
    private const int MaxRefusalsAtOnce = 2;

    private readonly BallotKeys _keys = new(context, entries, writes);

    // Bounded by the connections of the node: each waits for one at most.
    private readonly List<QuorumRound> _open = [];
    private readonly List<QuorumRound> _leaving = [];
    private readonly List<QuorumRound> _ending = [];
    private QuorumRound? _later;
    private long _laterMs;

    /// <summary>True while something waits for the next flush.</summary>
    public bool NeedsFlush => _leaving.Count + _ending.Count > 0;

    /// <summary>
    /// In how many milliseconds <see cref="Check"/> has something to do that does not wait for a tick; null for none.
    /// </summary>
    public long? DueMs
    {
        get
        {
            long? due = _later is null ? null : _laterMs;
            foreach (var round in _open)
            {
                if (!round.IsSettled && (due is null || round.UntilMs < due))
                    due = round.UntilMs;
            }
            return due is { } at ? Math.Max(0, at - context.ElapsedMs) : null;
        }
    }

    /// <summary>
    /// The question that a command adds its keys to; null when its time is up, and nothing was executed.
    /// </summary>
    public QuorumRound? Join(Contention contention)
    {
        contention.SinceMs ??= context.ElapsedMs;
        if (context.ElapsedMs - contention.SinceMs >= context.Settings.QuorumTimeoutMs)
            return null;
        if (contention.Refusals <= MaxRefusalsAtOnce && contention.Obstacle == 0)
            return Join(_leaving, contention.AsksForPromise);
        if (_later is { IsFull: false })
            return _later;
        if (_later is { } full)
            _leaving.Add(full);
        // The more have asked in vain, the longer one of them has it for itself.
        var longest = Math.Min(LongestPauseMs, 2 << Math.Min(contention.Refusals, 5));
        _laterMs = context.ElapsedMs + 1 + (long)(entries.NextRandom() % (ulong)longest);
        return _later = new QuorumRound(isRead: true) { AsksForPromise = true };
    }

    /// <summary>
    /// Whether a command may be executed now on what a round has brought. Then it is, and <see cref="JoinHold"/>
    /// follows on the same turn.
    /// </summary>
    /// <param name="round">The round.</param>
    /// <param name="first">The first of the command's keys in it.</param>
    /// <param name="count">How many there are.</param>
    /// <param name="deletes">Whether the command deletes them, whatever they are.</param>
    public bool Admit(QuorumRound round, int first, int count, bool deletes)
    {
        if (round.Epoch != electorate.Epoch || round.Origin != context.Identity.Incarnation)
            return false;
        if (round.Collections.Count > 0 && !All(first, count, i => !_keys.MayLackMembers(round, round.Keys[i]!)))
            return false;
        if (!round.AsksForPromise)
            return _keys.IsDecided(round, 0) && All(first, count, i => _keys.IsDecided(round, i));
        if (round.HasEnded || !clock.MayStampBelow(round.Ballot.Limit) || !All(first, count, round.IsPromised))
            return false;
        for (var i = first; i < first + count; i++)
            round.Executed.Add(round.Keys[i]!);
        if (deletes)
            _keys.ConfirmAbsence(round, first, count);
        _keys.IsExecuting = true;
        return true;
    }

    /// <summary>Takes note that a round does not admit a command, which is to ask again.</summary>
    public void GiveUp(QuorumRound round, Contention contention)
    {
        if (round.Answers < round.Needed(ConsistencyLevel.Quorum))
            round.PendingVoters = electorate.Pending;
        if (!round.AsksForPromise)
        {
            contention.AsksForPromise = true;
            return;
        }
        End(round);
        contention.Refusals++;
        var obstacle = round.Obstacle;
        // The first stays the one to get past: others of the round, whose keys change hands, would begin the wait anew.
        if (obstacle == 0 || context.Clock.Last >= contention.Obstacle)
            (contention.Obstacle, contention.ObstacleSinceMs) = (obstacle, context.ElapsedMs);
        if (obstacle == 0)
            return;
        context.Counters.BallotsRefused++;
        // Its coordinator is gone, or slower than it may be; what it still writes is below what comes now.
        if (context.ElapsedMs - contention.ObstacleSinceMs >= context.Settings.BallotMs)
            context.Clock.Observe(contention.Obstacle);
    }

    /// <summary>Has the voters hold what was executed under a ballot, and what had to be written again.</summary>
    /// <returns>Null where there is nothing to hold.</returns>
    public QuorumRound? JoinHold(QuorumRound round, int first, int count)
    {
        if (!round.AsksForPromise)
            return null;
        _keys.IsExecuting = false;
        End(round);
        _keys.Confirm(round, first, count);
        var isWaiting = false;
        for (var i = first; i < first + count; i++)
        {
            var key = round.Keys[i]!;
            // A key without a promise is that of a refused command; another ballot of this node may have written it.
            if (!round.IsPromised(i) || !_keys.IsWritten(round, key))
            {
                round.Executed.Remove(key);
                continue;
            }
            isWaiting = true;
            // Also a key that was only written again: releasing it would let another ballot in before it is held.
            round.Executed.Add(key);
            round.Hold ??= coordinator.JoinEnd(round);
            round.Hold.AddOnce(key, valueBytes: 0);
            if (StorageKey.NamesMember(key))
                round.Hold.AddOnce(QuorumEntries.OwnerOf(key), valueBytes: 0);
        }
        return isWaiting ? round.Hold : null;
    }

    /// <summary>
    /// Ends the ballots under which commands were executed. Their last writes are in what leaves before.
    /// </summary>
    public void EndBallots()
    {
        _keys.IsExecuting = false;
        foreach (var round in _ending)
        {
            var rest = BallotKeys.Unwritten(round);
            if (round.Hold is { } hold)
                hold.Released.AddRange(rest);
            else
                Release(round, rest);
            round.HasEnded = true;
            _open.Remove(round);
        }
        _ending.Clear();
    }

    /// <summary>Sends the questions that wait.</summary>
    public void Ask()
    {
        foreach (var round in _leaving)
        {
            round.Origin = context.Identity.Incarnation;
            round.Epoch = electorate.Epoch;
            if (round.AsksForPromise)
            {
                var begin = context.Clock.Tick(context.NowMs);
                round.Ballot = new Ballot(begin, begin + HybridClock.Units(context.Settings.BallotMs));
                // A node that only reads has reserved no clocks, and may have to write what it reads.
                _ = clock.CoversOrExtend(round.Ballot.Limit);
            }
            round.Begin(coordinator.NextId(), electorate.Registry, electorate.Voters, electorate.Size);
            round.UntilMs = context.ElapsedMs + (round.AsksForPromise ? context.Settings.BallotMs : SilenceMs);
            _open.Add(round);
            var question = Compose(round);
            foreach (var one in round.Voters)
                Ask(one.Incarnation, question);
        }
        _leaving.Clear();
    }

    /// <summary>Goes on without those who do not answer, and asks again where it is time.</summary>
    public void Check()
    {
        foreach (var round in _open)
            round.IsSettled |= context.ElapsedMs >= round.UntilMs;
        // One that no command has come back for ends by itself.
        _open.RemoveAll(r => r.IsSettled && (!r.AsksForPromise || !clock.MayStampBelow(r.Ballot.Limit)));
        if (_later is null || context.ElapsedMs < _laterMs)
            return;
        _leaving.Add(_later);
        _later = null;
    }

    public void OnReport(QuorumReport report)
    {
        if (_open.Find(r => r.Id == report.Round && !r.IsSettled) is not { } round
            || round.Registry != electorate.Registry
            || electorate.Find(report.Replica) is not { } replica
            || report.Versions.Count != round.Count
            || (report.Promises.Count != 0 && report.Promises.Count != round.Count))
            return;
        context.Clock.Observe(report.Clock);
        entries.Merge(report.Count, report.Records);
        BallotKeys.NoteCollections(round, report);
        if (report.HasMore)
        {
            Ask(report.Replica, Compose(round));
            return;
        }
        round.Answer(replica, report.Versions, report.Promises);
        Settle(round);
    }

    /// <summary>Answers the questions to this replica's voter that had to wait for the disk.</summary>
    public void AnswerPromisable()
    {
        foreach (var question in voter.TakePromisable())
        {
            if (question.Replica == context.Identity.Incarnation)
                Ask(question.Replica, question);
            else if (voter.Report(question) is { } report)
                context.Outbox.SendAtOnce(question.Replica, report);
        }
    }

    private static QuorumRound Join(List<QuorumRound> rounds, bool asksForPromise)
    {
        if (rounds.FindLast(r => r.AsksForPromise == asksForPromise) is { IsFull: false } last)
            return last;
        var round = new QuorumRound(isRead: true) { AsksForPromise = asksForPromise };
        rounds.Add(round);
        return round;
    }

    private static bool All(int first, int count, Func<int, bool> condition)
    {
        for (var i = first; i < first + count; i++)
        {
            if (!condition(i))
                return false;
        }
        return true;
    }

    private void End(QuorumRound round)
    {
        if (!round.HasEnded && !_ending.Contains(round))
            _ending.Add(round);
    }

    private void Settle(QuorumRound round)
    {
        var isAsWanted = All(
            1, round.Count - 1, i => round.AsksForPromise ? round.IsPromised(i) : _keys.IsDecided(round, i));
        if (isAsWanted || round.Answers == round.Voters.Count)
            round.IsSettled = true;
        else if (round.Answers == round.Needed(ConsistencyLevel.Quorum))
            round.UntilMs = Math.Min(round.UntilMs, context.ElapsedMs + PatienceMs);
    }

    private void Release(QuorumRound round, IEnumerable<byte[]> keys)
    {
        var buffer = new RecordBuffer();
        foreach (var key in keys)
            QuorumEntries.AddName(ref buffer, key, clock: 0);
        var message = new QuorumHold(
            context.Identity.Incarnation, round.Registry, Round: 0, Number: 0, buffer.Count, buffer.Written)
        {
            Ballot = round.Ballot.Clock,
        };
        foreach (var one in round.Voters)
        {
            if (one.Incarnation == context.Identity.Incarnation)
                voter.Hold(message);
            else
                context.Outbox.SendAtOnce(one.Incarnation, message);
        }
    }

    private void Ask(IncarnationId replica, QuorumRead question)
    {
        if (replica != context.Identity.Incarnation)
            context.Outbox.SendAtOnce(replica, question);
        else if (voter.Report(question) is { } report)
            OnReport(report);
    }

    private QuorumRead Compose(QuorumRound round)
    {
        var buffer = new RecordBuffer();
        foreach (var key in round.Keys)
        {
            entries.AddQuestion(ref buffer, isFlush: key is null, key);
            if (key is not null && entries.IsCollection(key))
                round.Collections.Add(key);
        }
        return new QuorumRead(round.Origin, round.Registry, round.Id, buffer.Count, buffer.Written)
        {
            Ballot = round.Ballot,
        };
    }
}
