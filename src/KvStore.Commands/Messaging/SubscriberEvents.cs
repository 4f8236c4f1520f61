using System.Text;
using KvStore.Commands.Notifications;
using KvStore.Core.Memory;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Messaging;

/// <summary>Delivers the keyspace events that this node has chosen to its own subscribers.</summary>
internal sealed class SubscriberEvents(Subscriptions subscriptions)
{
    // The keyspace channels of the keys that a peer's named mutations have changed so far; null at any other time.
    private HashSet<byte[]>? _changed;

    public KeyspaceEvents Events { get; set; }

    public void Publish(KeyEvent keyEvent, int database, ReadOnlySpan<byte> key)
    {
        if (!Events.Has(keyEvent.Class) || subscriptions.IsSilent)
            return;
        var name = Encoding.ASCII.GetBytes(keyEvent.Name);
        if (Events.Has(KeyspaceEventClasses.ByKey))
            subscriptions.Deliver(isSharded: false, KeyChannel(database, key), name);
        if (Events.Has(KeyspaceEventClasses.ByEvent))
            subscriptions.Deliver(isSharded: false, Channel("keyevent", database, name), key);
    }

    /// <summary>Publishes an event that was derived from an entry, unless the command's own events follow.</summary>
    public void PublishDerived(KeyEvent keyEvent, int database, ReadOnlySpan<byte> key)
    {
        if (_changed is null)
            Publish(keyEvent, database, key);
        else
            _changed.Add(KeyChannel(database, key));
    }

    /// <summary>
    /// Applies a peer's mutations, and publishes the events of the keys that they have changed. A write that arrived
    /// earlier by another path changes nothing now, and has had its event.
    /// </summary>
    public void Receive(NamedMutations named, Action<Mutations> apply)
    {
        var changed = _changed = new HashSet<byte[]>(BytesComparer.Instance);
        apply(named.Mutations);
        _changed = null;
        if (changed.Count == 0)
            return;
        foreach (var (eventClass, name, database, key) in named.Events)
        {
            if (changed.Contains(KeyChannel(database, key.Span)))
                Publish(new KeyEvent((KeyspaceEventClasses)eventClass, name), database, key.Span);
        }
    }

    private static byte[] KeyChannel(int database, ReadOnlySpan<byte> key) => Channel("keyspace", database, key);

    private static byte[] Channel(string kind, int database, ReadOnlySpan<byte> name) =>
        [.. Encoding.ASCII.GetBytes($"__{kind}@{database}__:"), .. name];
}
