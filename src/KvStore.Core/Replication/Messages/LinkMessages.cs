namespace KvStore.Core.Replication.Messages;

/// <summary>One direction of a link, over which a gateway has a node of another group run commands.</summary>
/// <param name="From">The sender.</param>
/// <param name="To">The receiver.</param>
/// <param name="Link">Grows with each link that the gateway opens.</param>
/// <param name="IsFromGateway">True if the sender opened the link.</param>
public readonly record struct LinkAddress(IncarnationId From, IncarnationId To, long Link, bool IsFromGateway)
{
    /// <summary>The other direction.</summary>
    public LinkAddress Reversed() => new(To, From, Link, !IsFromGateway);
}

/// <summary>A message of a link. The replica does not take part.</summary>
public abstract record LinkMessage(LinkAddress Address) : GroupMessage;

/// <summary>The next bytes of a link, or only a sign of life. Bytes are repeated until they are acknowledged.</summary>
/// <param name="Address">The link.</param>
/// <param name="Number">From 1; 0 if it has no bytes.</param>
/// <param name="Acknowledged">The sender has received the segments up to this one.</param>
/// <param name="Bytes">Pieces of frames.</param>
public sealed record LinkSegment(LinkAddress Address, long Number, long Acknowledged, ReadOnlyMemory<byte> Bytes)
    : LinkMessage(Address);

/// <summary>The sender has ended the link. If this is lost, the next segment causes another.</summary>
public sealed record LinkReset(LinkAddress Address) : LinkMessage(Address);
