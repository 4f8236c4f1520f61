namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// Reads bytes from the front. One that is asked for more than there is has failed, and gives nothing from then on:
/// what is read is looked at once, at the end.
/// </summary>
/// <param name="bytes">The bytes, or the first of them.</param>
/// <param name="source">Supplies further bytes. With one, a span is valid only until the next read.</param>
internal ref struct ByteCursor(ReadOnlySpan<byte> bytes, IByteSource? source = null)
{
    private ReadOnlySpan<byte> _rest = bytes;

    /// <summary>True once the bytes were not what they should be.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>How many bytes are left.</summary>
    public readonly int Remaining => _rest.Length;

    /// <summary>The bytes are not what they should be.</summary>
    public void Fail()
    {
        source?.OnMalformed(_rest.Length);
        HasFailed = true;
        _rest = [];
    }

    /// <summary>The next bytes.</summary>
    public ReadOnlySpan<byte> Take(ulong length)
    {
        if (length > (ulong)_rest.Length)
        {
            if (source is null)
            {
                Fail();
                return [];
            }
            _rest = source.Refill(_rest.Length, length);
        }
        var taken = _rest[..(int)length];
        _rest = _rest[(int)length..];
        return taken;
    }

    /// <summary>Moves past bytes without loading them all at once.</summary>
    public void Skip(ulong length)
    {
        if (source is not null && length > (ulong)_rest.Length)
            _rest = source.Skip(_rest.Length, length);
        else
            Take(length);
    }

    /// <summary>The next byte; 0 where there is none.</summary>
    public byte Byte() => Take(1) is [var value] ? value : (byte)0;

    /// <summary>An unsigned integer whose first byte is the highest.</summary>
    /// <param name="size">From 1 to 8 bytes.</param>
    public ulong BigEndian(int size)
    {
        var value = 0UL;
        foreach (var next in Take((ulong)size))
            value = (value << 8) | next;
        return value;
    }

    /// <summary>An integer in two's complement whose first byte is the lowest.</summary>
    /// <param name="size">From 1 to 8 bytes.</param>
    public long LittleEndian(int size)
    {
        var value = 0UL;
        var taken = Take((ulong)size);
        for (var i = taken.Length - 1; i >= 0; i--)
            value = (value << 8) | taken[i];
        return SignExtend(value, 8 * size);
    }

    /// <summary>The lowest bits of a number as one in two's complement.</summary>
    public static long SignExtend(ulong value, int bits) => (long)(value << (64 - bits)) >> (64 - bits);
}
