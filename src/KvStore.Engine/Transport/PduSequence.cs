using System.Buffers.Binary;
using Google.Protobuf;

namespace KvStore.Engine.Transport;

/// <summary>
/// Bounds the sequence numbers of a peer's system messages. Akka.Remote lists every number that it has missed, so one
/// message numbered two billion takes all memory.
/// <code>
/// AkkaProtocolMessage.payload (1) → AckAndEnvelopeContainer.envelope (2) → RemoteEnvelope.seq (5)
/// </code>
/// </summary>
internal static class PduSequence
{
    /// <summary>Only a death watch across nodes sends system messages, and the store has none.</summary>
    public const ulong Max = 100_000;

    /// <summary>The number of every message that is not a system message.</summary>
    private const ulong None = ulong.MaxValue;

    /// <summary>Checks every envelope of a PDU, since Akka would merge repeated ones.</summary>
    /// <exception cref="FormatException">A number is too large, or the PDU is no protobuf message.</exception>
    public static void RequireInRange(ReadOnlySpan<byte> pdu) => Check(pdu, [1, 2]);

    private static void Check(ReadOnlySpan<byte> message, scoped ReadOnlySpan<int> path)
    {
        var fields = new ProtobufFields(message);
        if (path.IsEmpty)
        {
            while (fields.TryFind(5, WireFormat.WireType.Fixed64, out var bytes))
            {
                if (BinaryPrimitives.ReadUInt64LittleEndian(bytes) is > Max and not None and var number)
                    throw new FormatException(
                        $"A system message has the number {number}, and at most {Max} is accepted.");
            }
        }
        else
        {
            while (fields.TryFind(path[0], WireFormat.WireType.LengthDelimited, out var inner))
                Check(inner, path[1..]);
        }
        if (fields.IsMalformed)
            throw new FormatException("A message is no PDU of Akka.Remote.");
    }
}
