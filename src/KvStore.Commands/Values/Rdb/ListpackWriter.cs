using System.Buffers;
using System.Buffers.Binary;

namespace KvStore.Commands.Values.Rdb;

/// <summary>Builds a listpack, in the format that <see cref="PackedList"/> describes, as Redis 7.0 reads it.</summary>
internal sealed class ListpackWriter
{
    private const int HeaderBytes = 6;

    private readonly ArrayBufferWriter<byte> _elements = new();
    private int _count;

    public void Add(long number)
    {
        if (number is >= 0 and < 0x80)
        {
            // Most elements of a stream are such: the number, and a back length of 1.
            BinaryPrimitives.WriteInt16LittleEndian(_elements.GetSpan(sizeof(short)), (short)(0x100 | number));
            _elements.Advance(sizeof(short));
            _count++;
            return;
        }
        Span<byte> bytes = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        if (number == (short)number)
            Append([0xF1], bytes[..sizeof(short)]);
        else
            Append([0xF4], bytes);
    }

    public void Add(ReadOnlySpan<byte> text)
    {
        Span<byte> code = [0xF0, 0, 0, 0, 0];
        BinaryPrimitives.WriteInt32LittleEndian(code[1..], text.Length);
        Append(text.Length < 0x40 ? [(byte)(0x80 | text.Length)] : code, text);
    }

    /// <summary>Writes the listpack as an RDB string, and starts a new one.</summary>
    public void MoveTo(IBufferWriter<byte> output)
    {
        var size = HeaderBytes + _elements.WrittenCount + 1;
        RdbText.WriteLength(output, size);
        Span<byte> header = stackalloc byte[HeaderBytes];
        BinaryPrimitives.WriteInt32LittleEndian(header, size);
        BinaryPrimitives.WriteUInt16LittleEndian(header[sizeof(int)..], (ushort)Math.Min(_count, ushort.MaxValue));
        output.Write(header);
        output.Write(_elements.WrittenSpan);
        output.Write([byte.MaxValue]);
        _elements.ResetWrittenCount();
        _count = 0;
    }

    private void Append(ReadOnlySpan<byte> code, ReadOnlySpan<byte> content)
    {
        var length = code.Length + content.Length;
        // Redis 7.0 computes the size of the back length from these bounds when it skips an element.
        var size = length switch { <= 127 => 1, < 16_383 => 2, < 2_097_151 => 3, < 268_435_455 => 4, _ => 5 };
        var room = _elements.GetSpan(length + size);
        code.CopyTo(room);
        content.CopyTo(room[code.Length..]);
        for (var i = size - 1; i >= 0; i--)
            room[length + size - 1 - i] = (byte)(((length >> (7 * i)) & 0x7F) | (i < size - 1 ? 0x80 : 0));
        _elements.Advance(length + size);
        _count++;
    }
}
