using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Memory;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;

namespace KvStore.Commands.Messaging;

/// <summary>
/// Publishes keyspace events to the subscribers of its own node. It names the events of a command that runs here, as
/// Redis does, and they travel to peers with the mutations. For changes that arrive without events, such as repairs, it
/// derives them from the entries. While no node has notifications on, it observes nothing and costs nothing.
/// </summary>
/// <param name="parts">Tell it of commands and changes, while there is something to publish.</param>
/// <param name="subscriptions">The subscribers.</param>
/// <param name="replica">Only read, since it is in the middle of a change.</param>
/// <param name="peers">Carries events to the peers that publish them.</param>
public sealed class KeyspaceNotifier(
    CommandParts parts, Subscriptions subscriptions, Replica replica, SharedKeyEvents peers)
    : IKeyspaceObserver, ICommandObserver
{
    /// <summary>
    /// So far back a change is looked for that another belongs to: what a command does to one key stands together, and
    /// one that writes very many keys must not compare them all.
    /// </summary>
    private const int MaxDistance = 4;

    private readonly CommandExecutor _executor = parts.Executor;
    private readonly CommandViews _views = parts.Views;
    private readonly CollectionTypes _types = parts.Table.Types;
    private readonly RunningTransaction _running = parts.Running;
    private readonly List<KeyChange> _changes = [];
    private readonly List<(KeyEvent Event, byte[] Key)> _named = [];
    private readonly HashSet<byte[]> _absent = new(BytesComparer.Instance);

    private readonly Dictionary<string, CommandEvents> _eventsByCommand = parts.Table.Types.All
        .SelectMany(static type => type.Events)
        .Concat(CommandEvents.Common.Select(static common => (common.Key, common.Value)))
        .ToDictionary(StringComparer.Ordinal);

    private readonly SubscriberEvents _local = new(subscriptions, peers, replica, parts.Running);
    private readonly RoundEffects _round = parts.RoundEffects;
    private int _depth;
    private long _evicted;

    /// <summary>The events that this node publishes. The notifier is idle until this is first set.</summary>
    public KeyspaceEvents Events
    {
        get => _local.Events;
        set
        {
            _local.Events = value;
            peers.WantedChanged = Observe;
            peers.Published = value.IsOn ? value.Classes : KeyspaceEventClasses.None;
            Observe();
        }
    }

    /// <summary>Carries events to the subscribers of other groups; null if there can be none.</summary>
    public GroupRelay? OtherGroups
    {
        get => _local.OtherGroups;
        set => _local.OtherGroups = value;
    }

    // The classes of events that anyone may be waiting for.
    private KeyspaceEventClasses Wanted => (subscriptions.IsSilent ? default : peers.Published) | peers.Wanted;

    // The keyspace reports a change before its mutation is numbered.
    private long NextNumber => replica.Status.LastNumber + 1;

    // The writes of a draft are reported again when they are committed.
    private bool IsDrafting => replica.Data.IsDrafting;

    // What the node reads while it loads is no news.
    private bool IsLoading => _views.Server.Loading;

    private PendingExpiries Expiries => field ??= new(replica, key =>
    {
        var name = StorageKey.Parse(key);
        _local.Publish(KeyEvent.Expired, name.Database, name.Key);
    });

    /// <summary>Publishes the <c>expired</c> events that no renewal can overtake any more.</summary>
    public void Tick() => Expiries.Tick();

    /// <summary>Has a peer's mutations applied, and then publishes their events in place of derived ones.</summary>
    public void Receive(NamedMutations named, Action<Mutations> apply) => _local.Receive(named, apply);

    void ICommandObserver.OnExecuting(ref readonly CommandContext context)
    {
        _depth++;
        _absent.Clear();
        if ((Wanted & (KeyspaceEventClasses.Misses | KeyspaceEventClasses.New)) != KeyspaceEventClasses.None)
            FindAbsent(in context);
    }

    void ICommandObserver.OnExecuted(ref readonly CommandContext context)
    {
        _depth--;
        // A removal in slices has its events with the last one, unless it names one earlier.
        if (context.IsSuspended && _named.Count == 0)
            _changes.Clear();
        if (_changes.Count == 0 && _named.Count == 0)
            return;
        var events = _eventsByCommand.GetValueOrDefault(context.Spec.Name);
        if (_named.Count > 0)
            PublishNamed(in context);
        else if (events is { Moves: true })
            PublishMove(events);
        else
            PublishEach(events, in context);
        _named.Clear();
        _changes.Clear();
    }

    void IKeyspaceObserver.OnChanged(ReadOnlySpan<byte> key, in EntryView entry)
    {
        var isEvicted = entry.Kind == EntryKind.Deleted && HasEvicted();
        var name = StorageKey.Parse(key);
        if (entry.Kind == EntryKind.Value && !name.IsExpiry && !name.IsFieldDeadline && !IsDrafting)
            Expiries.OnWritten(key, entry);
        if (Wanted == KeyspaceEventClasses.None || IsLoading || !IsOwned(key))
            return;
        if (entry.IsLapsed)
        {
            if (entry.Kind == EntryKind.Expired)
                OnExpired(key);
        }
        else if (_depth > 0 && !isEvicted)
        {
            Remember(name, entry);
        }
        else if (!IsDrafting)
        {
            var derived = isEvicted ? KeyEvent.Evicted
                : name.IsExpiry && entry.ExpiresAtMs == 0 ? KeyEvent.Persist
                : EventOf(entry.Kind == EntryKind.Value, name.Collection);
            _local.PublishDerived(derived, name.Database, name.Key);
            if (entry.Version.Incarnation == replica.Incarnation)
                peers.Add(NextNumber, derived, name.Database, name.Key);
        }
    }

    /// <inheritdoc/>
    public void OnExpired(ReadOnlySpan<byte> key)
    {
        var name = StorageKey.Parse(key);
        if (_local.IsSilent || IsLoading || !IsOwned(key) || name.IsFieldDeadline)
            return;
        if (replica.Data.FieldDeadlineOf(key) is not 0 and var deadlineMs && deadlineMs <= replica.NowMs)
        {
            _local.Publish(KeyEvent.FieldExpired, name.Database, name.Key);
            if (IsLastMember(name))
                _local.Publish(KeyEvent.Delete, name.Database, name.Key);
        }
        else if (!name.IsMember || IsLastMember(name))
        {
            Expiries.Add(key);
        }
    }

    void IKeyspaceObserver.OnMissing(ReadOnlySpan<byte> key) => Expiries.Cancel(key);

    void IKeyspaceObserver.OnFlushed()
    {
        // Redis says nothing of it either.
    }

    private void Observe()
    {
        _evicted = replica.Status.Counters.Evicted;
        _views.Observers.Remove(this);
        _executor.RemoveObserver(this);
        (_executor.NamedEvents, _round.Announce) = (null, null);
        if ((peers.Published | peers.Wanted) == KeyspaceEventClasses.None)
            return;
        _views.Observers.Add(this);
        _executor.AddObserver(this);
        (_executor.NamedEvents, _round.Announce) = (_named, AnnounceCommitted);
    }

    private void AnnounceCommitted(NamedMutations named, Action<Mutations> apply)
    {
        peers.Committed = named;
        Receive(named, apply);
    }

    private KeyEvent EventOf(bool isWritten, KeyType collection) => (isWritten, collection) switch
    {
        (true, KeyType.None or KeyType.Chunks) => KeyEvent.Set,
        (false, KeyType.None or KeyType.Chunks) => KeyEvent.Delete,
        (_, KeyTypes.Expiry) => KeyEvent.Expire,
        (_, KeyTypes.FieldDeadline) => isWritten ? KeyEvent.FieldExpire : KeyEvent.FieldPersist,
        (true, _) => _types[collection].MemberWritten,
        (false, _) => _types[collection].MemberRemoved,
    };

    // A move writes and deletes keys in ranges that the group does not own.
    private bool IsOwned(ReadOnlySpan<byte> storageKey) =>
        replica.Groups.Owns(storageKey);

    // Each eviction is counted, and then deletes its key.
    private bool HasEvicted()
    {
        var evicted = replica.Status.Counters.Evicted;
        if (evicted == _evicted)
            return false;
        _evicted = evicted;
        return true;
    }

    // The members of a collection expire one by one.
    private bool IsLastMember(StorageKey name) => replica.Data.CountMembers(name.Owner.ToArray()).Live == 0;

    // What a command looks for and does not find: Redis says so at once where it reads, and of what it then writes that
    // it is new.
    private void FindAbsent(ref readonly CommandContext context)
    {
        var spec = context.Spec;
        var reads = spec.Has(CommandFlags.ReadOnly) || spec.Name is "getex" or "getdel" or "getset";
        foreach (var i in spec.KeysIn(context.Arguments))
        {
            if (context.Keyspace.TypeOf(context[i]) != KeyType.None)
                continue;
            _absent.Add(context[i].ToArray());
            if (reads)
                _local.PublishUnreplicated(KeyEvent.Miss, context.Keyspace.Database, context[i]);
        }
    }

    // The members of a collection are entries of their own, and their changes within one command one change of the
    // collection. A key that a command removes to write it again was written; one that it writes twice, as MSET may,
    // was written twice.
    private void Remember(StorageKey name, in EntryView entry)
    {
        var isWritten = entry.Kind == EntryKind.Value;
        var change = Find(name);
        if (change is null || (isWritten && change.IsWritten && !name.IsMember && change.Collection == KeyType.None))
        {
            change = new KeyChange(name.Database, name.Key.ToArray(), name.Collection);
            _changes.Add(change);
        }
        change.IsWritten = isWritten || (name.IsMember && change.IsWritten);
        change.HasExpiry = entry.ExpiresAtMs != 0;
        change.Number = NextNumber;
    }

    private KeyChange? Find(StorageKey name)
    {
        for (var i = _changes.Count - 1; i >= Math.Max(0, _changes.Count - MaxDistance); i--)
        {
            if (_changes[i].Database == name.Database && name.Key.SequenceEqual(_changes[i].Key))
                return _changes[i];
        }
        return null;
    }

    private void PublishMove(CommandEvents events)
    {
        foreach (var change in _changes.Where(static c => c.IsWritten))
            Publish(KeyEvent.New, change);
        foreach (var change in _changes.Where(static c => !c.IsWritten))
            Publish(events.Removed, change);
        foreach (var change in _changes.Where(static c => c.IsWritten))
            Publish(events.Written, change);
    }

    private void PublishNamed(ref readonly CommandContext context)
    {
        foreach (var (keyEvent, key) in _named)
        {
            // Without a change there is no mutation for the event to travel with, so it stays on this node.
            if (_changes.FindLast(c => c.Key.AsSpan().SequenceEqual(key)) is not { } change)
            {
                _local.PublishUnreplicated(keyEvent, context.Keyspace.Database, key);
                continue;
            }
            if (change.IsWritten && _absent.Remove(key))
                Publish(KeyEvent.New, change);
            Publish(keyEvent, change);
            if (keyEvent.RemovesMembers && context.Keyspace.TypeOf(key) == KeyType.None)
                Publish(KeyEvent.Delete, change);
        }
    }

    private void PublishEach(CommandEvents? events, ref readonly CommandContext context)
    {
        foreach (var change in _changes)
        {
            if (change.IsWritten && _absent.Remove(change.Key))
                Publish(KeyEvent.New, change);
            var said = events is null ? EventOf(change.IsWritten, change.Collection)
                : !change.IsWritten ? events.Removed
                : !change.HasExpiry && events.WrittenWithoutExpiry is { } without ? without
                : events.Written;
            Publish(said, change);
            if (change is { IsWritten: true, HasExpiry: true } && events is { SetsExpiry: true }
                && !KeepsExpiry(in context))
                Publish(KeyEvent.Expire, change);
            if (said is { RemovesMembers: true } && context.Keyspace.TypeOf(change.Key) == KeyType.None)
                Publish(KeyEvent.Delete, change);
        }
    }

    private static bool KeepsExpiry(ref readonly CommandContext context)
    {
        for (var i = 3; i < context.Count; i++)
        {
            if (context.Is(i, "KEEPTTL"u8))
                return true;
        }
        return false;
    }

    private void Publish(KeyEvent? named, KeyChange change)
    {
        if (named is not { } keyEvent)
            return;
        if (IsDrafting)
        {
            AddToRound(new NamedEvent((int)keyEvent.Class, keyEvent.Name, change.Database, change.Key));
            return;
        }
        _local.Publish(keyEvent, change.Database, change.Key);
        if (!_running.HoldsEffects)
            peers.Add(change.Number, keyEvent, change.Database, change.Key);
        else if (peers.Wanted != KeyspaceEventClasses.None)
            ShareAtCommit(keyEvent, change);
    }

    private void AddToRound(NamedEvent named)
    {
        if (_running.HoldsEffects)
            _running.Hold(() => _round.Events.Add(named), named.Key.Length);
        else
            _round.Events.Add(named);
    }

    // The numbers of a transaction's mutations are final only then.
    private void ShareAtCommit(KeyEvent keyEvent, KeyChange change) => _running.Hold(
        () => peers.Add(replica.Status.LastNumber, keyEvent, change.Database, change.Key), change.Key.Length);

    /// <summary>What became of a key within one command.</summary>
    private sealed class KeyChange(int database, byte[] key, KeyType collection)
    {
        public int Database => database;

        public byte[] Key => key;

        public KeyType Collection => collection;

        public bool IsWritten { get; set; }

        public bool HasExpiry { get; set; }

        /// <summary>The last mutation of the change, with which its events travel.</summary>
        public long Number { get; set; }
    }
}
