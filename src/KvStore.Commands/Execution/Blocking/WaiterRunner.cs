using KvStore.Commands.Views;
using KvStore.Core.Replication;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Execution.Blocking;

/// <summary>
/// Runs the waiters of the keys that have changed, first come, first served. Call it on the store's turn after each
/// command, transaction, script and peer message, and never within one.
/// </summary>
internal sealed class WaiterRunner(
    CommandExecutor executor,
    CommandViews views,
    WaitQueues queues,
    BlockedClients blocked,
    Admission admission,
    Placement placement,
    RequestLimits limits)
{
    private readonly List<KeyQueue> _ready = queues.Ready;
    private readonly Replica _replica = views.Replica;
    private readonly ArgumentList _arguments = new();
    private readonly ReplyBuffer _output = new(limits.MaxReplyBytes);

    public bool HasReady => _ready.Count > 0;

    private ReplyWriter Reply => field ??= new ReplyWriter(_output);

    /// <summary>Returns false if there is nothing to do, or this node cannot run the waiters yet.</summary>
    public bool Serve()
    {
        blocked.FollowLeader();
        if (queues.Served != _replica.Groups.Served)
        {
            queues.Served = _replica.Groups.Served;
            queues.Outside(queues.Served).ForEach(static waiter => waiter.Evict());
        }
        if (!HasReady
            || views.Server.Loading
            || (!_replica.Data.MayWriteNow && views.Server.WriteRefusal is null)
            || (queues.NeedingLeader > 0 && !_replica.Leadership.IsLeading))
            return false;
        // The list grows when a waiter writes another key, as BLMOVE does.
        for (var i = 0; i < _ready.Count; i++)
        {
            Serve(_ready[i]);
            _ready[i].IsReady = false;
        }
        _ready.Clear();
        return true;
    }

    private void Serve(KeyQueue queue)
    {
        var name = StorageKey.Parse(queue.Name);
        for (var next = queue.Waiters.First; next is not null;)
        {
            var type = views.Databases[name.Database].TypeOf(name.Key);
            // So that one push costs O(1), however many wait.
            if (!type.IsCollection() && queue.NeedingKey == 0)
                return;
            var waiter = next.Value;
            next = next.Next;
            // The loop may have read the push before a close that came earlier.
            if (type == waiter.Type && type != KeyType.Stream && waiter.Session.IsSocketClosed?.Invoke() == true)
                waiter.Session.IsGone = true;
            if (waiter.Session.IsGone || waiter.Session.Closing)
                blocked.Check(waiter.Session);
            else if (type == waiter.Type || waiter.NeedsKey)
                Try(waiter, name.Key, type);
        }
    }

    private void Try(Waiter waiter, ReadOnlySpan<byte> key, KeyType type)
    {
        var spec = (CommandSpec)waiter.Command;
        // The destination of a BLMOVE may have moved away without the key that it waits on, or its caller may be dead.
        if (!placement.RunsHere(spec, waiter.Arguments, waiter.Session)
            || (spec.MayWrite && waiter.Session.Remote is { HasLease: false }))
        {
            waiter.Evict();
            return;
        }
        var readyBefore = _ready.Count;
        Reply.Begin(waiter.Format);
        var refusal = type != waiter.Type ? "UNBLOCKED the stream key no longer exists"
            : admission.RefusalOfWaiter(spec, waiter.Arguments, waiter.Session);
        if (refusal is null)
        {
            var context = executor.ContextFor(waiter.Session, Reply) with { Spec = spec };
            context.Point(ArgumentsFor(waiter, key));
            executor.CallBlocking(ref context);
        }
        else
        {
            executor.RefuseNested(spec, refusal, Reply);
        }
        if (_output.Length == 0)
        {
            ForgetReadyFrom(readyBefore);
            return;
        }
        queues.Remove(waiter);
        waiter.Answer(_output.Written);
        _output.Clear();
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

    // Waiters that write and go on waiting must not wake each other for ever.
    private void ForgetReadyFrom(int index)
    {
        for (var i = index; i < _ready.Count; i++)
            _ready[i].IsReady = false;
        _ready.RemoveRange(index, _ready.Count - index);
    }
}
