using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.LogItems;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Replication.Streams;
using KvStore.Core.Versioning;

namespace KvStore.Core.Replication.Consistency;

/// <summary>
/// Answers the questions of coordinators, this replica's own included. What it says that it holds is on its disk, under
/// every fsync policy: a majority that forgets with a power cut would be none.
/// </summary>
internal sealed class Voter(
    ReplicaContext context,
    LogQueue log,
    Durability durability,
    Electorate electorate,
    QuorumEntries entries,
    Origins origins,
    VoterPromises promises)
{
    /// <summary>
    /// Questions that wait for mutations that are still on their way. The oldest make room: their coordinators have
    /// given up, or ask again.
    /// </summary>
    private const int MaxWaiting = 1024;

    private readonly List<QuorumHold> _waiting = [];
    private readonly List<QuorumHeld> _own = [];

    // Their promises wait until a power cut would leave them.
    private readonly List<QuorumRead> _unpromised = [];

    // Held, and to be told when it is on the disk: what was written since the last sync began, what that one syncs, and
    // what a start would not yet miss.
    private readonly List<Receipt> _written = [];
    private readonly List<Receipt> _syncing = [];
    private readonly List<Receipt> _synced = [];

    /// <summary>Whether a coordinator waits for what was written to be synced, whatever the policy.</summary>
    public bool AwaitsSync => _written.Count + _syncing.Count + _synced.Count + _unpromised.Count > 0;

    /// <summary>
    /// What this replica holds of what is asked for, and promises; null where it does not vote, or has to write first.
    /// </summary>
    public QuorumReport? Report(QuorumRead question)
    {
        if (!electorate.MayVote(question.Registry))
            return null;
        promises.Check();
        if (!question.Ballot.IsNone && !promises.MayGive(question.Ballot))
        {
            if (_unpromised.Count == MaxWaiting)
                _unpromised.RemoveAt(0);
            _unpromised.Add(question);
            return null;
        }
        var versions = new VersionStamp[question.Count];
        var newer = new RecordBuffer();
        var hasMore = false;
        var given = new KeyPromise[question.Count];
        var hasPromises = false;
        var covered = promises.Covered;
        var rest = question.Records.Span;
        for (var i = 0; i < question.Count; i++)
        {
            var asked = EntryRecord.Read(ref rest, IncarnationId.None);
            var isFlush = asked.Kind == RecordKind.Flush;
            var held = entries.VersionOf(isFlush, asked.Key);
            // What was collected was synced everywhere.
            var known = held == VersionStamp.None && !isFlush ? entries.Absent : held;
            versions[i] = durability.IsSynced(held) ? known : VersionStamp.None;
            if (!isFlush)
                given[i] = promises.Give(asked.Key, question.Replica, question.Ballot, known, covered);
            hasPromises |= given[i] != default;
            if (held <= asked.Version)
                continue;
            if (newer.Length < context.Settings.MessageBytes)
                entries.AddEntry(ref newer, isFlush, asked.Key);
            else
                hasMore = true;
        }
        if (!hasMore && question.Replica != context.Identity.Incarnation)
            hasMore = !entries.TryAddUnseenCollections(ref newer, question, context.Settings.LongestMessageBytes);
        if (question.Replica != context.Identity.Incarnation)
            entries.AddRenewals(ref newer, question, context.Settings.MessageBytes);
        return new QuorumReport(
            context.Identity.Incarnation,
            question.Round,
            context.Clock.Last,
            versions,
            hasMore,
            newer.Count,
            newer.Written) { Promises = hasPromises ? given : [] };
    }

    /// <summary>
    /// The questions whose promises had to wait for the disk, and need no longer: to be asked again.
    /// </summary>
    public List<QuorumRead> TakePromisable()
    {
        var ready = _unpromised.FindAll(q => promises.MayGive(q.Ballot));
        _unpromised.RemoveAll(ready.Contains);
        return ready;
    }

    /// <summary>Takes in what a coordinator wants held, and answers when it is on the disk.</summary>
    public void Hold(QuorumHold question)
    {
        if (!electorate.MayVote(question.Registry))
            return;
        promises.Check();
        if (question.Ballot == 0)
            entries.Merge(question.Count, question.Records);
        else
            End(question);
        // Nothing was written, and no coordinator waits for an answer.
        if (question.Round == 0)
            return;
        // The answer is waiting for a slow disk. The keys may have changed hands since, so a second one would refuse.
        if (question.Ballot != 0 && IsAwaitingSync(question))
            return;
        _waiting.RemoveAll(q => q.Replica == question.Replica && q.Round == question.Round);
        if (_waiting.Count == MaxWaiting)
            _waiting.RemoveAt(0);
        _waiting.Add(question);
        NoteApplied();
    }

    // A ballot that has ended asks for no promise any more.
    private void End(QuorumHold question)
    {
        _unpromised.RemoveAll(q => q.Replica == question.Replica && q.Ballot.Clock == question.Ballot);
        promises.Release(question);
    }

    /// <summary>Mutations may have come that questions wait for.</summary>
    public void NoteApplied()
    {
        for (var i = 0; i < _waiting.Count; i++)
        {
            var question = _waiting[i];
            // What this replica comes to hold after it knew others to be the voters was not there to be gathered.
            var isCurrent = question.Registry == electorate.Registry;
            if (isCurrent && origins.AppliedOf(question.Replica) < question.Number)
                continue;
            if (isCurrent)
                OnHeld(question, refused: question.Ballot == 0 ? [] : promises.End(question));
            _waiting.RemoveAt(i--);
        }
    }

    /// <summary>All that was written so far is about to be synced.</summary>
    public void SyncStarting()
    {
        _syncing.AddRange(_written);
        _written.Clear();
    }

    /// <summary>It is synced.</summary>
    public void SyncDone()
    {
        _synced.AddRange(_syncing);
        _syncing.Clear();
    }

    /// <summary>A start that did not find it would miss it: now others may count on it.</summary>
    public void SyncClaimed()
    {
        foreach (var receipt in _synced)
            Answer(receipt);
        _synced.Clear();
    }

    /// <summary>What this replica's own coordinator is answered by now.</summary>
    public List<QuorumHeld> TakeOwn()
    {
        List<QuorumHeld> answers = [.. _own];
        _own.Clear();
        return answers;
    }

    private bool IsAwaitingSync(QuorumHold question) =>
        _written.Concat(_syncing).Concat(_synced).Any(r => r.Replica == question.Replica && r.Round == question.Round);

    private void OnHeld(QuorumHold question, IReadOnlyList<int> refused)
    {
        var receipt = new Receipt(question.Replica, question.Round, refused);
        if (!context.Settings.Durable)
        {
            Answer(receipt);
            return;
        }
        // Logged each time, so that there is something to sync, and the sync answers.
        log.Persist(new VoterItem(electorate.VotesUnder));
        _written.Add(receipt);
    }

    private void Answer(Receipt receipt)
    {
        var answer = new QuorumHeld(context.Identity.Incarnation, receipt.Round) { Refused = receipt.Refused };
        if (receipt.Replica == context.Identity.Incarnation)
            _own.Add(answer);
        else
            context.Outbox.SendAfterWrite(receipt.Replica, answer);
    }

    /// <summary>The answer that a coordinator gets for one of its rounds once the log is synced.</summary>
    private readonly record struct Receipt(IncarnationId Replica, long Round, IReadOnlyList<int> Refused);
}
