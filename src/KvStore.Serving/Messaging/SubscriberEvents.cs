using System.Text;
using KvStore.Commands.Views;
using KvStore.Core.Memory;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Messaging;

/// <summary>
/// Delivers the keyspace events that this node has chosen to its own subscribers. Every replica sees each event of its
/// group, so only the leader relays them to the nodes of other groups, each according to that node's setting.
/// </summary>
internal sealed class SubscriberEvents(
    Subscriptions subscriptions, SharedKeyEvents peers, Replica replica, RunningTransaction transaction)
{
    // The keyspace channels of the keys that named mutations have changed so far; null at any other time.
    private HashSet<byte[]>? _changed;

    public KeyspaceEvents Events { get; set; }

    public GroupRelay? OtherGroups { get; set; }

    /// <summary>True if no event can reach a subscriber from this node.</summary>
    public bool IsSilent => subscriptions.IsSilent && !(OtherGroups?.Nodes.Count > 0 && replica.Leadership.IsLeading);

    /// <summary>Publishes an event that every replica of the group sees.</summary>
    public void Publish(KeyEvent keyEvent, int database, ReadOnlySpan<byte> key) =>
        Publish(keyEvent, database, key, replica.Leadership.IsLeading);

    /// <summary>Publishes <c>del</c> for a hash whose last field has expired, which no rollback undoes.</summary>
    public void PublishEmptied(int database, ReadOnlySpan<byte> key) =>
        Publish(KeyEvent.Delete, database, key, replica.Leadership.IsLeading, isFinal: true);

    /// <summary>Publishes an event that only this node sees, because it has changed nothing.</summary>
    public void PublishUnreplicated(KeyEvent keyEvent, int database, ReadOnlySpan<byte> key) =>
        Publish(keyEvent, database, key, relays: true);

    /// <summary>Publishes an event that was derived from an entry, unless the command's own events follow.</summary>
    public void PublishDerived(KeyEvent keyEvent, int database, ReadOnlySpan<byte> key, bool isNamed)
    {
        if (_changed is null && !isNamed)
            Publish(keyEvent, database, key);
        else
            (_changed ??= new(BytesComparer.Instance)).Add(KeyChannel(database, key));
    }

    /// <summary>
    /// Applies a peer's mutations, and publishes the events of the keys that they have changed. A write that arrived
    /// earlier by another path changes nothing now, and has had its event.
    /// </summary>
    public void Receive(NamedMutations named, Action<Mutations> apply)
    {
        _changed = new(BytesComparer.Instance);
        apply(named.Mutations);
        PublishNamed(named);
    }

    /// <summary>Publishes the events of the named mutations that have just been applied.</summary>
    public void PublishNamed(NamedMutations named)
    {
        (var changed, _changed) = (_changed, null);
        if (changed is not { Count: > 0 })
            return;
        foreach (var (eventClass, name, database, key) in named.Events)
        {
            if (changed.Contains(KeyChannel(database, key.Span)))
                Publish(new KeyEvent((KeyspaceEventClasses)eventClass, name), database, key.Span);
        }
    }

    private void Publish(KeyEvent keyEvent, int database, ReadOnlySpan<byte> key, bool relays, bool isFinal = false)
    {
        if (!transaction.HoldsEffects)
            Deliver(keyEvent, database, key, relays);
        else if (!subscriptions.IsSilent || OtherGroups?.Nodes.Count > 0)
            Hold(keyEvent, database, key.ToArray(), relays, isFinal);
    }

    // A key that expires or is evicted during a transaction stays away if that is rolled back.
    private void Hold(KeyEvent keyEvent, int database, byte[] key, bool relays, bool isFinal) => transaction.Hold(
        () => Deliver(keyEvent, database, key, relays),
        key.Length,
        survivesRollback: isFinal || keyEvent == KeyEvent.Expired || keyEvent == KeyEvent.Evicted
            || keyEvent == KeyEvent.FieldExpired);

    private void Deliver(KeyEvent keyEvent, int database, ReadOnlySpan<byte> key, bool relays)
    {
        if (relays && OtherGroups is { Nodes.Count: > 0 } relay)
            Relay(relay, keyEvent, database, key);
        if (!Events.Has(keyEvent.Class) || subscriptions.IsSilent)
            return;
        var name = Encoding.ASCII.GetBytes(keyEvent.Name);
        if (Events.Has(KeyspaceEventClasses.ByKey))
            subscriptions.Deliver(isSharded: false, KeyChannel(database, key), name);
        if (Events.Has(KeyspaceEventClasses.ByEvent))
            subscriptions.Deliver(isSharded: false, Channel("keyevent", database, name), key);
    }

    private void Relay(GroupRelay relay, KeyEvent keyEvent, int database, ReadOnlySpan<byte> key)
    {
        foreach (var node in relay.Nodes)
        {
            var events = peers.Of(node);
            if (!events.Has(keyEvent.Class) || !subscriptions.Peers.HasAny(node))
                continue;
            var name = Encoding.ASCII.GetBytes(keyEvent.Name);
            if (events.Has(KeyspaceEventClasses.ByKey))
                relay.Add(node, new(isSharded: false, KeyChannel(database, key), name) { IsKeyEvent = true });
            if (events.Has(KeyspaceEventClasses.ByEvent))
                relay.Add(node, new(isSharded: false, Channel("keyevent", database, name), key) { IsKeyEvent = true });
        }
    }

    private static byte[] KeyChannel(int database, ReadOnlySpan<byte> key) => Channel("keyspace", database, key);

    private static byte[] Channel(string kind, int database, ReadOnlySpan<byte> name) =>
        [.. Encoding.ASCII.GetBytes($"__{kind}@{database}__:"), .. name];
}
