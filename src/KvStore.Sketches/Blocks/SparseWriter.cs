using System.Buffers;
using KvStore.Commands.Values.Rdb;

namespace KvStore.Sketches.Blocks;

/// <summary>
/// Writes a string from pieces and the runs of zeros between them, without building it first. Each method returns the
/// number of bytes that it has written.
/// </summary>
/// <param name="output">Null to count only.</param>
/// <param name="compresses">Whether to write <see cref="Lzf"/>, in which only the runs shrink.</param>
internal readonly struct SparseWriter(IBufferWriter<byte>? output, bool compresses)
{
    private const int MaxLiteral = 32;
    private const int MinCopy = 9;
    private const int MaxCopy = MinCopy + byte.MaxValue;
    private const int CopyBytes = 3;
    private const byte LongCopy = 0xE0;

    public int Bytes(ReadOnlySpan<byte> bytes)
    {
        if (!compresses)
        {
            output?.Write(bytes);
            return bytes.Length;
        }
        for (var at = 0; at < bytes.Length && output is not null; at += MaxLiteral)
        {
            var literal = bytes.Slice(at, Math.Min(MaxLiteral, bytes.Length - at));
            output.Write([(byte)(literal.Length - 1)]);
            output.Write(literal);
        }
        return bytes.Length + ((bytes.Length + MaxLiteral - 1) / MaxLiteral);
    }

    public int Zeros(int count)
    {
        if (!compresses || count == 0)
        {
            output?.GetSpan(count)[..count].Clear();
            output?.Advance(count);
            return count;
        }
        // One zero, and then copies of the byte before.
        var (copies, rest) = Math.DivRem(count - 1, MaxCopy);
        var size = Bytes([0]) + (copies * CopyBytes);
        for (var i = 0; i < copies && output is not null; i++)
            output.Write<byte>([LongCopy, MaxCopy - MinCopy, 0]);
        if (rest < MinCopy)
            return size + Bytes(new byte[rest]);
        output?.Write<byte>([LongCopy, (byte)(rest - MinCopy), 0]);
        return size + CopyBytes;
    }
}
