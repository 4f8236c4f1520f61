using System.Buffers.Binary;

namespace KvStore.DataTypes.HyperLogLogs;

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

    /// <summary>More than any valid sketch has, so this much of a string shows whether it is one.</summary>
    public const int MaxBytes = HeaderBytes + (2 * Registers.Count) + 1;

    /// <summary>Raising one register splits a run of two bytes into at most five.</summary>
    public const int MaxGrowthBytes = 3;

    public const int HeaderBytes = 16;
    public const int RegisterMask = (1 << RegisterBits) - 1;

    private const int EncodingOffset = 4;
    private const int CountOffset = 8;
    private const byte Dense = 0;
    private const byte Sparse = 1;
    private const int RegisterBits = 6;
    private const int MaxSparseRank = 32;
    private const int MaxRankRun = 4;
    private const int MaxShortZeroRun = 64;

    private readonly ReadOnlySpan<byte> _value = value;

    /// <summary>How a dense sketch begins.</summary>
    public static ReadOnlySpan<byte> DenseStart => "HYLL\0"u8;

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

    /// <summary>Copies a sparse sketch with one register raised, without decoding the others.</summary>
    /// <param name="register">The register, and its least rank.</param>
    /// <param name="output">Has room for <see cref="MaxGrowthBytes"/> more than this sketch.</param>
    /// <param name="length">The length of the copy; 0 if the register is high enough.</param>
    /// <returns>False if the runs are corrupt, or cannot have that rank.</returns>
    public bool TryRaiseSparse((int Index, byte Rank) register, scoped Span<byte> output, out int length)
    {
        var runs = _value[HeaderBytes..];
        var (before, at, first, end) = (HeaderBytes, HeaderBytes, 0, 0);
        (byte Rank, int Length) run = default;
        while (end <= register.Index && !runs.IsEmpty)
        {
            (before, at, first) = (at, _value.Length - runs.Length, end);
            end += (run = TakeRun(ref runs)).Length;
        }
        var rest = runs;
        while (end <= Registers.Count && !runs.IsEmpty)
            end += TakeRun(ref runs).Length;
        length = 0;
        if (end != Registers.Count || register.Rank > MaxSparseRank)
            return false;
        if (register.Rank <= run.Rank)
            return true;
        // The run is split in three, which may join its neighbours.
        var previous = _value[before..at];
        var left = register.Index - first;
        Span<(byte Rank, int Length)> parts =
        [
            previous.IsEmpty ? default : TakeRun(ref previous), (run.Rank, left), (register.Rank, 1),
            (run.Rank, run.Length - left - 1), rest.IsEmpty ? default : TakeRun(ref rest),
        ];
        _value[..before].CopyTo(output);
        MarkStale(output);
        length = WriteJoined(parts, output, before);
        rest.CopyTo(output[length..]);
        length += rest.Length;
        return true;
    }

    /// <summary>The two bytes that contain a register. They end with its last bit, so within the sketch.</summary>
    public static (int Offset, int Shift) WindowOf(int index)
    {
        var firstBit = (8 * HeaderBytes) + (RegisterBits * index);
        var offset = ((firstBit + RegisterBits - 1) / 8) - 1;
        return (offset, firstBit - (8 * offset));
    }

    public static void MarkStale(Span<byte> sketch) => sketch[HeaderBytes - 1] |= 0x80;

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

    private static int WriteJoined(scoped ReadOnlySpan<(byte Rank, int Length)> parts, Span<byte> output, int at)
    {
        for (var i = 0; i < parts.Length;)
        {
            var (rank, length) = parts[i++];
            for (; i < parts.Length && (parts[i].Length == 0 || parts[i].Rank == rank); i++)
                length += parts[i].Length;
            while (length > 0)
                length -= WriteRun(rank, length, output, ref at);
        }
        return at;
    }

    // Returns how many of the registers one run covers.
    private static int WriteRun(byte rank, int length, Span<byte> output, ref int at)
    {
        if (rank > 0)
        {
            length = Math.Min(length, MaxRankRun);
            output[at++] = (byte)(0x80 | ((rank - 1) << 2) | (length - 1));
            return length;
        }
        if (length > MaxShortZeroRun)
            output[at++] = (byte)(0x40 | ((length - 1) >> 8));
        output[at++] = (byte)(length - 1);
        return length;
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

    // Returns the length with the header, or 0 if the registers need the dense form.
    private static int WriteRuns(ReadOnlySpan<byte> registers, int maxBytes, Span<byte> output)
    {
        var at = HeaderBytes;
        while (!registers.IsEmpty && at < maxBytes && registers[0] is var rank and <= MaxSparseRank)
        {
            var length = registers.IndexOfAnyExcept(rank) is >= 0 and var end ? end : registers.Length;
            registers = registers[WriteRun(rank, length, output, ref at)..];
        }
        return registers.IsEmpty && at <= maxBytes ? at : 0;
    }
}
