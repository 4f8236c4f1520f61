using System.Buffers.Binary;

namespace KvStore.Commands.Rdb;

/// <summary>
/// The checksum of Redis's dumps: CRC-64 with the polynomial of David Jones, reflected, from 0 and without a last
/// exclusive or. Eight bytes a step, each through a table of its own (Kounavis and Berry, 2005).
/// </summary>
internal static class Crc64
{
    private const ulong Polynomial = 0x95AC_9329_AC4B_C9B5;
    private const int Slices = 8;

    private static readonly ulong[][] Tables = BuildTables();

    /// <summary>The checksum of <paramref name="bytes"/>.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes)
    {
        var crc = 0UL;
        for (; bytes.Length >= Slices; bytes = bytes[Slices..])
        {
            var word = crc ^ BinaryPrimitives.ReadUInt64LittleEndian(bytes);
            crc = 0;
            for (var i = 0; i < Slices; i++, word >>= 8)
                crc ^= Tables[Slices - 1 - i][(byte)word];
        }
        foreach (var next in bytes)
            crc = Tables[0][(byte)(crc ^ next)] ^ (crc >> 8);
        return crc;
    }

    // Table n has what a byte comes to with n zero bytes behind it.
    private static ulong[][] BuildTables()
    {
        var tables = new ulong[Slices][];
        for (var slice = 0; slice < Slices; slice++)
        {
            tables[slice] = new ulong[256];
            for (var i = 0; i < 256; i++)
            {
                var crc = slice == 0 ? (ulong)i : tables[slice - 1][i];
                for (var bit = 0; bit < 8; bit++)
                    crc = (crc >> 1) ^ ((crc & 1) * Polynomial);
                tables[slice][i] = crc;
            }
        }
        return tables;
    }
}
