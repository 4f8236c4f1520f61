using System.Buffers.Binary;

namespace KvStore.Commands.Families.HyperLogLogs;

/// <summary>
/// A string in Redis's HyperLogLog format:
/// <code>
/// sketch = "HYLL", encoding (1 byte), unused (3), cached count (8), ( dense | sparse )
/// dense  = 16,384 registers of 6 bits, the lowest bit first          encoding 0
/// sparse = runs that cover 16,384 registers                          encoding 1
/// run    = 00nnnnnn | 01nnnnnn nnnnnnnn | 1vvvvvnn                   n + 1 registers that are 0, or v + 1
/// </code>
/// The cached count is little-endian, and its top bit marks it as stale. This store always writes it as stale.
/// </summary>
internal readonly ref struct Sketch(ReadOnlySpan<byte> value)
{
    public const int DenseBytes = HeaderBytes + (Registers.Count * RegisterBits / 8);

    private const int HeaderBytes = 16;
    private const int EncodingOffset = 4;
    private const int CountOffset = 8;
    private const byte Dense = 0;
    private const byte Sparse = 1;
    private const int RegisterBits = 6;
    private const int RegisterMask = (1 << RegisterBits) - 1;
    private const int MaxSparseRank = 32;
    private const int MaxRankRun = 4;
    private const int MaxShortZeroRun = 64;

    private readonly ReadOnlySpan<byte> _value = value;

    /// <summary>Whether the header is valid, which the other members require. The runs may be corrupt.</summary>
    public bool IsValid => _value.Length >= HeaderBytes && _value.StartsWith("HYLL"u8)
        && (IsDense ? _value.Length == DenseBytes : _value[EncodingOffset] == Sparse);

    public bool IsDense => _value[EncodingOffset] == Dense;

    /// <summary>The count that Redis left in the header; negative if it is stale.</summary>
    public long CachedCount => BinaryPrimitives.ReadInt64LittleEndian(_value[CountOffset..]);

    /// <summary>Encodes registers into <see cref="DenseBytes"/> of output, as runs if those fit the limit.</summary>
    public static ReadOnlySpan<byte> Encode(ReadOnlySpan<byte> registers, long maxSparseBytes, Span<byte> output)
    {
        output[..HeaderBytes].Clear();
        "HYLL"u8.CopyTo(output);
        MarkStale(output);
        // Room for a last run that passes the limit.
        var length = WriteRuns(registers, (int)Math.Min(maxSparseBytes, DenseBytes - 2), output);
        output[EncodingOffset] = length > 0 ? Sparse : Dense;
        if (length > 0)
            return output[..length];
        // Four registers fill three bytes.
        for (var (i, at) = (0, HeaderBytes); i < Registers.Count; i += 4, at += 3)
        {
            var bits = registers[i] | (registers[i + 1] << 6) | (registers[i + 2] << 12) | (registers[i + 3] << 18);
            (output[at], output[at + 1], output[at + 2]) = ((byte)bits, (byte)(bits >> 8), (byte)(bits >> 16));
        }
        return output[..DenseBytes];
    }

    /// <summary>Sets one register of a dense sketch in place.</summary>
    public static void SetDense(Span<byte> sketch, int index, byte rank)
    {
        var (offset, shift) = WindowOf(index);
        var bits = BinaryPrimitives.ReadUInt16LittleEndian(sketch[offset..]) & ~(RegisterMask << shift);
        BinaryPrimitives.WriteUInt16LittleEndian(sketch[offset..], (ushort)(bits | (rank << shift)));
        MarkStale(sketch);
    }

    /// <summary>One register of a dense sketch.</summary>
    public byte GetDense(int index)
    {
        var (offset, shift) = WindowOf(index);
        return (byte)((BinaryPrimitives.ReadUInt16LittleEndian(_value[offset..]) >> shift) & RegisterMask);
    }

    /// <summary>Raises each register to this sketch's. Returns false if the runs are corrupt.</summary>
    public bool TryMergeInto(scoped Span<byte> registers)
    {
        if (IsDense)
        {
            for (var i = 0; i < Registers.Count; i++)
                registers[i] = Math.Max(registers[i], GetDense(i));
            return true;
        }
        for (var runs = _value[HeaderBytes..]; !runs.IsEmpty;)
        {
            var (rank, length) = TakeRun(ref runs);
            if (length > registers.Length)
                return false;
            for (var i = 0; rank > 0 && i < length; i++)
                registers[i] = Math.Max(registers[i], rank);
            registers = registers[length..];
        }
        return registers.IsEmpty;
    }

    // A truncated run gets a length that no sketch can have.
    private static (byte Rank, int Length) TakeRun(ref ReadOnlySpan<byte> runs)
    {
        var code = runs[0];
        runs = runs[1..];
        if (code >= 0x80)
            return ((byte)(((code >> 2) & 0x1F) + 1), (code & 3) + 1);
        if (code < 0x40)
            return (0, code + 1);
        if (runs.IsEmpty)
            return (0, Registers.Count + 1);
        var length = (((code & 0x3F) << 8) | runs[0]) + 1;
        runs = runs[1..];
        return (0, length);
    }

    // The two bytes that contain a register. They end with its last bit, so they never pass the end of the sketch.
    private static (int Offset, int Shift) WindowOf(int index)
    {
        var firstBit = (8 * HeaderBytes) + (RegisterBits * index);
        var offset = ((firstBit + RegisterBits - 1) / 8) - 1;
        return (offset, firstBit - (8 * offset));
    }

    private static void MarkStale(Span<byte> sketch) => sketch[HeaderBytes - 1] |= 0x80;

    // Returns the length with the header, or 0 if the registers need the dense form.
    private static int WriteRuns(ReadOnlySpan<byte> registers, int maxBytes, Span<byte> output)
    {
        var at = HeaderBytes;
        while (!registers.IsEmpty && at < maxBytes && registers[0] is var rank and <= MaxSparseRank)
        {
            var length = registers.IndexOfAnyExcept(rank) is >= 0 and var end ? end : registers.Length;
            if (rank > 0)
            {
                length = Math.Min(length, MaxRankRun);
                output[at++] = (byte)(0x80 | ((rank - 1) << 2) | (length - 1));
            }
            else
            {
                if (length > MaxShortZeroRun)
                    output[at++] = (byte)(0x40 | ((length - 1) >> 8));
                output[at++] = (byte)(length - 1);
            }
            registers = registers[length..];
        }
        return registers.IsEmpty && at <= maxBytes ? at : 0;
    }
}
