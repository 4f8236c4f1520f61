using KvStore.Commands.Execution;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Resuming;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Blocking;

/// <summary>
/// Runs the waiters of the keys that have changed, first come, first served. Call it on the store's turn after each
/// command, transaction, script and peer message, and never within one.
/// </summary>
internal sealed class WaiterRunner(
    CommandExecutor executor,
    CommandViews views,
    WaitQueues queues,
    BlockedClients blocked,
    Authorization authorization,
    Placement placement,
    Bindings bindings,
    RequestLimits limits)
{
    private readonly Replica _replica = views.Replica;
    private readonly ArgumentList _arguments = new();
    private readonly ReplyBuffer _output = new(limits.MaxReplyBytes);

    public bool HasReady => Ready.Count > 0;

    /// <summary>True while waiters need a round, in whose draft <see cref="Serve()"/> runs them.</summary>
    public bool HasReadyForRound => queues.ReadyForRound.Count > 0;

    private ReadyQueues Ready => _replica.Scope.IsDrafting ? queues.ReadyForRound : queues.Ready;

    private ReplyWriter Reply => field ??= new ReplyWriter(_output);

    /// <summary>Whether the first command of a batch would overtake the waiters of an offer.</summary>
    public bool WouldBeOvertakenBy(CommandBatch batch, int database)
    {
        if (!queues.HasOffers || batch[0].Command is not CommandSpec spec)
            return false;
        return queues.OfferBefore(spec, batch.ArgumentsOf(in batch[0]), database) is not null;
    }

    /// <summary>Returns false if there is nothing to do, or this node cannot run the waiters yet.</summary>
    public bool Serve()
    {
        blocked.FollowLeader();
        if (!ReferenceEquals(queues.CheckedMap, _replica.Groups.Map))
        {
            queues.CheckedMap = _replica.Groups.Map;
            queues.Outside(_replica.Groups.Served, queues.CheckedMap.Pins).ForEach(static waiter => waiter.Evict());
        }
        if (!HasReady || !CanRunWaiters())
            return false;
        // The list grows when a waiter writes another key, as BLMOVE does.
        var (ready, served) = (Ready, 0);
        for (; served < ready.Count && TryServe(ready[served]); served++)
            ready.OnServed(ready[served]);
        ready.RemoveServed(served);
        return true;
    }

    private bool CanRunWaiters()
    {
        if (views.Server.Loading)
            return false;
        // With a refusal they run, and get that.
        if (!_replica.Writes.MayStamp && views.Server.WriteRefusal is null)
            return false;
        return queues.NeedingLeader == 0 || _replica.Leadership.IsLeading;
    }

    // False if the draft is full before all waiters have had their turn.
    private bool TryServe(KeyQueue queue)
    {
        var name = StorageKey.Parse(queue.Name);
        for (var next = queue.Waiters.First; next is not null;)
        {
            var type = views.Databases[name.Database].TypeOf(name.Key);
            // So that one push costs O(1), however many wait.
            if (!type.IsCollection() && queue.NeedingKey == 0)
                break;
            if (_replica.Quorum.Sequencer.IsFull)
                return false;
            var waiter = next.Value;
            next = next.Next;
            if (waiter.IsInRounds != _replica.Scope.IsDrafting)
                continue;
            if (type == waiter.Type)
            {
                CheckSocket(waiter);
                if (AwaitsCaller(waiter, queue))
                    return true;
            }
            if (waiter.Session.IsGone || waiter.Session.Closing)
                blocked.Check(waiter.Session);
            else if (type == waiter.Type || waiter.NeedsKey)
                Try(waiter, name.Key);
        }
        Ready.EndOffer(queue);
        return true;
    }

    // The loop may have read the push before a close that came earlier.
    private static void CheckSocket(Waiter waiter)
    {
        if (waiter.Type != KeyType.Stream && waiter.Session.IsSocketClosed?.Invoke() == true)
            waiter.Session.IsGone = true;
    }

    // The waiter of a caller that does not answer is withdrawn. If the caller is alive, it sends the command again.
    private bool AwaitsCaller(Waiter waiter, KeyQueue queue)
    {
        if (!waiter.Command.MayWrite || waiter.Session is not { IsGone: false, Remote: { IsLocal: false } remote })
            return false;
        var isAccepted = remote.HasLease
            ? Ready.OfferOf(queue).IsAcceptedBy(remote.Caller, _replica.Groups.RunningMs)
            : false;
        waiter.Session.IsGone = isAccepted == false;
        return isAccepted is null;
    }

    private void Try(Waiter waiter, ReadOnlySpan<byte> key)
    {
        var spec = (CommandSpec)waiter.Command;
        var isUnbound = spec.MayWrite && waiter.Session.IsResumable && !bindings.MayWrite(waiter.Session);
        // The destination of a BLMOVE may have moved away without the key that it waits on.
        if (isUnbound || !placement.RunsHere(spec, waiter.Arguments, waiter.Session))
        {
            waiter.Evict();
            return;
        }
        var readyBefore = Ready.Count;
        Reply.Begin(waiter.Format);
        var refusal = authorization.RefusalOfWaiter(spec, waiter.Arguments, waiter.Session);
        if (refusal is null)
        {
            var context = executor.ContextFor(waiter.Session, Reply) with { Spec = spec };
            context.Point(ArgumentsFor(waiter, key));
            var receipts = waiter.Session.Receipts;
            receipts?.BeginRun();
            CallAtItsLevel(waiter, ref context);
            receipts?.EndServing(_output.Written);
        }
        else
        {
            executor.RefuseNested(spec, refusal, Reply);
        }
        if (_output.Length == 0)
        {
            // Waiters that write and go on waiting must not wake each other for ever.
            Ready.RemoveFrom(readyBefore);
            return;
        }
        queues.Remove(waiter);
        waiter.Answer(_output.Written);
        _output.Clear();
    }

    private void CallAtItsLevel(Waiter waiter, ref CommandContext context)
    {
        _replica.Writes.AreLocal = !waiter.NeedsLeader && !waiter.Session.Batch.HasUsedLeader;
        try
        {
            executor.CallBlocking(ref context);
        }
        finally
        {
            _replica.Writes.AreLocal = false;
        }
    }

    // A pop must take from the key that is ready: on its other keys, earlier waiters may not have had their turn.
    private RequestArguments ArgumentsFor(Waiter waiter, ReadOnlySpan<byte> key)
    {
        var (arguments, keys) = (waiter.Arguments, waiter.KeyPositions);
        if (keys.Length == 1 || waiter.Type == KeyType.Stream)
            return arguments;
        _arguments.Clear();
        for (var i = 0; i < arguments.Count; i++)
            _arguments.Add(i < keys[0] || i > keys[^1] ? arguments[i] : key);
        return _arguments.Take(0, arguments.Count);
    }
}
