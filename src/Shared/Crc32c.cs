using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace KvStore;

/// <summary>
/// CRC-32C (Castagnoli), which processors compute eight bytes at a time. Begin with <see cref="Start"/>, end with
/// <see cref="End"/>.
/// </summary>
internal static class Crc32c
{
    /// <summary>The running checksum of no bytes.</summary>
    public const uint Start = uint.MaxValue;

    // The instruction takes three cycles, but a new one can start in each. So long input goes in three lanes at once.
    private const int LaneBytes = 256;
    private const int ByteValues = 256;

    // For each byte of a running checksum, what it becomes after a lane of zeros. The checksum is linear.
    private static readonly uint[] AfterLane = BuildAfterLane();

    /// <summary>Computes the checksum of one span.</summary>
    public static uint Of(ReadOnlySpan<byte> bytes) => End(Add(Start, bytes));

    /// <summary>The checksum, of a running one.</summary>
    public static uint End(uint crc) => ~crc;

    /// <summary>Adds a number, as its eight bytes little-endian.</summary>
    public static uint Add(uint crc, ulong value) => BitOperations.Crc32C(crc, value);

    /// <summary>Adds bytes.</summary>
    public static uint Add(uint crc, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= 3 * LaneBytes; bytes = bytes[(3 * LaneBytes)..])
            crc = AddLanes(crc, bytes[..(3 * LaneBytes)]);
        while (bytes.Length >= sizeof(ulong))
        {
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }
        foreach (var value in bytes)
            crc = BitOperations.Crc32C(crc, value);
        return crc;
    }

    private static uint AddLanes(uint first, ReadOnlySpan<byte> lanes)
    {
        var (second, third) = (0U, 0U);
        ref var words = ref MemoryMarshal.GetReference(lanes);
        for (var at = 0; at < LaneBytes; at += sizeof(ulong))
        {
            first = Add(first, WordAt(ref words, at));
            second = Add(second, WordAt(ref words, LaneBytes + at));
            third = Add(third, WordAt(ref words, (2 * LaneBytes) + at));
        }
        return SkipLane(SkipLane(first) ^ second) ^ third;
    }

    // Without a bounds check, which would cost more than the checksum.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong WordAt(ref byte bytes, int at) => BinaryPrimitives.ReadUInt64LittleEndian(
        MemoryMarshal.CreateReadOnlySpan(ref Unsafe.Add(ref bytes, at), sizeof(ulong)));

    private static uint SkipLane(uint crc) =>
        AfterLane[(byte)crc] ^ AfterLane[ByteValues + (byte)(crc >> 8)]
        ^ AfterLane[(2 * ByteValues) + (byte)(crc >> 16)] ^ AfterLane[(3 * ByteValues) + (crc >> 24)];

    private static uint[] BuildAfterLane()
    {
        var table = new uint[sizeof(uint) * ByteValues];
        for (var i = 0; i < table.Length; i++)
        {
            table[i] = (uint)(i % ByteValues) << (8 * (i / ByteValues));
            for (var at = 0; at < LaneBytes; at += sizeof(ulong))
                table[i] = Add(table[i], 0UL);
        }
        return table;
    }
}
