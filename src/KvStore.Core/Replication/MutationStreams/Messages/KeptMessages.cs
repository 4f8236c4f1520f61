namespace KvStore.Core.Replication.Messages;

/// <summary>Asks a peer for the receipts of the resumable sessions. If it is lost, it is sent again.</summary>
/// <param name="Replica">The sender.</param>
/// <param name="Number">Counts its requests.</param>
public sealed record KeptRequest(IncarnationId Replica, long Number) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.Terms;
}

/// <summary>The answer to a <see cref="KeptRequest"/>. If it is lost, that is sent again.</summary>
/// <param name="Replica">The sender.</param>
/// <param name="Request">The number of the request.</param>
/// <param name="Position">The mutations that the receipts are from.</param>
/// <param name="Receipts">The receipts.</param>
public sealed record KeptSessions(
    IncarnationId Replica, long Request, VersionVector Position, ReadOnlyMemory<byte> Receipts) : PeerMessage
{
    /// <inheritdoc/>
    public override byte SinceProtocol => ProtocolVersion.Terms;
}
