using KvStore.Commands.Execution;
using KvStore.Commands.Remote.Links;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Consensus;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Remote.Caller;

/// <summary>
/// Runs linearizable reads on the follower that has received them. They wait for the <see cref="ReadIndex"/>, and go
/// to a round of the leader only if their answer is not certain here. Used on the store's turn.
/// </summary>
internal sealed class FollowerReads(CommandParts parts, LinkTransport transport)
{
    private readonly Replica _replica = parts.Views.Replica;
    private readonly ReadIndex _index = parts.Views.Replica.Quorum.Reads;
    private readonly bool[] _isEligible =
        [.. parts.Table.WithSubcommands.Select(spec => IsEligible(spec, parts.Placement.ReachOf(spec)))];

    // A connection has one batch at a time, so the limit of clients bounds this.
    private readonly Queue<(ClientSession Session, ReadWait Wait)> _waiting = new();
    private ReadWait? _last;
    private byte[] _name = [];

    // The reads that are not in the statistics yet. Reading the clock for each would slow pipelines down.
    private (ReadWait? Wait, ConsistencyLevel Level, int Count) _ran;

    private bool NeedsQuestion => _last?.Question == _index.Next && _index.MayAsk;

    /// <summary>Lets the batch's current command run or wait; null if it needs a round.</summary>
    public Verdict? Admit(CommandBatch batch, ref CommandContext context)
    {
        var session = context.Session;
        if (!_isEligible[context.Spec.Ordinal] || session.Levels.Read == ConsistencyLevel.All
            || session.Waiting is not null || session.Routes is { HasReplies: true })
            return null;
        if (session.Read is null)
        {
            // With a write, the whole pipeline takes one round.
            if (!_index.IsAvailable || batch.HasWritesAhead)
                return null;
            session.Read = Join(session);
        }

        if (!session.Read.IsOver)
        {
            context.Suspend(session.Read);
            return Verdict.Wait;
        }

        if (!IsCertain(session.Read, in context))
            return null;
        if (_ran.Wait != session.Read || _ran.Level != session.Levels.Read)
            Count();
        _ran = (session.Read, session.Levels.Read, _ran.Count + 1);
        return Verdict.Run;
    }

    /// <summary>Wakes the reads whose question has ended. Call it after every input.</summary>
    public void Settle()
    {
        Count();
        while (_waiting.TryPeek(out var first) && first.Wait.Question <= _index.Ended)
        {
            _waiting.Dequeue().Wait.IsOver = true;
            if (first.Session.Waiting == first.Wait)
                parts.Blocked.Wake(first.Session);
        }

        if (NeedsQuestion)
            transport.RequestFlush();
    }

    /// <summary>Asks once for all reads that have arrived since the last question.</summary>
    public void Flush()
    {
        if (NeedsQuestion)
            _index.Ask();
    }

    // The others depend on the leader's clock, on a cursor, or on keys that they do not name.
    private static bool IsEligible(CommandSpec spec, Reach reach) =>
        reach is Reach.Keys or Reach.EachKey && spec.Has(CommandFlags.ReadOnly) && !spec.MayWrite
        && !spec.Has(CommandFlags.Blocking | CommandFlags.Watches)
        && spec.Name.Split('|')[0] is not ("ttl" or "pttl" or "xpending" or "xinfo" or "sort_ro");

    private ReadWait Join(ClientSession session)
    {
        if (_last?.Question != _index.Next)
            _last = new(_index.Next, parts.Views.Time.GetTimestamp());
        _waiting.Enqueue((session, _last));
        if (_index.MayAsk)
            transport.RequestFlush();
        return _last;
    }

    private bool IsCertain(ReadWait wait, ref readonly CommandContext context)
    {
        if (_index.PositionFor(wait.Question) is not { } position || position.MapEpoch != _replica.Groups.Map.Epoch)
            return false;
        foreach (var i in context.Spec.KeysIn(context.Arguments))
        {
            if (!_index.IsCertain(new StorageKey(context.Session.Database, context[i]).In(ref _name)))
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
        parts.Statistics.CountAtLevel(level, wait.Since, count);
        if (level == ConsistencyLevel.Linearizable)
            parts.Statistics.Counters.Linearizable += count;
        else
            parts.Statistics.Counters.AtQuorum += count;
    }
}
