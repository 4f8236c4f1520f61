using KvStore.Commands.Execution;
using KvStore.Core.Flow;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Writes;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Waits;

// To add a limit on batches, change only this file:
// 1. Create a BacklogCredit with a reason and a limit. The reason appears in CLIENT LIST, INFO and the console.
// 2. Add a method to Limits that returns the credit's Await for the batches concerned, and null for others. Remember
//    that EXEC and scripts run commands that the batch does not show.
// 3. OnRun knows what a run has written. Count bytes with the credit's Add, and give them back with a negative number.
// 4. Tick runs ten times a second. Give bytes back there to limit a rate, and call the credit's Tick if it has a
//    reserve or a patience.
//
// A wait of single commands belongs in CommandWaits. Return a Wait there, and call its End when the cause is gone.

/// <summary>
/// The credits for which a batch waits before it runs, in a round or outside one. A new limit on clients belongs here.
/// Used on the store's turn.
/// </summary>
internal sealed class BatchLimits(CommandParts parts)
{
    private readonly BacklogCredit _writes = parts.Views.Replica.Window.Credit;
    private readonly ClientWrites _data = parts.Views.Replica.Data.Writes;
    private readonly ISubscriptions _subscriptions = parts.Views.Subscriptions;
    private (long WrittenBytes, long PublishedBytes) _before;

    // Each returns its wait, or null. After its turn at one, a batch goes on with the next, or two could starve it.
    private Limit[] Limits => field ??= [ForReplies, ForMessages, ForWrites, ForMemory];

    private delegate Claim? Limit(CommandBatch batch, ClientSession session);

    /// <summary>The wait of a batch whose next command has not begun; null if it may run.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="session">Its connection.</param>
    /// <param name="turn">The claim that it has just been granted, if any.</param>
    public Claim? Find(CommandBatch batch, ClientSession session, Claim? turn)
    {
        // A command that has only waited for its cold values has not begun.
        var hasBegun = session.Command.IsResumed && session.Command.ColdWaits == 0;
        if (hasBegun || session.Closing)
            return null;
        var limits = Limits;
        for (var at = turn is null ? 0 : session.Batch.NextLimit; at < limits.Length; at++)
        {
            if (limits[at](batch, session) is not { } claim)
                continue;
            session.Batch.NextLimit = at + 1;
            return claim;
        }
        return null;
    }

    /// <summary>Notes the counters that <see cref="OnRun"/> compares.</summary>
    public void BeforeRun() => _before = (_data.WrittenBytes, _subscriptions.PublishedBytes);

    /// <summary>Counts what a run of a batch has taken, before its credit grants the next claim.</summary>
    public void OnRun(ClientSession session)
    {
        var publishedBytes = _subscriptions.PublishedBytes - _before.PublishedBytes;
        session.WrittenBytes = _data.WrittenBytes - _before.WrittenBytes + publishedBytes;
        session.HasPublished |= publishedBytes > 0;
        session.Remote?.CountReplies();
    }

    /// <summary>Renews the reserves and counts the patience of the credits that have no other owner.</summary>
    public void Tick(long passedMs)
    {
        parts.Messages.Tick(passedMs);
        parts.Memory.Tick(passedMs);
    }

    private static Claim? ForReplies(CommandBatch batch, ClientSession session) =>
        batch.Next == 0 ? session.Remote?.AwaitLink() : null;

    private Claim? ForMessages(CommandBatch batch, ClientSession session)
    {
        if (!parts.Messages.IsShort || session.IsInRounds)
            return null;
        if (!MayPublish(batch, session))
            return null;
        return parts.Messages.Await(CostOf(batch, session));
    }

    private Claim? ForWrites(CommandBatch batch, ClientSession session)
    {
        if (!_writes.IsShort || !WritesHere(batch, session))
            return null;
        return _writes.Await(CostOf(batch, session));
    }

    private Claim? ForMemory(CommandBatch batch, ClientSession session)
    {
        if (!parts.Memory.Replies.IsShort)
            return null;
        return (batch.Output.Claim as ReplyClaim)?.AwaitAhead();
    }

    private static bool WritesHere(CommandBatch batch, ClientSession session)
    {
        // The higher levels wait at the leader, in the session that their round runs.
        if (session.Remote is { IsInRounds: true } remote)
            return remote.MayWrite;
        return session.Levels.Write <= ConsistencyLevel.Leader && batch.HasWritesAhead;
    }

    private static long CostOf(CommandBatch batch, ClientSession session)
    {
        var bytes = session.QueuedBytes;
        for (var at = batch.Next; at < batch.Count; at++)
            bytes += batch.SizeOf(at);
        return Math.Max(bytes, session.WrittenBytes);
    }

    private static bool MayPublish(CommandBatch batch, ClientSession session)
    {
        for (var at = batch.Next; at < batch.Count; at++)
        {
            if (batch[at].Command is not CommandSpec spec)
                continue;
            if (spec.Has(CommandTraits.Publishes))
                return true;
            if (spec.ExecutesOthers && session.HasPublished)
                return true;
        }
        return false;
    }
}
