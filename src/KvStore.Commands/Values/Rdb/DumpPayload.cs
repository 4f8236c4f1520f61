using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;

namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// What DUMP answers and RESTORE takes, between this store and Redis in either direction:
/// <code>
/// payload = type (1 byte), value, version of the format (2), checksum of all before it (8)      the lowest byte first
/// </code>
/// </summary>
internal static class DumpPayload
{
    // The version that DUMP writes: that of Redis 7.0, which every later Redis and Valkey reads.
    private const int FormatVersion = 10;
    private const int VersionBytes = 2;

    /// <summary>What stands behind the value, in bytes.</summary>
    public const int FooterBytes = VersionBytes + sizeof(ulong);

    /// <summary>The RDB type of a string.</summary>
    public const byte StringType = 0;

    /// <summary>Writes a string.</summary>
    public static ReadOnlySpan<byte> OfString(ReadOnlySpan<byte> value)
    {
        var output = Begin(StringType, value.Length);
        RdbText.Write(output, value);
        return Seal(output);
    }

    /// <summary>The version of the format of a sound payload.</summary>
    public static int VersionOf(ReadOnlySpan<byte> payload) =>
        BinaryPrimitives.ReadUInt16LittleEndian(payload[^FooterBytes..]);

    /// <summary>
    /// True when the checksum is right. Any version is accepted: Redis and Valkey give a new encoding a new type
    /// number, so the type decides whether the value can be read.
    /// </summary>
    public static bool IsSound(ReadOnlySpan<byte> payload) =>
        payload.Length >= FooterBytes
        && BinaryPrimitives.ReadUInt64LittleEndian(payload[^sizeof(ulong)..]) == Crc64.Of(payload[..^sizeof(ulong)]);

    /// <summary>Starts a payload of an RDB type. Write the value, then call <see cref="Seal"/>.</summary>
    public static ArrayBufferWriter<byte> Begin(byte type, int length = 0)
    {
        var output = new ArrayBufferWriter<byte>(length + 64);
        output.Write([type]);
        return output;
    }

    /// <summary>Appends the version and the checksum, and returns the payload.</summary>
    public static ReadOnlySpan<byte> Seal(ArrayBufferWriter<byte> output, ushort version = FormatVersion)
    {
        output.Write(stackalloc byte[FooterBytes]);
        FillFooter(MemoryMarshal.AsMemory(output.WrittenMemory).Span, version);
        return output.WrittenSpan;
    }

    /// <summary>Ends a payload that was written in parts, given the checksum of those.</summary>
    public static void WriteFooter(IBufferWriter<byte> output, ulong checksum)
    {
        var footer = output.GetSpan(FooterBytes);
        BinaryPrimitives.WriteUInt16LittleEndian(footer, FormatVersion);
        BinaryPrimitives.WriteUInt64LittleEndian(footer[VersionBytes..], Crc64.Of(footer[..VersionBytes], checksum));
        output.Advance(FooterBytes);
    }

    /// <summary>Writes the version and the checksum into the last bytes of a payload.</summary>
    public static void FillFooter(Span<byte> payload, ushort version = FormatVersion)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(payload[^FooterBytes..], version);
        BinaryPrimitives.WriteUInt64LittleEndian(payload[^sizeof(ulong)..], Crc64.Of(payload[..^sizeof(ulong)]));
    }
}

/// <summary>How the value in a payload is encoded.</summary>
/// <param name="Type">The RDB type.</param>
/// <param name="Version">The version of the RDB format.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct DumpFormat(byte Type, int Version)
{
    private const int FirstValkeyVersion = 80;

    /// <summary>Whether Valkey 9 or later wrote it. Its types above 21 differ from those of Redis.</summary>
    public bool IsValkey => Version >= FirstValkeyVersion;
}
