using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

// A read goes to a round of the leader in these cases:
// * A key may have a later commit (the follower may lack the commits in between).
// * A key may have a weaker write that no round has confirmed (the round makes it durable).
// * A key has expired by either node's clock, or has fields with deadlines (the round commits the expiry).
// * The slot maps differ (the key may have moved).
// * A collection is read while the leader serves a blocked client, or removes members in slices (reads wait for that).
// * Fetching and reaching the position takes half the leader timeout (the follower is catching up).
// * The read depends on more than its keys (TTL, XPENDING, XINFO, scans, SORT_RO, scripts, transactions and commands
//   without keys).
// * A write follows in the pipeline, the keys are in another group, or the level is all (a message must travel anyway).
//
// The first two cases need no record for each key. An origin stamps in the order of its numbers, so a key is unaffected
// if its versions are no higher than the clock of the last confirmed mutation.

/// <summary>
/// Runs linearizable reads on the follower that has received them. They wait for the <see cref="ReadIndex"/>, and go
/// to a round of the leader only if their answer is not certain here. Used on the store's turn.
/// </summary>
internal sealed class FollowerReads(CommandViews views, CommandTable table, CallStatistics statistics) : IReadBarrier
{
    private readonly Replica _replica = views.Replica;
    private readonly ReadIndex _index = views.Replica.Quorum.Reads;
    private readonly bool[] _isEligible = [.. table.WithSubcommands.Select(KeyReads.Includes)];

    // One for each question that has not ended.
    private readonly Queue<ReadWait> _waiting = new();
    private ReadWait? _last;
    private byte[] _name = [];

    // The reads that are not in the statistics yet. Reading the clock for each would slow pipelines down.
    private (ReadWait? Wait, ConsistencyLevel Level, int Count) _ran;

    /// <summary>Asks for a call of <see cref="Flush"/>.</summary>
    public Action? FlushNeeded { get; set; }

    private bool NeedsQuestion => _last?.Question == _index.Next && _index.MayAsk;

    /// <summary>Whether a call runs here, after <see cref="Hold"/>, and needs no round.</summary>
    public bool MayAnswer(CommandSpec spec, RequestArguments arguments, ClientSession session, CommandBatch batch)
    {
        if (!_isEligible[spec.Ordinal] || session.Levels.Read == ConsistencyLevel.All)
            return false;
        if (session is not { Remote: null, Continuation: null, Routes: not { HasReplies: true } })
            return false;
        if (session.Batch.Read is { } wait)
            return !wait.IsOver || IsCertain(wait, spec, arguments, session.Database);
        // With a write, the whole pipeline takes one round.
        return _index.IsAvailable && !batch.HasWritesAhead;
    }

    public Verdict? Hold(ref CommandContext context)
    {
        var wait = context.Session.Batch.Read ??= Join();
        return wait.IsOver ? null : context.Await(wait);
    }

    /// <summary>Counts a read that runs here.</summary>
    public void OnRead(ClientSession session)
    {
        if (_ran.Wait != session.Batch.Read || _ran.Level != session.Levels.Read)
            Count();
        _ran = (session.Batch.Read, session.Levels.Read, _ran.Count + 1);
    }

    public void Settle()
    {
        Count();
        while (_waiting.TryPeek(out var first) && first.Question <= _index.Ended)
            _waiting.Dequeue().End();
        if (NeedsQuestion)
            FlushNeeded?.Invoke();
    }

    public void Flush()
    {
        if (NeedsQuestion)
            _index.Ask();
    }

    private ReadWait Join()
    {
        if (_last?.Question != _index.Next || _last.IsOver)
            _waiting.Enqueue(_last = new(_index.Next, views.Time.GetTimestamp()));
        if (_index.MayAsk)
            FlushNeeded?.Invoke();
        return _last;
    }

    private bool IsCertain(ReadWait wait, CommandSpec spec, RequestArguments arguments, int database)
    {
        if (_index.PositionFor(wait.Question) is not { } position || position.MapEpoch != _replica.Groups.Map.Epoch)
            return false;
        foreach (var i in spec.KeysIn(arguments))
        {
            if (!_index.IsCertain(new StorageKey(database, arguments[i]).In(ref _name)))
                return false;
        }

        return true;
    }

    private void Count()
    {
        if (_ran is not ({ } wait, var level, var count))
            return;
        _ran = default;
        _replica.Leadership.Forwards.LocalReads += count;
        statistics.CountAtLevel(level, wait.Since, count);
    }
}
