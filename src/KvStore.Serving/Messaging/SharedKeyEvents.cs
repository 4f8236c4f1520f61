using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Tells peers which keyspace events this node publishes, and attaches the events that they publish to this node's
/// mutations. Only the node that runs a command knows the names of its events.
/// </summary>
public sealed class SharedKeyEvents : ISharedState
{
    /// <summary>The size of an event beside its key, in memory or in a message, roughly.</summary>
    private const int EventBytes = 64;

    /// <summary>Beyond this the queued events are dropped, and peers derive events from the entries.</summary>
    private const long MaxQueuedBytes = 64 << 20;

    private readonly PeerLinks _links;
    private readonly Replica _replica;
    private readonly bool _alwaysPublishes;
    private readonly Dictionary<IncarnationId, KeyspaceEventClasses> _peers = [];
    private readonly Queue<(long Number, NamedEvent Event)> _queued = new();
    private long _queuedBytes;

    // The events of this origin's mutations after this number are complete.
    private (IncarnationId Origin, long Number) _completeAfter;

    /// <summary>Shares the keyspace events of a replica over the links.</summary>
    /// <param name="links">The links to the peers.</param>
    /// <param name="replica">The replica.</param>
    /// <param name="alwaysPublishes">True if every entry must be published, even while no peer wants events.</param>
    public SharedKeyEvents(PeerLinks links, Replica replica, bool alwaysPublishes = false)
    {
        ArgumentNullException.ThrowIfNull(links);
        (_links, _replica, _alwaysPublishes) = (links, replica, alwaysPublishes);
        _replica.Quorum.PublishAllEntries(alwaysPublishes);
        links.Add(this);
    }

    /// <inheritdoc/>
    public IReadOnlyList<SharedKind> Kinds { get; } = [SharedKind.KeyspaceEvents];

    /// <summary>The classes of events that any peer publishes.</summary>
    internal KeyspaceEventClasses Wanted { get; private set; }

    /// <summary>The last entry that this node has committed as the leader, until it is published.</summary>
    internal NamedMutations? Committed { get; set; }

    /// <summary>Called when <see cref="Wanted"/> has changed.</summary>
    internal Action? WantedChanged { get; set; }

    /// <summary>The classes of events that this node publishes.</summary>
    internal KeyspaceEventClasses Published
    {
        get;
        set
        {
            if (field == value)
                return;
            field = value;
            _links.Announce(SharedKind.KeyspaceEvents, []);
        }
    }

    /// <summary>The message that publishes this node's mutations: with their events if a peer wants them.</summary>
    public PeerMessage Attach(Mutations mutations)
    {
        ArgumentNullException.ThrowIfNull(mutations);
        if (Committed is var (entry, named) && (entry.Origin, entry.First) == (mutations.Origin, mutations.First))
        {
            Committed = null;
            return Wanted != KeyspaceEventClasses.None ? new NamedMutations(mutations, named) : mutations;
        }
        if (Wanted == KeyspaceEventClasses.None)
            return mutations;
        if (_completeAfter.Origin != _replica.Incarnation)
            Restart();
        if (mutations.Origin != _completeAfter.Origin)
            return mutations;
        var events = Take(mutations.Last);
        return mutations.First > _completeAfter.Number ? new NamedMutations(mutations, events) : mutations;
    }

    /// <inheritdoc/>
    public IEnumerable<byte[]> Names(SharedKind kind) => Published == KeyspaceEventClasses.None ? [] : [[]];

    /// <inheritdoc/>
    public SharedItem? Read(SharedKind kind, byte[] name) => new(kind, name, (long)Published);

    /// <inheritdoc/>
    public void Apply(IncarnationId peer, in SharedItem item)
    {
        _peers[peer] = (KeyspaceEventClasses)(item.Number & int.MaxValue);
        UpdateWanted();
    }

    /// <inheritdoc/>
    public void Forget(IncarnationId peer)
    {
        _peers.Remove(peer);
        UpdateWanted();
    }

    /// <summary>The events that one peer publishes.</summary>
    internal KeyspaceEvents Of(IncarnationId peer) => new(_peers.GetValueOrDefault(peer));

    /// <summary>Queues an event until this node's mutation with that number is published.</summary>
    internal void Add(long number, KeyEvent keyEvent, int database, ReadOnlySpan<byte> key)
    {
        // Nodes of other groups want events too, but only a published message would take them out of the queue.
        if ((Wanted & keyEvent.Class) == KeyspaceEventClasses.None || !_replica.Status.PublishesMutations)
            return;
        _queued.Enqueue((number, new NamedEvent((int)keyEvent.Class, keyEvent.Name, database, key.ToArray())));
        _queuedBytes += key.Length + EventBytes;
        if (_queuedBytes > MaxQueuedBytes)
            Restart();
    }

    // A command's events are not in the order of its mutations, so the whole queue is searched.
    private List<NamedEvent> Take(long lastNumber)
    {
        var events = new List<NamedEvent>();
        for (var left = _queued.Count; left > 0; left--)
        {
            var queued = _queued.Dequeue();
            if (queued.Number > lastNumber)
            {
                _queued.Enqueue(queued);
                continue;
            }
            events.Add(queued.Event);
            _queuedBytes -= queued.Event.Key.Length + EventBytes;
        }
        return events;
    }

    private void UpdateWanted()
    {
        var wanted = _peers.Values.Aggregate(KeyspaceEventClasses.None, static (all, classes) => all | classes);
        if (wanted == Wanted)
            return;
        Wanted = wanted;
        // Events travel with published mutations.
        _replica.Quorum.PublishAllEntries(_alwaysPublishes || wanted != KeyspaceEventClasses.None);
        Restart();
        WantedChanged?.Invoke();
    }

    private void Restart()
    {
        _queued.Clear();
        _queuedBytes = 0;
        _completeAfter = (_replica.Incarnation, _replica.Status.LastNumber);
    }
}
