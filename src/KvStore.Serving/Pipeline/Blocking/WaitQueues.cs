using KvStore.Commands.Execution;
using KvStore.Commands.Views.Types;
using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Slots;
using KvStore.Core.Storage;
using KvStore.Protocol.Resp;

namespace KvStore.Serving.Pipeline.Blocking;

/// <summary>
/// The waiters of this node by key. While there are any, it observes the keyspace and notes which of their keys have
/// changed, whether a command, a peer or a repair wrote them. Used on the store's turn.
/// </summary>
internal sealed class WaitQueues(ChangeFeed changes, CollectionTypes types) : IChangeListener
{
    /// <summary>The most memory for all waiters. One client can name many long keys.</summary>
    public const long MaxBytes = 256 * 1024 * 1024;

    private readonly Dictionary<byte[], KeyQueue> _queues = new(BytesComparer.Instance);
    private byte[] _name = [];

    /// <summary>The memory of all waiters.</summary>
    public long Bytes { get; private set; }

    /// <summary>The changed keys of waiters that run at once. They learn of a draft's writes at the commit.</summary>
    public ReadyQueues Ready { get; } = new();

    /// <summary>The changed keys of waiters that run in drafts.</summary>
    public ReadyQueues ReadyForRound { get; } = new();

    /// <summary>How many waiters have <see cref="Waiter.NeedsLeader"/>.</summary>
    public int NeedingLeader { get; private set; }

    /// <summary>Grows with each write to a key that has waiters.</summary>
    public long Changes { get; private set; }

    public bool HasOffers => Ready.HasOffers || ReadyForRound.HasOffers;

    /// <summary>How many keys have waiters.</summary>
    public int Keys => _queues.Count;

    /// <summary>How many keys have a waiter with <see cref="Waiter.NeedsKey"/>.</summary>
    public int NeededKeys => _queues.Values.Count(static queue => queue.NeedingKey > 0);

    /// <summary>All waiters; one with several keys comes once for each.</summary>
    public IEnumerable<Waiter> All => _queues.Values.SelectMany(static queue => queue.Waiters);

    /// <summary>Has the keys with an open offer tried again, after an answer or a tick.</summary>
    public void RetryOffers()
    {
        Ready.RetryOffers();
        ReadyForRound.RetryOffers();
    }

    /// <summary>The open offer whose waiters must be served before a command runs; null if none.</summary>
    public Offer? OfferBefore(CommandSpec spec, RequestArguments arguments, int database)
    {
        if (!HasOffers || !FollowsWaiters(spec) || !spec.Accepts(arguments.Count))
            return null;
        foreach (var i in spec.KeysIn(arguments))
        {
            if (!_queues.TryGetValue(new StorageKey(database, arguments[i]).ToArray(), out var queue))
                continue;
            if ((Ready.FindOffer(queue) ?? ReadyForRound.FindOffer(queue)) is { } offer)
                return offer;
        }
        return null;
    }

    public bool HasRoomFor(Waiter waiter) => Bytes + waiter.Bytes <= MaxBytes;

    /// <summary>Puts a waiter at the end of the queue of each of its keys.</summary>
    public void Add(Waiter waiter)
    {
        if (_queues.Count == 0)
            changes.SubscribeEarly(this);
        foreach (var position in waiter.KeyPositions)
        {
            var name = new StorageKey(waiter.Session.Database, waiter.Arguments[position]).ToArray();
            if (!_queues.TryGetValue(name, out var queue))
                _queues.Add(name, queue = new KeyQueue(name));
            // A command may name a key twice.
            if (queue.Waiters.Last?.Value == waiter)
                continue;
            waiter.Places.Add((queue, queue.Waiters.AddLast(waiter)));
            Count(queue, waiter, by: 1);
        }
        Bytes += waiter.Bytes;
        if (waiter.NeedsLeader)
            NeedingLeader++;
    }

    /// <summary>The waiters that have a key outside a region, in their order for each key.</summary>
    public List<Waiter> Outside(KeyRegion region, PinTable pins) =>
    [
        .. _queues.Values.Where(queue => !region.Contains(pins.PlaceOf(queue.Name)))
            .SelectMany(static queue => queue.Waiters).Distinct(),
    ];

    /// <summary>The map under which all waiters were found to be in the right group.</summary>
    public SlotMap CheckedMap { get; set; } = SlotMap.Initial;

    public void Remove(Waiter waiter)
    {
        foreach (var (queue, node) in waiter.Places)
        {
            queue.Waiters.Remove(node);
            Count(queue, waiter, by: -1);
            if (queue.InRounds == 0)
                ReadyForRound.EndOffer(queue);
            if (queue.InRounds == queue.Waiters.Count)
                Ready.EndOffer(queue);
            if (queue.Waiters.Count == 0)
                _queues.Remove(queue.Name);
        }
        Bytes -= waiter.Bytes;
        if (waiter.NeedsLeader)
            NeedingLeader--;
        if (_queues.Count == 0)
            changes.Unsubscribe(this);
    }

    /// <inheritdoc/>
    public void OnChange(in Change change)
    {
        if (change.AffectsAllKeys)
        {
            Changes++;
            foreach (var queue in _queues.Values)
                SetReady(queue, change.Stage);
        }
        else if (change.Kind != ChangeKind.Missing && QueueOf(change.Name) is { } queue)
        {
            if (change.Kind == ChangeKind.Written)
                Changes++;
            if (change.Kind == ChangeKind.Expired || CanEndWait(StorageKey.Parse(change.Name)))
                SetReady(queue, change.Stage);
        }
    }

    // Not pushes, XACK, scripts or transactions: a busy queue would get one of them through for each round trip.
    private static bool FollowsWaiters(CommandSpec spec)
    {
        if (spec.Has(CommandTraits.TakesElement))
            return true;
        if (spec.Writes && spec.Has(CommandFlags.Blocking))
            return true;
        if (spec.NeedsRoom || spec.Has(CommandTraits.PassesWaiters))
            return false;
        return spec.Has(CommandFlags.Write | CommandFlags.ReadOnly);
    }

    private static void Count(KeyQueue queue, Waiter waiter, int by)
    {
        if (waiter.NeedsKey)
            queue.NeedingKey += by;
        if (waiter.IsInRounds)
            queue.InRounds += by;
    }

    private KeyQueue? QueueOf(ReadOnlySpan<byte> key)
    {
        var owner = StorageKey.NamesMember(key) ? StorageKey.Parse(key).Owner.In(ref _name) : key;
        return _queues.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(owner, out var queue) ? queue : null;
    }

    // A peer may write a type that this node does not know.
    private bool CanEndWait(StorageKey name) =>
        types.OfMember(name.Collection, name.Member)?.CanEndWait(name.Member) ?? true;

    private void SetReady(KeyQueue queue, WriteStage stage)
    {
        if (queue.InRounds > 0 && stage != WriteStage.Decided)
            ReadyForRound.Add(queue);
        if (queue.InRounds < queue.Waiters.Count && stage != WriteStage.Drafted)
            Ready.Add(queue);
    }
}
