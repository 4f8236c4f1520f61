namespace KvStore.DataTypes.Bits;

/// <summary>What becomes of a number that its field can't hold.</summary>
internal enum Overflow
{
    /// <summary>Its lowest bits stay.</summary>
    Wrap,

    /// <summary>The nearest number that fits takes its place.</summary>
    Saturate,

    /// <summary>Nothing is written.</summary>
    Fail,
}

/// <summary>
/// The type of a number that lies among the bits of a value: <c>i5</c>, <c>u8</c>. The highest bit comes first.
/// </summary>
/// <param name="IsSigned">Whether it may be negative, in two's complement.</param>
/// <param name="Bits">How many it has: up to 64 signed, up to 63 unsigned.</param>
internal readonly record struct BitInteger(bool IsSigned, int Bits)
{
    /// <summary>64 bits that begin within a byte reach into a ninth.</summary>
    public const int WindowBytes = 9;

    private Int128 Min => IsSigned ? -(Int128.One << (Bits - 1)) : 0;

    private Int128 Max => (Int128.One << (IsSigned ? Bits - 1 : Bits)) - 1;

    /// <summary>How many bytes have a part of the number at an offset.</summary>
    public int BytesAt(long offset) => ((int)(offset & 7) + Bits + 7) / 8;

    /// <summary>Reads the number at an offset; bits beyond the end are zeros.</summary>
    public long Read(ReadOnlySpan<byte> value, long offset) =>
        Narrow((long)(ulong)(Window(value, offset) >> ShiftAt(offset)));

    /// <summary>Writes a number that fits at an offset, where there is room for it.</summary>
    public void Write(Span<byte> value, long offset, long number)
    {
        var mask = ((UInt128.One << Bits) - 1) << ShiftAt(offset);
        var window = (Window(value, offset) & ~mask) | (((UInt128)(ulong)number << ShiftAt(offset)) & mask);
        var first = (int)(offset >> 3);
        var end = Math.Min(first + WindowBytes, value.Length);
        for (var i = first; i < end; i++)
            value[i] = (byte)(window >> (8 * (first + WindowBytes - 1 - i)));
    }

    /// <summary>Makes a number fit; false where that is not wanted.</summary>
    public bool TryFit(Int128 number, Overflow overflow, out long fitting)
    {
        fitting = number >= Min && number <= Max ? (long)number
            : overflow == Overflow.Saturate ? (long)(number < Min ? Min : Max)
            : Narrow((long)(ulong)(UInt128)number);
        return overflow != Overflow.Fail || fitting == number;
    }

    private static UInt128 Window(ReadOnlySpan<byte> value, long offset)
    {
        var window = UInt128.Zero;
        for (var i = offset >> 3; i < (offset >> 3) + WindowBytes; i++)
            window = (window << 8) | (i < value.Length ? value[(int)i] : (byte)0);
        return window;
    }

    private int ShiftAt(long offset) => (8 * WindowBytes) - (int)(offset & 7) - Bits;

    // The lowest bits as a number of this type.
    private long Narrow(long number)
    {
        var unused = 64 - Bits;
        return IsSigned ? number << unused >> unused : (long)((ulong)number << unused >> unused);
    }
}
