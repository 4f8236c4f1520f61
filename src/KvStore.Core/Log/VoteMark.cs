using System.Buffers.Binary;

namespace KvStore.Core.Log;

/// <summary>
/// Eight bytes of a segment's <see cref="LogHeader"/>, which say up to which offset peers may rely on the segment. They
/// are rewritten before a sync, and reach the disk with it.
/// <code>
///   offset   4   0 for none
///   check    4   crc32c of the offset, without the initial and final inversion
/// </code>
/// A value followed by such a check adds nothing to a crc32c. So the header's own checksum stays as it is, also for a
/// release that expects zeros here, and a torn write of the mark cannot damage the header.
/// </summary>
internal static class VoteMark
{
    /// <summary>Its offset in the header.</summary>
    public const int At = 52;

    public const int Size = 2 * sizeof(uint);

    /// <summary>Returns the offset; <see cref="long.MaxValue"/> if the mark is torn or damaged.</summary>
    public static long Read(ReadOnlySpan<byte> header)
    {
        var mark = header.Slice(At, Size);
        return Crc32c.Add(0, mark) == 0 ? BinaryPrimitives.ReadUInt32LittleEndian(mark) : long.MaxValue;
    }

    /// <summary>Overwrites the mark in place.</summary>
    /// <exception cref="IOException">The file can't be written.</exception>
    public static void Write(IDiskFile segment, long offset)
    {
        Span<byte> mark = stackalloc byte[Size];
        BinaryPrimitives.WriteUInt32LittleEndian(mark, uint.CreateSaturating(offset));
        BinaryPrimitives.WriteUInt32LittleEndian(mark[sizeof(uint)..], Crc32c.Add(0, mark[..sizeof(uint)]));
        segment.Write(At, mark);
    }
}
