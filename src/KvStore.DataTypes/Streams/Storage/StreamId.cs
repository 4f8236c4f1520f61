using System.Buffers.Binary;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Streams.Storage;

/// <summary>The id of a stream entry: milliseconds in the high half, a sequence number in the low half.</summary>
internal readonly record struct StreamId(UInt128 Value)
{
    /// <summary>The length of the binary form.</summary>
    public const int Size = 16;

    // Redis accepts no longer text, however many of its digits are leading zeros.
    private const int MaxTextLength = 127;

    public StreamId(ulong ms, ulong sequence)
        : this(new UInt128(ms, sequence))
    {
    }

    public static StreamId Zero => default;

    public static StreamId Max => new(UInt128.MaxValue);

    public ulong Ms => (ulong)(Value >> 64);

    public ulong Sequence => (ulong)Value;

    /// <summary>The next id; <see cref="Zero"/> after <see cref="Max"/>.</summary>
    public StreamId Next => new(unchecked(Value + 1));

    public StreamId Previous => new(unchecked(Value - 1));

    public static bool operator <(StreamId left, StreamId right) => left.Value < right.Value;

    public static bool operator >(StreamId left, StreamId right) => left.Value > right.Value;

    public static bool operator <=(StreamId left, StreamId right) => left.Value <= right.Value;

    public static bool operator >=(StreamId left, StreamId right) => left.Value >= right.Value;

    /// <summary>Reads the binary form at the start of <paramref name="bytes"/>; zero if they are too few.</summary>
    public static StreamId Read(ReadOnlySpan<byte> bytes) =>
        BinaryPrimitives.TryReadUInt128BigEndian(bytes, out var value) ? new(value) : Zero;

    /// <summary>Parses <c>ms-sequence</c>, or <c>ms</c> alone, which gets <paramref name="defaultSequence"/>.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, ulong defaultSequence, out StreamId id)
    {
        var dash = text.IndexOf((byte)'-');
        var sequence = defaultSequence;
        var isValid = TryParseNumber(dash < 0 ? text : text[..dash], out var ms)
            && (dash < 0 || TryParseNumber(text[(dash + 1)..], out sequence));
        id = new(ms, sequence);
        return isValid && text.Length <= MaxTextLength;
    }

    /// <summary>Writes the binary form, which sorts as ids do.</summary>
    public void Write(Span<byte> destination) => BinaryPrimitives.WriteUInt128BigEndian(destination, Value);

    /// <summary>Writes the text form as a byte string.</summary>
    public void WriteTo(ReplyWriter reply)
    {
        Span<byte> text = stackalloc byte[(2 * AsciiInteger.MaxLength) + 1];
        Ms.TryFormat(text, out var dash);
        text[dash] = (byte)'-';
        Sequence.TryFormat(text[(dash + 1)..], out var length);
        reply.Bulk(text[..(dash + 1 + length)]);
    }

    // As lenient as Redis: white space, a plus sign and zeros may precede the number.
    private static bool TryParseNumber(ReadOnlySpan<byte> text, out ulong value)
    {
        text = text.TrimStart(" \t\n\v\f\r"u8);
        if (text is [(byte)'+', ..])
            text = text[1..];
        value = 0;
        foreach (var character in text)
        {
            var digit = (uint)(character - '0');
            if (digit > 9 || value > (ulong.MaxValue - digit) / 10)
                return false;
            value = (value * 10) + digit;
        }
        return !text.IsEmpty;
    }
}
