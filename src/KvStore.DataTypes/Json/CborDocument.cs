using System.Buffers;
using System.Globalization;
using System.Text;
using KvStore.Commands.Values.Json;
using KvStore.Commands.Values.Rdb;

namespace KvStore.DataTypes.Json;

/// <summary>
/// Converts a document that Redis 8.8 has saved to JSON text. It is CBOR (RFC 8949) with definite lengths, and
/// little-endian typed arrays (RFC 8746).
/// <code>
/// item = major type (3 bits), argument (5 bits; 24 to 27 if it follows in 1 to 8 bytes), contents
/// tag  = 010, is float, is signed, is little-endian, size (2 bits) | 65536 for bfloat16
/// </code>
/// </summary>
internal ref struct CborDocument(ReadOnlySpan<byte> bytes, DumpBudget budget)
{
    private const ulong BrainFloatTag = 0x10000;

    private readonly ArrayBufferWriter<byte> _text = new();
    private ByteCursor _input = new(bytes);

    private readonly bool MayContinue => !_input.HasFailed && budget.Allows((ulong)_text.WrittenCount);

    /// <summary>The text, which still has to be validated. Empty if the input is malformed or too long.</summary>
    public ReadOnlySpan<byte> ToText()
    {
        ReadItem(depth: 0);
        return MayContinue && _input.Remaining == 0 ? _text.WrittenSpan : default;
    }

    private static double RealOf(ulong bits, int size) => size switch
    {
        2 => (double)BitConverter.UInt16BitsToHalf((ushort)bits),
        4 => BitConverter.UInt32BitsToSingle((uint)bits),
        _ => BitConverter.UInt64BitsToDouble(bits),
    };

    // An element of a narrow array stands for the shortest decimal that rounds to it: 0.1 and not 0.0999755859375.
    private static double Shorten(double real, int size) => size == sizeof(double) ? real : double.Parse(
        size == 2
            ? ((Half)real).ToString(CultureInfo.InvariantCulture)
            : ((float)real).ToString(CultureInfo.InvariantCulture),
        CultureInfo.InvariantCulture);

    // A bfloat16 is the upper half of a float, rounded to even. Four digits always identify it.
    private static double ShortenBrainFloat(ulong bits)
    {
        var (real, culture) = (RealOf(bits << 16, sizeof(float)), CultureInfo.InvariantCulture);
        return Enumerable.Range(1, 4)
            .Select(digits => double.Parse(real.ToString($"G{digits}", culture), culture))
            .FirstOrDefault(near => Round(BitConverter.SingleToUInt32Bits((float)near)) == bits, real);

        static ulong Round(ulong single) => (single + 0x7FFF + ((single >> 16) & 1)) >> 16;
    }

    private (int Major, ulong Argument, int Size) ReadHead()
    {
        var head = _input.Byte();
        var small = head & 0x1F;
        if (small > 27)
            _input.Fail();
        var size = small is >= 24 and <= 27 ? 1 << (small - 24) : 0;
        return (head >> 5, size == 0 ? (ulong)small : _input.BigEndian(size), size);
    }

    private void ReadItem(int depth)
    {
        var (major, argument, size) = ReadHead();
        if (major <= 1)
            Write(JsonNumber.Of(major == 0 ? argument : -1 - (Int128)argument));
        else if (major == 3)
            _text.Write(CompactJson.Quote(_input.Take(argument)).Span);
        else if (major is 4 or 5 && depth < CompactJson.MaxDepth)
            ReadChildren(argument, isObject: major == 5, depth + 1);
        else if (major == 6 && argument is 64 or (>= 69 and <= 72) or 77 or 78 or 79 or 84 or 85 or 86 or BrainFloatTag)
            ReadTypedArray(argument);
        else if (major == 7 && size > 1)
            Write(JsonNumber.OfReal(RealOf(argument, size)));
        else if (major == 7 && argument is >= 20 and <= 22)
            _text.Write(argument == 20 ? "false"u8 : argument == 21 ? "true"u8 : "null"u8);
        else
            _input.Fail();
    }

    private void ReadChildren(ulong count, bool isObject, int depth)
    {
        _text.Write(isObject ? "{"u8 : "["u8);
        for (var i = 0UL; i < count && MayContinue; i++)
        {
            _text.Write(i > 0 ? ","u8 : default);
            ReadItem(depth);
            if (!isObject)
                continue;
            _text.Write(":"u8);
            ReadItem(depth);
        }
        _text.Write(isObject ? "}"u8 : "]"u8);
    }

    private void ReadTypedArray(ulong tag)
    {
        var (isReal, isSigned) = (tag >= 80, (tag & 8) != 0);
        var size = (isReal ? 2 : 1) << (int)(tag & 3);
        var (major, length, _) = ReadHead();
        if (major != 2 || length % (ulong)size != 0)
            _input.Fail();
        _text.Write("["u8);
        for (var i = 0UL; i < length / (ulong)size && MayContinue; i++)
        {
            _text.Write(i > 0 ? ","u8 : default);
            var bits = (ulong)_input.LittleEndian(size) & (ulong.MaxValue >> (64 - (8 * size)));
            Write(tag == BrainFloatTag ? JsonNumber.OfReal(ShortenBrainFloat(bits))
                : isReal ? JsonNumber.OfReal(Shorten(RealOf(bits, size), size))
                : JsonNumber.Of(isSigned ? ByteCursor.SignExtend(bits, 8 * size) : (Int128)bits));
        }
        _text.Write("]"u8);
    }

    private void Write(JsonNumber number)
    {
        if (double.IsFinite(number.Real))
            Encoding.ASCII.GetBytes(number.ToString(), _text);
        else
            _input.Fail();
    }
}
