using KvStore.Commands.Views;
using KvStore.Commands.Views.Types;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Publishes keyspace events to the subscribers of its own node. It names the events of a command that runs here, as
/// Redis does, and they travel to peers with the mutations. For changes that arrive without events, such as repairs, it
/// derives them from the entries. While no node has notifications on, it observes nothing and costs nothing.
/// </summary>
/// <param name="parts">Tell it of commands and changes, while there is something to publish.</param>
/// <param name="subscriptions">The subscribers.</param>
/// <param name="replica">Only read, since it is in the middle of a change.</param>
/// <param name="peers">Carries events to the peers that publish them.</param>
public sealed partial class KeyspaceNotifier(
    CommandParts parts, Subscriptions subscriptions, Replica replica, SharedKeyEvents peers)
    : IChangeListener, ICommandObserver
{
    private readonly CommandExecutor _executor = parts.Executor;
    private readonly ServerHost _host = parts.Host;
    private readonly CommandViews _views = parts.Views;
    private readonly CollectionTypes _types = parts.Table.Types;
    private readonly SubscriberEvents _local = new(subscriptions, peers, replica, parts.Running);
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

    // As in Redis, a flush has no event.
    void IChangeListener.OnChange(in Change change)
    {
        if (change.Kind == ChangeKind.Written)
            OnWritten(change.Name, change.Entry, change.Stage);
        else if (change.Kind == ChangeKind.Expired)
            OnExpired(change.Name);
        else if (change.Kind == ChangeKind.Missing)
            Expiries.Cancel(change.Name);
    }

    private void OnWritten(ReadOnlySpan<byte> key, in EntryView entry, WriteStage stage)
    {
        var isEvicted = entry.Kind == EntryKind.Deleted && HasEvicted();
        var name = StorageKey.Parse(key);
        if (entry.Kind == EntryKind.Value && !name.IsExpiry && !name.IsFieldDeadline && stage != WriteStage.Drafted)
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
            Remember(name, entry, stage);
        }
        else if (stage != WriteStage.Drafted)
        {
            var derived = isEvicted ? KeyEvent.Evicted
                : name.IsExpiry && entry.ExpiresAtMs == 0 ? KeyEvent.Persist
                : EventOf(entry.Kind == EntryKind.Value, name.Collection, TypeOf(name));
            _local.PublishDerived(derived, name.Database, name.Key, isNamed: stage == WriteStage.Decided);
            if (entry.Version.Incarnation == replica.Incarnation)
                peers.Add(NextNumber, derived, name.Database, name.Key);
        }
    }

    private void OnExpired(ReadOnlySpan<byte> key)
    {
        var name = StorageKey.Parse(key);
        if (_local.IsSilent || IsLoading || !IsOwned(key) || name.IsFieldDeadline)
            return;
        if (replica.Data.Live.FieldDeadlineOf(key) is not 0 and var deadlineMs && deadlineMs <= replica.NowMs)
        {
            _local.Publish(KeyEvent.FieldExpired, name.Database, name.Key);
            if (IsLastMember(name))
                _local.PublishEmptied(name.Database, name.Key);
        }
        else if (!name.IsMember || IsLastMember(name))
        {
            Expiries.Add(key);
        }
    }

    private void Observe()
    {
        _evicted = replica.Status.Counters.Evicted;
        replica.Changes.Unsubscribe(this);
        _executor.RemoveObserver(this);
        (_host.NamedEvents, _running.Announce) = (null, null);
        if ((peers.Published | peers.Wanted) == KeyspaceEventClasses.None)
            return;
        replica.Changes.SubscribeEarly(this);
        _executor.AddObserver(this);
        (_host.NamedEvents, _running.Announce) = (_named, AnnounceCommitted);
    }

    private void AnnounceCommitted(NamedMutations named)
    {
        peers.Committed = named;
        _local.PublishNamed(named);
    }

    private CollectionType? TypeOf(StorageKey name) => _types.OfMember(name.Collection, name.Member);

    private static KeyEvent EventOf(bool isWritten, KeyType stored, CollectionType? type) => (isWritten, stored) switch
    {
        (true, KeyType.None or KeyType.Chunks) => KeyEvent.Set,
        (false, KeyType.None or KeyType.Chunks) => KeyEvent.Delete,
        (_, KeyTypes.Expiry) => KeyEvent.Expire,
        (_, KeyTypes.FieldDeadline) => isWritten ? KeyEvent.FieldExpire : KeyEvent.FieldPersist,
        (true, _) => type?.MemberWritten ?? KeyEvent.Set,
        (false, _) => type?.MemberRemoved ?? KeyEvent.Delete,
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
}
