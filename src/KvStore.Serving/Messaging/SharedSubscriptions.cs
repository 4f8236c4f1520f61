using KvStore.Commands.Values;
using KvStore.Core;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Views;

namespace KvStore.Serving.Messaging;

/// <summary>Exchanges subscriber counts with peers, so that PUBLISH and PUBSUB need no round trip.</summary>
public sealed class SharedSubscriptions : ISharedState
{
    // In the order of SubscriptionKind.
    private static readonly SharedKind[] AllKinds = [SharedKind.Channel, SharedKind.Pattern, SharedKind.ShardChannel];

    private readonly Subscriptions _subscriptions;

    private SharedSubscriptions(Subscriptions subscriptions) => _subscriptions = subscriptions;

    /// <inheritdoc/>
    public IReadOnlyList<SharedKind> Kinds => AllKinds;

    /// <summary>Shares a node's subscriptions over its links.</summary>
    public static void Connect(Subscriptions subscriptions, PeerLinks links)
    {
        ArgumentNullException.ThrowIfNull(subscriptions);
        ArgumentNullException.ThrowIfNull(links);
        links.Add(new SharedSubscriptions(subscriptions));
        subscriptions.CountChanged = (kind, name) => links.Announce(AllKinds[(int)kind], name);
    }

    /// <inheritdoc/>
    public IEnumerable<byte[]> Names(SharedKind kind) => _subscriptions.Names(KindOf(kind));

    /// <inheritdoc/>
    public SharedItem? Read(SharedKind kind, byte[] name) =>
        new(kind, name, _subscriptions.CountLocalSubscribers(KindOf(kind), name));

    /// <inheritdoc/>
    public void Apply(IncarnationId peer, in SharedItem item)
    {
        if (item.Kind != SharedKind.Pattern || item.Name.Length <= GlobPattern.MaxBytes)
            _subscriptions.Peers.Set(peer, KindOf(item.Kind), item.Name, (int)Math.Min(item.Number, int.MaxValue));
    }

    /// <inheritdoc/>
    public void Forget(IncarnationId peer) => _subscriptions.Peers.Forget(peer);

    private static SubscriptionKind KindOf(SharedKind kind) => (SubscriptionKind)Array.IndexOf(AllKinds, kind);
}
