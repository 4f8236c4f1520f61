using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// Asks the voters for commands above level one, in two rounds, each one message to every voter for all commands that
/// wait. The first brings what a majority holds, and its clocks: what is written afterwards is newer than anything that
/// was answered before. The second has a majority hold what was read and written; it is left out where the first has
/// shown that one does. That is the register of Attiya, Bar-Noy and Dolev (1995) with several writers, and a clock in
/// the place of its query for a timestamp.
/// </summary>
internal sealed class Coordinator(
    ReplicaContext context, Electorate electorate, QuorumEntries entries, Voter voter, Origins origins)
{
    /// <summary>What was lost, or came to a voter that was not ready, is asked for again after this.</summary>
    private const long RepeatMs = 200;

    // Bounded by the connections of the node: each waits for one at most.
    private readonly List<QuorumRound> _open = [];
    private readonly List<QuorumRound> _leaving = [];
    private long _lastId;

    /// <summary>True while a question waits for the next flush.</summary>
    public bool NeedsFlush => _leaving.Count > 0;

    /// <summary>The question for what voters hold that leaves with the next flush.</summary>
    public QuorumRound JoinRead() => Join(isRead: true);

    /// <summary>
    /// Has the voters hold what a command has read and written. Null where enough of them do, as far as the round says
    /// that brought what it has read.
    /// </summary>
    /// <param name="read">That round.</param>
    /// <param name="first">The first of the command's keys in it.</param>
    /// <param name="count">How many there are.</param>
    /// <param name="level">How many voters are enough.</param>
    /// <param name="hasWritten">Whether the command may have written.</param>
    public QuorumRound? JoinHold(QuorumRound read, int first, int count, ConsistencyLevel level, bool hasWritten)
    {
        var unheld = new List<byte[]>();
        for (var i = -1; i < count; i++)
        {
            var at = i < 0 ? 0 : first + i;
            var version = entries.VersionOf(isFlush: at == 0, read.Keys[at]);
            if (version == VersionStamp.None
                || (read.Registry == electorate.Registry && read.IsHeld(at, version, level)))
                continue;
            hasWritten = true;
            // What this replica has written itself is known by its number.
            if (version.Incarnation != context.Identity.Incarnation && read.Keys[at] is { } key)
                unheld.Add(key);
        }
        if (!hasWritten)
            return null;
        var hold = Join(isRead: false, unheld.Sum(key => (long)key.Length + entries.SizeOf(key)));
        foreach (var key in unheld)
            hold.AddOnce(key, entries.SizeOf(key));
        hold.Raise(level);
        return hold;
    }

    /// <summary>
    /// Has the voters hold what was written under a ballot, where their promises still stand. It leaves with the next
    /// flush.
    /// </summary>
    public QuorumRound JoinEnd(QuorumRound ballot)
    {
        var hold = new QuorumRound(isRead: false) { Ballot = ballot.Ballot, Epoch = ballot.Epoch };
        hold.Raise(ConsistencyLevel.Linearizable);
        _leaving.Add(hold);
        return hold;
    }

    /// <summary>A number for a round, which no other has.</summary>
    public long NextId() => ++_lastId;

    /// <summary>Sends the questions that wait. Behind the mutations that they are about.</summary>
    public void Flush()
    {
        foreach (var round in _leaving)
        {
            if (!round.IsRead && round.Bytes > context.Settings.LongestMessageBytes)
            {
                round.Failure = $"ERR read repair of {round.Bytes} bytes exceeds the message size: "
                    + "read less data at a time; a write may or may not have been applied";
                continue;
            }
            round.Origin = context.Identity.Incarnation;
            round.Number = origins.AppliedOf(round.Origin);
            round.UntilMs = context.ElapsedMs + context.Settings.QuorumTimeoutMs;
            _open.Add(round);
            Ask(round);
        }
        _leaving.Clear();
        TakeOwn();
    }

    /// <summary>Asks again for what did not come, and gives up what took too long.</summary>
    public void Check()
    {
        foreach (var round in _open)
        {
            if (round.IsDone)
                continue;
            // What this replica had was given up, and what it has executed with it.
            if (context.ElapsedMs >= round.UntilMs || round.Origin != context.Identity.Incarnation)
                round.Failure = Describe(round);
            else if (context.ElapsedMs >= round.RepeatMs)
                Ask(round);
        }
        _open.RemoveAll(static r => r.IsDone);
        TakeOwn();
    }

    public void OnReport(QuorumReport report)
    {
        if (Find(report.Round) is not { IsRead: true } round
            || electorate.Find(report.Replica) is not { } replica
            || report.Versions.Count != round.Count)
            return;
        // Also above what the question did not name, such as the members of a collection that a string replaces.
        context.Clock.Observe(report.Clock);
        entries.Merge(report.Count, report.Records);
        if (report.HasMore)
            context.Outbox.SendAtOnce(report.Replica, Compose(round));
        else
            round.Answer(replica, report.Versions);
    }

    public void OnHeld(QuorumHeld held)
    {
        if (Find(held.Round) is not { IsRead: false } round || electorate.Find(held.Replica) is not { } replica)
            return;
        round.Acknowledge(replica, held.Refused);
        if (round.IsOutvoted)
            round.Failure = Describe(round);
    }

    /// <summary>Counts what this replica's own voter has on its disk by now.</summary>
    public void TakeOwn()
    {
        foreach (var answer in voter.TakeOwn())
            OnHeld(answer);
    }

    // What comes under another registry than the present one could bring back what all have agreed to be gone, and is
    // asked for anew.
    private QuorumRound? Find(long id) => _open.Find(
        r => r.Id == id
            && !r.IsDone
            && r.Registry == electorate.Registry
            && r.Origin == context.Identity.Incarnation);

    // One command that asks for more than a message holds fails alone.
    private QuorumRound Join(bool isRead, long bytes = 0)
    {
        var last = _leaving.FindLast(r => r.IsRead == isRead && r.Ballot.IsNone);
        if (last is { IsFull: false } && last.Bytes + bytes <= context.Settings.LongestMessageBytes)
            return last;
        var round = new QuorumRound(isRead);
        _leaving.Add(round);
        return round;
    }

    private void Ask(QuorumRound round)
    {
        round.RepeatMs = context.ElapsedMs + RepeatMs;
        // The promises were given by a majority of others.
        if (!round.Ballot.IsNone && round.Epoch != electorate.Epoch)
        {
            round.Failure = Describe(round);
            return;
        }
        if (round.Registry != electorate.Registry)
            round.Begin(NextId(), electorate.Registry, electorate.Voters, electorate.Size);
        var question = Compose(round);
        foreach (var one in round.Voters)
        {
            if (round.HasAnswered(one))
                continue;
            if (one.Incarnation != context.Identity.Incarnation)
                context.Outbox.SendAtOnce(one.Incarnation, question);
            else if (question is QuorumHold hold)
                voter.Hold(hold);
            else if (voter.Report((QuorumRead)question) is { } report)
                OnReport(report);
        }
    }

    private PeerMessage Compose(QuorumRound round)
    {
        var buffer = new RecordBuffer();
        if (!round.Ballot.IsNone)
        {
            foreach (var key in round.Keys.Skip(1))
                QuorumEntries.AddName(ref buffer, key, round.Ballot.Clock);
            foreach (var key in round.Released)
                QuorumEntries.AddName(ref buffer, key, clock: 0);
            return new QuorumHold(
                round.Origin, round.Registry, round.Id, round.Number, buffer.Count, buffer.Written)
            {
                Ballot = round.Ballot.Clock,
            };
        }
        foreach (var key in round.Keys)
        {
            if (round.IsRead)
                entries.AddQuestion(ref buffer, isFlush: key is null, key);
            else
                entries.AddEntry(ref buffer, isFlush: key is null, key);
        }
        return round.IsRead
            ? new QuorumRead(round.Origin, round.Registry, round.Id, buffer.Count, buffer.Written)
            : new QuorumHold(
                round.Origin, round.Registry, round.Id, round.Number, buffer.Count, buffer.Written);
    }

    private string Describe(QuorumRound round)
    {
        round.PendingVoters = electorate.Pending;
        var needed = $"{round.Needed(round.Level)} of {round.Size} voters";
        return round.IsRead
            ? $"NOQUORUM needed replies from {needed}, got: {round.DescribeAnswers()}; not applied"
            : $"TIMEOUT needed acknowledgements from {needed}, got: {round.DescribeAnswers()}; "
                + "it may or may not have been applied";
    }
}
