using System.Buffers.Binary;
using System.Text;

namespace KvStore.Core.Binary;

/// <summary>
/// Bytes that collect, little-endian; the array is kept for the next ones. What it writes a <see cref="ByteReader"/>
/// reads.
/// </summary>
/// <param name="capacity">Bytes that are expected; there may be more.</param>
#if LINKED_BYTE_CODECS
internal
#else
public
#endif
sealed class ByteWriter(int capacity = ByteWriter.InitialBytes)
{
    /// <summary>The longest <see cref="ShortText"/>, in bytes.</summary>
    public const int MaxShortBytes = byte.MaxValue;

    private const int InitialBytes = 64 * 1024;

    /// <summary>One large batch must not keep its memory for ever.</summary>
    private const int KeptBytes = 4 * 1024 * 1024;

    private byte[] _bytes = GC.AllocateUninitializedArray<byte>(capacity);

    /// <summary>How many bytes there are.</summary>
    public int Length { get; private set; }

    /// <summary>Memory that <see cref="Rest"/> leaves out, because the caller inserts it without a copy.</summary>
    public ReadOnlyMemory<byte> Omitted { get; init; }

    /// <summary>Where it was left out; null if it was not written.</summary>
    public int? OmittedAt { get; private set; }

    /// <summary>The bytes; valid until the next call.</summary>
    public Span<byte> Bytes => _bytes.AsSpan(0, Length);

    /// <summary>The same, valid until the next write.</summary>
    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    /// <summary>Forgets what is behind <paramref name="length"/>.</summary>
    public void CutTo(int length)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, Length);
        Length = length;
        if (length == 0 && _bytes.Length > KeptBytes)
            _bytes = new byte[KeptBytes];
    }

    /// <summary>
    /// Makes room for <paramref name="count"/> more bytes and returns them, to be filled by the caller.
    /// </summary>
    public Span<byte> Append(int count)
    {
        if (_bytes.Length - Length < count)
            Grow(count);
        var span = _bytes.AsSpan(Length, count);
        Length += count;
        return span;
    }

    /// <summary>Grows once, for <paramref name="count"/> bytes that will be written in pieces.</summary>
    public void Reserve(int count)
    {
        if (_bytes.Length - Length < count)
            Grow(count);
    }

    /// <summary>One byte.</summary>
    public void Byte(byte value) => Append(1)[0] = value;

    /// <summary>A byte, 0 or 1.</summary>
    public void Flag(bool value) => Byte(value ? (byte)1 : (byte)0);

    /// <summary>2 bytes.</summary>
    /// <exception cref="OverflowException">It takes more.</exception>
    public void UInt16(int value) =>
        BinaryPrimitives.WriteUInt16LittleEndian(Append(sizeof(ushort)), checked((ushort)value));

    /// <summary>4 bytes.</summary>
    public void Int32(int value) => BinaryPrimitives.WriteInt32LittleEndian(Append(sizeof(int)), value);

    /// <summary>8 bytes.</summary>
    public void Int64(long value) => BinaryPrimitives.WriteInt64LittleEndian(Append(sizeof(long)), value);

    /// <summary>8 bytes.</summary>
    public void UInt64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Append(sizeof(ulong)), value);

    /// <summary>A length of 2 bytes, and the text in UTF-8.</summary>
    /// <exception cref="OverflowException">It takes more than 65,535 bytes.</exception>
    public void Text(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        UInt16(length);
        Encoding.UTF8.GetBytes(text, Append(length));
    }

    /// <summary>The same for a reader that accepts at most <paramref name="maxBytes"/>.</summary>
    /// <exception cref="ArgumentException">It takes more; the message calls it <paramref name="what"/>.</exception>
    public void Text(string text, int maxBytes, string what) => Text(
        Encoding.UTF8.GetByteCount(text) is var length && length <= maxBytes
            ? text
            : throw new ArgumentException(
                $"The {what} takes {length} bytes and cannot be sent: at most {maxBytes} are allowed.", nameof(text)));

    /// <summary>
    /// A length of one byte, and the text in UTF-8: as much of it as <see cref="MaxShortBytes"/> hold.
    /// </summary>
    public void ShortText(string text)
    {
        var cut = CutToShort(text);
        var length = Encoding.UTF8.GetByteCount(cut);
        Byte((byte)length);
        Encoding.UTF8.GetBytes(cut, Append(length));
    }

    /// <summary>As much of a text as <see cref="ShortText"/> writes.</summary>
    public static string CutToShort(string text)
    {
        while (Encoding.UTF8.GetByteCount(text) > MaxShortBytes)
            text = text[..^1];
        return text;
    }

    /// <summary>The bytes as they are.</summary>
    public void Rest(ReadOnlySpan<byte> bytes)
    {
        if (!Omitted.IsEmpty && bytes == Omitted.Span)
            OmittedAt = Length;
        else
            bytes.CopyTo(Append(bytes.Length));
    }

    /// <summary>A length of 4 bytes, and the bytes.</summary>
    public void Block(ReadOnlySpan<byte> bytes)
    {
        Int32(bytes.Length);
        Rest(bytes);
    }

    /// <summary>
    /// All of it, without a copy where exactly as much was written as was expected; the writer is not used again.
    /// </summary>
    public byte[] ToArray() => Length == _bytes.Length ? _bytes : Bytes.ToArray();

    private void Grow(int count)
    {
        // The few bytes after a large value must not double the array.
        var needed = (long)Length + count + (count > KeptBytes ? InitialBytes : 0);
        Array.Resize(ref _bytes, (int)Math.Min(Math.Max(_bytes.Length * 2L, needed), Array.MaxLength));
    }
}
