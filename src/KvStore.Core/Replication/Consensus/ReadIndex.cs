using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consensus;

/// <summary>
/// Lets a follower serve linearizable reads from its own keyspace, as Raft's ReadIndex does. One question at a time
/// fetches the leader's position for all reads that arrived before it. The follower confirms the term itself, so among
/// three voters that takes one round trip. docs/internals/consensus.md shows why it is safe.
/// </summary>
public sealed class ReadIndex
{
    private readonly ReplicaContext _context;
    private readonly Registrations _registrations;
    private readonly Electorate _electorate;
    private readonly Leadership _leadership;
    private readonly Tail _tail;
    private readonly MutationStream _stream;
    private readonly Contents _contents;

    // The answers to the open question by sender; null for one that has not come.
    private readonly Dictionary<IncarnationId, ReadAnswer?> _answers = [];
    private (ReadQuestion Question, IncarnationId Leader, long SinceMs)? _open;
    private (ReadQuestion Question, ReadPosition Position)? _reached;

    // The result of SettledClock, until the next input or the next write of this replica.
    private (ulong Clock, long OwnNumber)? _settled;

    internal ReadIndex(
        ReplicaContext context,
        Registrations registrations,
        Electorate electorate,
        Leadership leadership,
        Tail tail,
        MutationStream stream,
        Contents contents)
    {
        (_context, _registrations, _electorate, _leadership) = (context, registrations, electorate, leadership);
        (_tail, _stream, _contents) = (tail, stream, contents);
    }

    /// <summary>The number of the next question. A read that arrives now needs this one or a later one.</summary>
    public long Next { get; private set; } = 1;

    /// <summary>The questions up to this number are answered or given up.</summary>
    public long Ended { get; private set; }

    /// <summary>False on the leader, and while the last question is overdue: reads then go to a round.</summary>
    public bool IsAvailable => IsServingFollower && !IsGivenUp;

    /// <summary>True if no question is in flight.</summary>
    public bool MayAsk => _open is null;

    private bool IsServingFollower => _leadership.Followed is not null && _context.Stage.IsServing;

    // A question that is given up stays open until its answers come.
    private bool IsGivenUp => _open?.Question.Number <= Ended;

    private IncarnationId Self => _context.Identity.Incarnation;

    private int Majority => _electorate.Total.Majority;

    /// <summary>Sends the next question, if <see cref="MayAsk"/>.</summary>
    public void Ask()
    {
        var question = new ReadQuestion(Self, _electorate.Registry, Next++);
        if (_leadership.Followed is not { } leader || question.Registry == 0)
        {
            Ended = question.Number;
            return;
        }

        _open = (question, leader, _context.RunningMs);
        _answers.Clear();
        _answers[leader] = null;
        if ((_electorate.IsVoting ? 1 : 0) + (_electorate.Find(leader) is null ? 0 : 1) < Majority)
        {
            foreach (var voter in _electorate.Voters)
                _answers[voter.Incarnation] = null;
            _answers.Remove(Self);
        }

        Send(question);
    }

    /// <summary>A confirmed and applied position for the reads that needed a question; null for none.</summary>
    public ReadPosition? PositionFor(long number)
    {
        if (_reached is not var (question, position) || question.Number < number)
            return null;
        // A position that an earlier incarnation reached says nothing about the present keyspace.
        return question.Replica == Self && _context.Stage.IsServing ? position : null;
    }

    /// <summary>Whether a storage key is as it was at that position, is durable, and has nothing expired.</summary>
    public bool IsCertain(ReadOnlySpan<byte> key)
    {
        var (position, ownNumber) = (_reached!.Value.Position, _stream.Origins.Pending.Last);
        if (_settled?.OwnNumber != ownNumber)
            _settled = (SettledClock(position), ownNumber);
        return _contents.Keyspace.IsSettled(key, _settled.Value.Clock, Math.Max(position.NowMs, _context.NowMs))
            && !(position.HoldsReads && _contents.Keyspace.CountMembers(key).Live > 0);
    }

    internal void Receive(ReadAnswer answer)
    {
        if (answer.Asker != Self || answer.Number != _open?.Question.Number)
            return;
        // A later position would only lengthen the wait.
        if (_answers.TryGetValue(answer.Replica, out var earlier) && earlier?.Position is null)
            _answers[answer.Replica] = answer;
    }

    /// <summary>Ends the open question once its outcome is known. Call it after each input.</summary>
    internal void Settle()
    {
        _settled = null;
        if (_open is not var (question, leader, _))
            return;
        if (_leadership.Followed != leader || question.Registry != _electorate.Registry)
        {
            End(question);
        }
        else if (_answers[leader] is { } answer)
        {
            if (answer.Registry != question.Registry || answer.Position is not { } position)
                End(question);
            else if (CountConfirming(answer.Term, question.Registry) >= Majority)
                EndIfReached(question, position);
            else if (!_answers.ContainsValue(null))
                End(question);
        }
    }

    /// <summary>Repeats an overdue question, and in the end leaves the waiting reads to the leader.</summary>
    internal void Tick()
    {
        if (_open is not var (question, leader, sinceMs) || _context.RunningMs - sinceMs < _context.Settings.OverdueMs)
            return;
        Send(question);
        if (_answers[leader]?.Position is { } position)
            _stream.Causality.Fetch(position.Applied, leader);
        if (_context.RunningMs - sinceMs >= _context.Times.PauseMs)
            Ended = Next++;
    }

    private void Send(ReadQuestion question)
    {
        foreach (var (peer, answer) in _answers)
        {
            if (answer?.Position is null)
                _context.Outbox.SendWithoutData(peer, question);
        }
    }

    private int CountConfirming(VersionStamp term, ulong registry)
    {
        var count = _electorate.MayVote(registry) && _tail.Promised <= term ? 1 : 0;
        foreach (var answer in _answers.Values)
        {
            if (answer is { Votes: true } && answer.Registry == registry && answer.Term <= term)
                count++;
        }
        return count;
    }

    private void EndIfReached(ReadQuestion question, ReadPosition position)
    {
        if (_tail.Committed < position.Committed.Number || !_stream.Causality.Covers(position.Applied))
            return;
        // The same number with an earlier clock is of an abandoned history.
        if (_tail.CommittedClock >= position.Committed.Clock)
            _reached = (question, position);
        End(question);
    }

    private void End(ReadQuestion question) => (_open, Ended) = (null, Math.Max(Ended, question.Number));

    // An origin stamps in the order of its numbers, so all that is here beyond a mark is above that mark's clock.
    private ulong SettledClock(ReadPosition position)
    {
        var (origins, collected) = (_stream.Origins, _context.Watermark.Collected);
        var own = position.Durable[Self];
        var clock = origins.Pending.Last > own.Number ? own.Clock : ulong.MaxValue;
        foreach (var (origin, progress) in origins.Others)
        {
            var mark = origin == _registrations.CommitOrigin ? position.Committed : position.Durable[origin];
            var isAhead = progress.Applied > mark.Number || progress.HoldsBeyond;
            if (isAhead && !collected[origin].IsClosed)
                clock = Math.Min(clock, mark.Clock);
        }

        return _stream.HasFlushBeyond || _contents.BackdatedClock > clock ? 0 : clock;
    }
}
