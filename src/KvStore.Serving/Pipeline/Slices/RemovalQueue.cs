using KvStore.Commands.Execution;
using KvStore.Commands.Execution.Slices;
using KvStore.Commands.Sessions;
using KvStore.Core.Memory;
using KvStore.Core.Replication.Sharding;
using KvStore.Protocol.Resp;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Pipeline.Slices;

/// <summary>
/// The removals in progress, which take turns. One of members locks the name of its key in all databases, because a
/// transaction or script may select any of them. A flush locks its database. Used on the store's turn.
/// </summary>
internal sealed class RemovalQueue
{
    /// <summary>Further removals are one step. Killed clients could otherwise leave any number behind.</summary>
    private const int MaxRemovals = 1024;

    private readonly Dictionary<byte[], Removal> _byKey = new(BytesComparer.Instance);
    private readonly List<DatabaseFlush> _flushes = [];
    private readonly Queue<Removal> _turns = new();
    private readonly Groups _groups;

    public RemovalQueue(Groups groups)
    {
        _groups = groups;
        groups.MapChanged += (_, _) => UpdateFence();
    }

    /// <summary>How many there are. Every command reads it.</summary>
    public int Count { get; private set; }

    /// <summary>The removal that <see cref="Take"/> returns next.</summary>
    public Removal Next => _turns.Peek();

    public bool HasRoom => Count < MaxRemovals;

    public Removal? Find(ReadOnlySpan<byte> key) =>
        _byKey.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var removal) ? removal : null;

    /// <summary>The removal that locks a key of a call, or of the transaction that it runs; null if none.</summary>
    public Removal? Locking(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        if (Count == 0)
            return null;
        var removal = LockingCommand(spec, arguments, session);
        if (spec.Role != TransactionRole.Executes || session.Transaction is not { } transaction)
            return removal;
        foreach (ref readonly var command in transaction.Commands)
        {
            var queued = (CommandSpec)command.Command;
            removal ??= queued.Has(CommandTraits.Selects)
                ? _flushes.FirstOrDefault()
                : LockingCommand(queued, transaction.ArgumentsOf(command), session);
        }
        return removal;
    }

    /// <summary>Queues a removal for its next slice.</summary>
    public void Add(Removal removal)
    {
        if (removal.Command.Key is { } key)
            _byKey.Add(key, removal);
        if (removal is DatabaseFlush flush)
            _flushes.Add(flush);
        _turns.Enqueue(removal);
        Count++;
        UpdateFence();
    }

    /// <summary>Takes out the removal that has waited longest.</summary>
    public Removal Take()
    {
        var removal = _turns.Dequeue();
        if (removal.Command.Key is { } key)
            _byKey.Remove(key);
        if (removal is DatabaseFlush flush)
            _flushes.Remove(flush);
        Count--;
        UpdateFence();
        return removal;
    }

    private Removal? LockingCommand(CommandSpec spec, RequestArguments arguments, ClientSession session)
    {
        foreach (var flush in _flushes)
        {
            if (spec.KindOf(arguments, session) != CallKind.Local && flush.Covers(spec, session))
                return flush;
        }
        foreach (var i in spec.DeclaredKeysIn(arguments))
        {
            if (Find(arguments[i]) is { } removal)
                return removal;
        }
        return null;
    }

    // The slots must not move while a removal still writes to them.
    private void UpdateFence() => _groups.HoldFence(!_groups.Map.Fenced.IsEmpty
        && _turns.Any(next => !next.Command.RegionIn(_groups).Within(_groups.Map.Fenced).IsEmpty));
}
