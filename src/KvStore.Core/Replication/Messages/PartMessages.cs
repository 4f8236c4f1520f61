namespace KvStore.Core.Replication.Messages;

/// <summary>A step in the transfer of a large message. The replica's owner sends and answers these.</summary>
/// <param name="Replica">The sender.</param>
public closed record PartMessage(IncarnationId Replica) : PeerMessage;

/// <summary>Some bytes of an encoded message. If one part is lost, the whole message is.</summary>
/// <param name="Replica">The sender.</param>
/// <param name="Number">Tells the sender's messages apart.</param>
/// <param name="Kind">The letter of the message.</param>
/// <param name="TotalBytes">The length of the message.</param>
/// <param name="Offset">The place of these bytes in it.</param>
/// <param name="Bytes">The bytes.</param>
public sealed record MessagePart(
    IncarnationId Replica, long Number, byte Kind, int TotalBytes, int Offset, ReadOnlyMemory<byte> Bytes)
    : PartMessage(Replica);

/// <summary>Follows parts, and its echo lets the sender go on. It is repeated until it is echoed.</summary>
/// <param name="Replica">The sender of the probe or the echo.</param>
/// <param name="Position">Grows with the bytes that were sent before the probe.</param>
/// <param name="IsEcho">True for the answer.</param>
public sealed record WindowProbe(IncarnationId Replica, long Position, bool IsEcho) : PartMessage(Replica);
