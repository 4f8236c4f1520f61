namespace KvStore.Core.Replication.Messages;

/// <summary>One direction of a link, over which one node, the caller, has another run commands.</summary>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
/// <param name="Link">Grows with each link that the caller opens.</param>
/// <param name="IsFromCaller">True if the sender opened the link.</param>
public readonly record struct LinkAddress(IncarnationId From, IncarnationId To, long Link, bool IsFromCaller)
{
    /// <summary>The other direction.</summary>
    public LinkAddress Reversed() => new(To, From, Link, !IsFromCaller);
}

/// <summary>A message of a link. The replica does not take part.</summary>
public closed record LinkMessage(LinkAddress Address) : PeerMessage;

/// <summary>The next bytes of a link, or only a heartbeat. Bytes are repeated until they are acknowledged.</summary>
/// <param name="Address">The link.</param>
/// <param name="Number">From 1; 0 if it has no bytes.</param>
/// <param name="Acknowledged">The sender has received the segments up to this one.</param>
/// <param name="CalleeMs">
/// The callee's monotonic clock. The caller echoes the latest reading that it has received, or 0 if none.
/// </param>
/// <param name="Bytes">Pieces of frames.</param>
public sealed record LinkSegment(
    LinkAddress Address, long Number, long Acknowledged, long CalleeMs, ReadOnlyMemory<byte> Bytes)
    : LinkMessage(Address);

/// <summary>The sender has ended the link. If this is lost, the next segment causes another.</summary>
public sealed record LinkReset(LinkAddress Address) : LinkMessage(Address);
