using KvStore.Engine.Wire;

namespace KvStore.Engine.Transport;

/// <summary>
/// Chooses the connection for a PDU of Akka.Remote. The store's messages take the data connection, and all others the
/// control connection, so that heartbeats and gossip wait neither for a backlog of mutations nor for a busy store.
/// <code>
/// AkkaProtocolMessage.payload (1) → AckAndEnvelopeContainer.envelope (2) → RemoteEnvelope.sender (4)
/// RemoteEnvelope.message (2) → [Payload.message (1) → SelectionEnvelope.payload (1) →] Payload.manifest (3)
/// </code>
/// </summary>
internal static class PduChannel
{
    public static Channel Of(ReadOnlySpan<byte> pdu) =>
        Field(Field(Field(pdu, 1), 2), 4).IndexOf("/user/node/store"u8) >= 0 ? Channel.Data : Channel.Control;

    /// <summary>
    /// Whether a message of the store is a sign of life: a status, a heartbeat, or a busy, disk or reach report.
    /// </summary>
    public static bool IsStatus(ReadOnlySpan<byte> pdu) => Manifest(pdu) is [var letter] && "Scbdh"u8.Contains(letter);

    /// <summary>Whether it is the sign of life that another thread sends during a long turn of the store.</summary>
    public static bool IsBusySignal(ReadOnlySpan<byte> pdu) => Manifest(pdu) is [(byte)'b'];

    private static ReadOnlySpan<byte> Manifest(ReadOnlySpan<byte> pdu)
    {
        var payload = Field(Field(Field(pdu, 1), 2), 2);
        // Only an actor selection has no manifest of one letter.
        return Field(payload, 3) is [_] direct ? direct : Field(Field(Field(payload, 1), 1), 3);
    }

    private static ReadOnlySpan<byte> Field(ReadOnlySpan<byte> message, int number) =>
        ProtobufFields.Find(message, number);
}
