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
    private const int LengthDelimited = 2;

    public static Channel Of(ReadOnlySpan<byte> pdu) =>
        Field(Field(Field(pdu, 1), 2), 4).IndexOf("/user/node/store"u8) >= 0 ? Channel.Data : Channel.Control;

    // Returns a protobuf field, or nothing. Fields are written in order, and those before ours are length-delimited.
    private static ReadOnlySpan<byte> Field(ReadOnlySpan<byte> message, int number)
    {
        while (!message.IsEmpty && (message[0] & 7) == LengthDelimited)
        {
            var (length, start) = (0L, 1);
            for (var shift = 0; start < message.Length && shift < 32; shift += 7)
            {
                length |= (long)(message[start] & 0x7F) << shift;
                if (message[start++] < 0x80)
                    break;
            }
            if (length > message.Length - start)
                break;
            if (message[0] >> 3 == number)
                return message.Slice(start, (int)length);
            message = message[(start + (int)length)..];
        }
        return default;
    }
}
