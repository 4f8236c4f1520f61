using System.Buffers.Binary;
using System.Text;
using System.Text.Unicode;

namespace KvStore.Core.Binary;

/// <summary>
/// Reads what a <see cref="ByteWriter"/> wrote, or says that a stranger did. Whatever the bytes are, the outcome is a
/// field or a <see cref="FormatException"/>, and no count is believed before the bytes can be there.
/// </summary>
/// <param name="source">The bytes; what is read may point into them, so they must not be changed afterwards.</param>
/// <param name="what">What they should be, for the exception: "message between replicas".</param>
#if LINKED_BYTE_CODECS
internal
#else
public
#endif
ref struct ByteReader(ReadOnlyMemory<byte> source, string what)
{
    private ReadOnlySpan<byte> _bytes = source.Span;
    private int _at;

    /// <summary>Readings of a clock from here on are refused.</summary>
    public ulong ClockLimit { get; init; } = ulong.MaxValue;

    /// <summary>How many bytes have been read.</summary>
    public readonly int Position => _at;

    /// <summary>Whether all has been read.</summary>
    public readonly bool IsEmpty => _at == _bytes.Length;

    /// <summary>How many bytes are left.</summary>
    public readonly int Remaining => _bytes.Length - _at;

    /// <summary>Reads borrowed bytes. Use <see cref="Take"/> on them: Block and Rest would outlive them.</summary>
    public static ByteReader OfSpan(ReadOnlySpan<byte> bytes, string what) => new(default, what) { _bytes = bytes };

    /// <summary>One byte.</summary>
    public byte Byte() => Take(1)[0];

    /// <summary>A byte, 0 or 1.</summary>
    public bool Flag() => Byte() switch
    {
        0 => false,
        1 => true,
        _ => throw Malformed("a flag that is neither 0 nor 1"),
    };

    /// <summary>2 bytes.</summary>
    public int UInt16() => BinaryPrimitives.ReadUInt16LittleEndian(Take(sizeof(ushort)));

    /// <summary>4 bytes.</summary>
    public int Int32() => BinaryPrimitives.ReadInt32LittleEndian(Take(sizeof(int)));

    /// <summary>8 bytes.</summary>
    public long Int64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));

    /// <summary>8 bytes.</summary>
    public ulong UInt64() => BinaryPrimitives.ReadUInt64LittleEndian(Take(sizeof(ulong)));

    /// <summary>8 bytes that count something: not negative.</summary>
    public long Number()
    {
        var value = Int64();
        return value >= 0 ? value : throw Malformed("a negative number");
    }

    /// <summary>
    /// 4 bytes that count what follows, <paramref name="itemBytes"/> at least for each: no more than can still come.
    /// </summary>
    public int Count(int itemBytes) => Checked(Int32(), itemBytes);

    /// <summary>As <see cref="Count"/>, of 2 bytes.</summary>
    public int ShortCount(int itemBytes) => Checked(UInt16(), itemBytes);

    /// <summary>What <see cref="ByteWriter.Text(string)"/> wrote.</summary>
    public string Text(int maxBytes = ushort.MaxValue)
    {
        var length = UInt16();
        return length <= maxBytes ? Utf8Text(length) : throw Malformed($"a text of more than {maxBytes} bytes");
    }

    /// <summary>What <see cref="ByteWriter.ShortText"/> wrote.</summary>
    public string ShortText() => Utf8Text(Byte());

    /// <summary>A text of so many bytes.</summary>
    public string Utf8Text(int length)
    {
        var bytes = Take(length);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : throw Malformed("a text that is not UTF-8");
    }

    /// <summary>So many bytes.</summary>
    public ReadOnlySpan<byte> Take(int count)
    {
        if ((uint)count > (uint)(_bytes.Length - _at))
            throw Malformed("cut short");
        _at += count;
        return _bytes.Slice(_at - count, count);
    }

    /// <summary>What <see cref="ByteWriter.Block"/> wrote.</summary>
    public ReadOnlyMemory<byte> Block()
    {
        var count = Count(itemBytes: 1);
        _at += count;
        return source.Slice(_at - count, count);
    }

    /// <summary>All that is left.</summary>
    public ReadOnlyMemory<byte> Rest()
    {
        var rest = source[_at..];
        _at = _bytes.Length;
        return rest;
    }

    /// <summary>What follows an end was written by no <see cref="ByteWriter"/>.</summary>
    public readonly void End()
    {
        if (!IsEmpty)
            throw Malformed("trailing bytes");
    }

    /// <summary>What is thrown where the bytes are not what they should be.</summary>
    /// <param name="found">What they are: "a negative number".</param>
    public readonly FormatException Malformed(string found) => new($"Malformed {what}: {found}.");

    private readonly int Checked(int count, int itemBytes) =>
        count >= 0 && (long)count * itemBytes <= _bytes.Length - _at
            ? count
            : throw Malformed($"a count of {count} where {_bytes.Length - _at} bytes are left");
}
