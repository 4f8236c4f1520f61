using Google.Protobuf;

namespace KvStore.Engine.Transport;

/// <summary>
/// Checks the first PDU of an inbound association. Akka takes the peer's address from there, not from the transport.
/// <code>
/// AkkaProtocolMessage.instruction (2) → AkkaControlMessage.handshakeInfo (2) → AkkaHandshakeInfo.origin (1)
/// AddressData := system (1) | hostname (2) | port (3) | protocol (4)
/// </code>
/// </summary>
internal static class AssociatePdu
{
    /// <summary>Requires an Associate from <paramref name="caller"/>.</summary>
    /// <exception cref="FormatException">It is no Associate, or one from another address.</exception>
    public static void RequireOrigin(ByteString pdu, Address caller)
    {
        if (!HasOrigin(pdu, caller))
            throw new FormatException("The first message is not an Associate from the address in the Hello.");
    }

    private static bool HasOrigin(ByteString pdu, Address caller)
    {
        try
        {
            var origin = Field(Field(Field(pdu, 2).ReadBytes(), 2).ReadBytes(), 1).ReadBytes();
            // Transport adapters put their names before the protocol.
            return Field(origin, 1).ReadString() == caller.System
                && Field(origin, 2).ReadString() == caller.Host
                && Field(origin, 3, WireFormat.WireType.Varint).ReadUInt32() == caller.Port
                && Field(origin, 4).ReadString().EndsWith(caller.Protocol, StringComparison.Ordinal);
        }
        catch (InvalidProtocolBufferException)
        {
            return false;
        }
    }

    // Returns a reader at the field's value. A repeated field reads as missing, since Akka would merge the two.
    private static CodedInputStream Field(
        ByteString message, int number, WireFormat.WireType type = WireFormat.WireType.LengthDelimited)
    {
        var (start, count) = (0, 0);
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            if (tag == WireFormat.MakeTag(number, type))
                (start, count) = ((int)input.Position, count + 1);
            input.SkipLastField();
        }
        return new CodedInputStream(count == 1 ? message.Span[start..].ToArray() : []);
    }
}
