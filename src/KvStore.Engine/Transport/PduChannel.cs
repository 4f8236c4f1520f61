using Google.Protobuf;
using KvStore.Engine.Wire;

namespace KvStore.Engine.Transport;

/// <summary>
/// Chooses the connection for a PDU of Akka.Remote. The store's messages take the data connection, and all others the
/// control connection, so that heartbeats and gossip wait neither for a backlog of mutations nor for a busy store.
/// <code>
/// AkkaProtocolMessage.payload (1) → AckAndEnvelopeContainer.envelope (2) → RemoteEnvelope.sender (4)
/// </code>
/// </summary>
internal static class PduChannel
{
    public static Channel Of(ReadOnlySpan<byte> pdu) =>
        Field(Field(Field(pdu, 1), 2), 4).IndexOf("/user/node/store"u8) >= 0 ? Channel.Data : Channel.Control;

    // Empty where the message has no such field.
    private static ReadOnlySpan<byte> Field(ReadOnlySpan<byte> message, int number)
    {
        new ProtobufFields(message).TryFind(number, WireFormat.WireType.LengthDelimited, out var field);
        return field;
    }
}
