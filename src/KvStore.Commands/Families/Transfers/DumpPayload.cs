using System.Buffers;
using System.Buffers.Binary;

namespace KvStore.Commands.Families.Transfers;

/// <summary>
/// What DUMP answers and RESTORE takes, between this store and Redis in either direction:
/// <code>
/// payload = type (1 byte), value, version of the format (2), checksum of all before it (8)      the lowest byte first
/// </code>
/// Strings and hashes are known; of hashes Redis has a form for few fields and one for many.
/// </summary>
internal static class DumpPayload
{
    // The version that DUMP writes: that of Redis 7.0, which every later Redis and Valkey reads.
    private const int FormatVersion = 10;
    private const int VersionBytes = 2;

    /// <summary>What stands behind the value, in bytes.</summary>
    public const int FooterBytes = VersionBytes + sizeof(ulong);

    /// <summary>Writes a string.</summary>
    public static ReadOnlySpan<byte> OfString(ReadOnlySpan<byte> value)
    {
        var output = Begin(DumpedType.String, value.Length);
        RdbText.Write(output, value);
        return Seal(output);
    }

    /// <summary>Writes a hash.</summary>
    public static ReadOnlySpan<byte> OfHash(IReadOnlyCollection<(byte[] Field, byte[] Value)> fields)
    {
        var output = Begin(DumpedType.Hash, 0);
        RdbText.WriteLength(output, fields.Count);
        foreach (var (field, value) in fields)
        {
            RdbText.Write(output, field);
            RdbText.Write(output, value);
        }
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

    private static ArrayBufferWriter<byte> Begin(DumpedType type, int length)
    {
        var output = new ArrayBufferWriter<byte>(length + 64);
        output.Write([(byte)type]);
        return output;
    }

    private static ReadOnlySpan<byte> Seal(ArrayBufferWriter<byte> output)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(output.GetSpan(VersionBytes), FormatVersion);
        output.Advance(VersionBytes);
        var checksum = Crc64.Of(output.WrittenSpan);
        BinaryPrimitives.WriteUInt64LittleEndian(output.GetSpan(sizeof(ulong)), checksum);
        output.Advance(sizeof(ulong));
        return output.WrittenSpan;
    }
}
