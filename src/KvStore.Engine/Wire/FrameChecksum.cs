using System.Buffers.Binary;

namespace KvStore.Engine.Wire;

/// <summary>
/// The CRC-32C at the end of every frame after the handshake, of its kind and body. TCP's own checksum has 16 bits, and
/// a proxy makes it anew. A damaged message that still decodes does not stay where it arrives: gossip spreads a member
/// that never was, and replicas spread a value that no client wrote.
/// </summary>
internal static class FrameChecksum
{
    public const int Bytes = sizeof(uint);

    /// <summary>Writes the length and the checksum of a frame, between which its kind and body stand.</summary>
    public static void Seal(Span<byte> framed)
    {
        BinaryPrimitives.WriteInt32LittleEndian(framed, framed.Length - Frames.LengthBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(framed[^Bytes..], Crc32c.Of(framed[Frames.LengthBytes..^Bytes]));
    }

    /// <summary>The kind and the body of a frame that is given without its length.</summary>
    /// <exception cref="FormatException">They are not what was sent.</exception>
    public static ReadOnlySpan<byte> Verify(ReadOnlySpan<byte> frame)
    {
        if (frame.Length <= Bytes
            || BinaryPrimitives.ReadUInt32LittleEndian(frame[^Bytes..]) != Crc32c.Of(frame[..^Bytes]))
            throw new FormatException($"A frame of {frame.Length} bytes does not match its checksum.");
        return frame[..^Bytes];
    }
}
