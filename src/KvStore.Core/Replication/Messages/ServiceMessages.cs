namespace KvStore.Core.Replication.Messages;

/// <summary>A message between the services of two nodes, such as publish/subscribe. It bypasses the replica.</summary>
public closed record ServiceMessage : PeerMessage;

/// <summary>
/// The messages that a node's clients have published since its last batch. If it is lost, a
/// <see cref="PublishedMark"/> finds that out.
/// </summary>
/// <param name="Sender">The publishing node, by its process's first incarnation. Each term begins another.</param>
/// <param name="Number">Grows with each batch for this receiver; by 1, unless the sender is 0.8.0.</param>
/// <param name="Position">The mutations that the receiver must have applied before it delivers the messages.</param>
/// <param name="Messages">The encoded messages, checked when the batch was decoded.</param>
public sealed record PublishedBatch(
    IncarnationId Sender, long Number, VersionVector Position, ReadOnlyMemory<byte> Messages) : ServiceMessage
{
    /// <summary>Further writes that the sender knew of. The receiver waits for those of its own group.</summary>
    public VersionVector Dependencies { get; init; } = VersionVector.Empty;
}

/// <summary>Asks which batches have arrived. It is repeated until all have.</summary>
/// <param name="Sender">As in its batches.</param>
/// <param name="Replica">Its present incarnation.</param>
/// <param name="IsOfGroup">True if the receiver is in its group, and so is sent every batch.</param>
/// <param name="Serial">Counts its marks.</param>
/// <param name="Confirmed">The receiver has the batches up to this one, or they precede its arrival.</param>
/// <param name="Dropped">The sender cannot repeat those up to this one.</param>
/// <param name="Last">The last that it has sent.</param>
public sealed record PublishedMark(
    IncarnationId Sender, IncarnationId Replica, bool IsOfGroup, long Serial, long Confirmed, long Dropped, long Last)
    : ServiceMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.Terms;
}

/// <summary>The answer to a <see cref="PublishedMark"/>. If it is lost, the next mark asks again.</summary>
/// <param name="Receiver">The node that answers.</param>
/// <param name="Serial">That of the mark.</param>
/// <param name="Received">It needs no batch up to this one.</param>
/// <param name="HasGap">True if it lacks some that preceded the mark.</param>
public sealed record PublishedReceipt(IncarnationId Receiver, long Serial, long Received, bool HasGap) : ServiceMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.Terms;
}

/// <summary>
/// Mutations with the keyspace events of the commands that wrote them. It replaces <see cref="Mutations"/> while a peer
/// has notifications on. If it is lost, the backfill has no events, and the receiver derives them from the entries.
/// </summary>
public sealed record NamedMutations(Mutations Mutations, IReadOnlyList<NamedEvent> Events) : ServiceMessage;

/// <summary>A keyspace event as the node that ran the command names it.</summary>
/// <param name="Class">Its flag in <c>notify-keyspace-events</c>.</param>
/// <param name="Name">For example <c>incrby</c>.</param>
/// <param name="Database">The key's database.</param>
/// <param name="Key">The key as clients name it.</param>
public readonly record struct NamedEvent(int Class, string Name, int Database, ReadOnlyMemory<byte> Key);

/// <summary>
/// Changes of a node's subscriptions, scripts and notification setting, for one peer. It is repeated until it is
/// acknowledged.
/// </summary>
/// <param name="Sender">The node whose state it is.</param>
/// <param name="Receiver">Any other incarnation ignores the message.</param>
/// <param name="Epoch">The sender's end of the link. A greater one means that the sender has started over.</param>
/// <param name="ReceiverEpoch">The receiver's end as the sender knows it; 0 if it knows none.</param>
/// <param name="Sequence">The number of this update on the link, from 1; 0 for a greeting or acknowledgement.</param>
/// <param name="Acknowledged">The last update that the sender has received on the link.</param>
/// <param name="Items">The current values of the items that have changed.</param>
public sealed record SharedUpdate(
    IncarnationId Sender,
    IncarnationId Receiver,
    long Epoch,
    long ReceiverEpoch,
    long Sequence,
    long Acknowledged,
    IReadOnlyList<SharedItem> Items) : ServiceMessage;

/// <summary>One item of the state that a node shares with its peers.</summary>
/// <param name="Kind">Says what the other fields mean.</param>
/// <param name="Name">Identifies the item within its kind. Never changed.</param>
/// <param name="Number">Its value.</param>
/// <param name="Text">The text of a script; otherwise empty.</param>
public readonly record struct SharedItem(SharedKind Kind, byte[] Name, long Number, ReadOnlyMemory<byte> Text = default)
{
    /// <summary>The encoded size of the fixed fields.</summary>
    public const int FixedBytes = 17;

    /// <summary>Its encoded size.</summary>
    public int SizeBytes => FixedBytes + Name.Length + Text.Length;
}

/// <summary>The kinds of <see cref="SharedItem"/>. The byte is part of the peer protocol.</summary>
public enum SharedKind : byte
{
    /// <summary>The number of the node's subscribers to a channel.</summary>
    Channel,

    /// <summary>The number of its subscribers to a pattern.</summary>
    Pattern,

    /// <summary>The number of its subscribers to a shard channel.</summary>
    ShardChannel,

    /// <summary>The classes of keyspace events that it publishes. It has no name.</summary>
    KeyspaceEvents,

    /// <summary>A script by its digest, with the time at which it was loaded.</summary>
    Script,

    /// <summary>The time of the last SCRIPT FLUSH. It has no name.</summary>
    ScriptFlush,

    /// <summary>Sent in place of <see cref="Script"/> for one of SCRIPT LOAD.</summary>
    KeptScript,
}
