using KvStore.Core.Memory;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Messaging;

/// <summary>
/// The subscriptions of one kind, found by name and by connection. In which order they are gone over depends on nothing
/// but how they came and went, so that equal runs send equally.
/// </summary>
internal sealed class SubscriptionIndex
{
    private static readonly HashSet<ClientSession> NoSubscribers = [];

    private readonly Dictionary<byte[], HashSet<ClientSession>> _subscribers = new(BytesComparer.Instance);
    private readonly Dictionary<ClientSession, HashSet<byte[]>> _names = [];

    /// <summary>The names that have subscribers, each with them.</summary>
    public IReadOnlyDictionary<byte[], HashSet<ClientSession>> All => _subscribers;

    /// <summary>The names that have subscribers.</summary>
    public IReadOnlyCollection<byte[]> Names => _subscribers.Keys;

    private Dictionary<byte[], HashSet<ClientSession>>.AlternateLookup<ReadOnlySpan<byte>> ByName =>
        _subscribers.GetAlternateLookup<ReadOnlySpan<byte>>();

    /// <summary>The connections that have subscribed to a name.</summary>
    public HashSet<ClientSession> Of(ReadOnlySpan<byte> name) =>
        ByName.TryGetValue(name, out var subscribers) ? subscribers : NoSubscribers;

    /// <summary>What a connection has subscribed to.</summary>
    public IReadOnlyCollection<byte[]> NamesOf(ClientSession session) =>
        _names.TryGetValue(session, out var names) ? names : [];

    /// <summary>Adds a subscription; false when it was there.</summary>
    public bool Add(ClientSession session, ReadOnlySpan<byte> name)
    {
        if (!ByName.TryGetValue(name, out var key, out var subscribers))
        {
            key = name.ToArray();
            subscribers = [];
            _subscribers.Add(key, subscribers);
        }
        if (!subscribers.Add(session))
            return false;
        if (!_names.TryGetValue(session, out var names))
            _names.Add(session, names = new HashSet<byte[]>(ReferenceEqualityComparer.Instance));
        return names.Add(key);
    }

    /// <summary>Takes a subscription out; false when there was none.</summary>
    public bool Remove(ClientSession session, ReadOnlySpan<byte> name)
    {
        if (!ByName.TryGetValue(name, out var key, out var subscribers) || !subscribers.Remove(session))
            return false;
        if (subscribers.Count == 0)
            _subscribers.Remove(key);
        var names = _names[session];
        names.Remove(key);
        if (names.Count == 0)
            _names.Remove(session);
        return true;
    }

    /// <summary>Takes out all subscriptions of a connection.</summary>
    public void Remove(ClientSession session)
    {
        if (!_names.Remove(session, out var names))
            return;
        foreach (var name in names)
        {
            var subscribers = _subscribers[name];
            subscribers.Remove(session);
            if (subscribers.Count == 0)
                _subscribers.Remove(name);
        }
    }
}
