using System.Buffers.Binary;

namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// The checksum of Redis's dumps: CRC-64 with the polynomial of David Jones, reflected, from 0 and without a last
/// exclusive or. Eight bytes a step, each through a table of its own (Kounavis and Berry, 2005).
/// </summary>
internal static class Crc64
{
    private const ulong Polynomial = 0x95AC_9329_AC4B_C9B5;
    private const int Slices = 8;

    private static readonly ulong[] Tables = BuildTables();

    /// <summary>The checksum of <paramref name="bytes"/>, continuing from that of the bytes before them.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong crc = 0)
    {
        var t = Tables.AsSpan(0, Slices * 256);
        for (; bytes.Length >= Slices; bytes = bytes[Slices..])
        {
            var word = crc ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            crc = t[0x700 + (byte)word] ^ t[0x600 + (byte)(word >> 8)]
                ^ t[0x500 + (byte)(word >> 16)] ^ t[0x400 + (byte)(word >> 24)]
                ^ t[0x300 + (byte)(word >> 32)] ^ t[0x200 + (byte)(word >> 40)]
                ^ t[0x100 + (byte)(word >> 48)] ^ t[(byte)(word >> 56)];
        }
        foreach (var next in bytes)
            crc = t[(byte)(crc ^ next)] ^ (crc >> 8);
        return crc;
    }

    // Table n, at n * 256, has the checksum of each byte followed by n zero bytes.
    private static ulong[] BuildTables()
    {
        var tables = new ulong[Slices * 256];
        for (var i = 0; i < tables.Length; i++)
        {
            var crc = i < 256 ? (ulong)i : tables[i - 256];
            for (var bit = 0; bit < 8; bit++)
                crc = (crc >> 1) ^ ((crc & 1) * Polynomial);
            tables[i] = crc;
        }
        return tables;
    }
}
