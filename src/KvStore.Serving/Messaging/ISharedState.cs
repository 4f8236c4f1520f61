using KvStore.Core;
using KvStore.Core.Replication.Messages;

namespace KvStore.Serving.Messaging;

/// <summary>
/// A part of a node's state that <see cref="PeerLinks"/> copies to its peers. The part reports each of its own changes
/// with <see cref="PeerLinks.Announce"/>.
/// </summary>
public interface ISharedState
{
    /// <summary>The kinds of its items. No other part has them.</summary>
    IReadOnlyList<SharedKind> Kinds { get; }

    /// <summary>The names of all items of a kind, for a peer that knows none yet.</summary>
    IEnumerable<byte[]> Names(SharedKind kind);

    /// <summary>The current value of an item; null if peers need not hear of it any more.</summary>
    SharedItem? Read(SharedKind kind, byte[] name);

    /// <summary>Takes in a peer's item. The items of one peer arrive in order.</summary>
    void Apply(IncarnationId peer, in SharedItem item);

    /// <summary>The link to a peer has ended. If another begins, the peer sends all its items again.</summary>
    void Forget(IncarnationId peer);
}
