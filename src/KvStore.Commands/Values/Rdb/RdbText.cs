using System.Buffers;
using System.Buffers.Binary;
using KvStore.Protocol.Resp;

namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// Strings and lengths as Redis's RDB files have them:
/// <code>
/// length = 00xxxxxx | 01xxxxxx xxxxxxxx | 80 four bytes | 81 eight bytes                the highest first
/// string = length, bytes
///        | C0 one byte | C1 two bytes | C2 four bytes                                   an integer, the lowest first
///        | C3 length of what follows, length of the string, the string in LZF
/// </code>
/// </summary>
internal static class RdbText
{
    private const int MaxHeaderBytes = 5;

    // Redis looks for integers in strings up to this length.
    private const int MaxIntegerText = 11;

    /// <summary>Writes a length.</summary>
    public static void WriteLength(IBufferWriter<byte> output, int length)
    {
        var room = output.GetSpan(MaxHeaderBytes);
        if (length < 1 << 6)
        {
            room[0] = (byte)length;
            output.Advance(1);
        }
        else if (length < 1 << 14)
        {
            BinaryPrimitives.WriteUInt16BigEndian(room, (ushort)(length | 0x4000));
            output.Advance(2);
        }
        else
        {
            room[0] = 0x80;
            BinaryPrimitives.WriteInt32BigEndian(room[1..], length);
            output.Advance(MaxHeaderBytes);
        }
    }

    /// <summary>Writes a string. It is never compressed: that is for files, and a reader takes either.</summary>
    public static void Write(IBufferWriter<byte> output, ReadOnlySpan<byte> text)
    {
        if (text.Length > MaxIntegerText || !AsciiInteger.TryParse(text, out var number) || number != (int)number)
        {
            WriteLength(output, text.Length);
            output.Write(text);
            return;
        }
        var (code, size) = number == (sbyte)number ? (0xC0, 1) : number == (short)number ? (0xC1, 2) : (0xC2, 4);
        var room = output.GetSpan(MaxHeaderBytes);
        room[0] = (byte)code;
        BinaryPrimitives.WriteInt32LittleEndian(room[1..], (int)number);
        output.Advance(1 + size);
    }

    /// <summary>A lower bound of the bytes that <see cref="Write"/> takes.</summary>
    public static int MinSize(ReadOnlySpan<byte> text) => 1 + (text.Length > MaxIntegerText ? text.Length : 0);

    /// <summary>Reads a length.</summary>
    public static ulong ReadLength(scoped ref ByteCursor input)
    {
        var length = ReadLength(ref input, out var isCode);
        if (isCode)
            input.Fail();
        return length;
    }

    /// <summary>Reads a string. One that is too long for the budget is skipped, and read as empty.</summary>
    /// <param name="input">Where it begins.</param>
    /// <param name="budget">Pays for an element and for expanded bytes. If it refuses, the input fails.</param>
    public static ReadOnlySpan<byte> Read(scoped ref ByteCursor input, DumpBudget budget)
    {
        if (!budget.TrySpendElements())
            input.Fail();
        var length = ReadLength(ref input, out var isCode);
        if (!isCode)
            return length > (ulong)budget.MaxLength ? Skip(ref input, length, length, budget) : input.Take(length);
        if (length < 3)
            return Print(input.LittleEndian(1 << (int)length));
        if (length > 3)
        {
            input.Fail();
            return [];
        }
        var compressedLength = ReadLength(ref input);
        var textLength = ReadLength(ref input);
        if (textLength > (ulong)budget.MaxLength)
            return Skip(ref input, compressedLength, textLength, budget);
        if (!Lzf.IsPlausible(compressedLength, (int)textLength))
            input.Fail();
        var compressed = input.Take(compressedLength);
        if (input.HasFailed || !budget.TrySpend((long)textLength))
        {
            input.Fail();
            return [];
        }
        var text = new byte[textLength];
        if (!Lzf.TryExpand(compressed, text))
            input.Fail();
        return text;
    }

    /// <summary>Copies a string as it is stored, unless the output would get too long for the budget.</summary>
    public static void Copy(scoped ref ByteCursor input, ArrayBufferWriter<byte> output, DumpBudget budget)
    {
        var length = ReadLength(ref input, out var isCode);
        var (storedBytes, textBytes) = !isCode ? (length, 0)
            : length < 3 ? (1UL << (int)length, 0)
            : (ReadLength(ref input), ReadLength(ref input));
        if ((isCode && length > 3) || textBytes > int.MaxValue)
            input.Fail();
        if (storedBytes > int.MaxValue || !budget.Allows((ulong)output.WrittenCount + storedBytes))
        {
            Skip(ref input, storedBytes, storedBytes, budget);
            return;
        }
        if (isCode)
            output.Write([(byte)(0xC0 | length)]);
        if (!isCode || length == 3)
            WriteLength(output, (int)storedBytes);
        if (isCode && length == 3)
            WriteLength(output, (int)textBytes);
        output.Write(input.Take(storedBytes));
    }

    /// <summary>Reads a string that packs several elements, such as a listpack, and returns those.</summary>
    /// <param name="input">Where it begins. It fails if the string is malformed.</param>
    /// <param name="budget">Pays for the string and the elements.</param>
    /// <param name="unpack">Returns null if the string is malformed.</param>
    public static List<byte[]> ReadPacked(
        scoped ref ByteCursor input, DumpBudget budget, Func<ReadOnlySpan<byte>, DumpBudget, List<byte[]>?> unpack)
    {
        var elements = unpack(Read(ref input, budget), budget);
        if (elements is null && !budget.IsTooLong)
            input.Fail();
        return elements ?? [];
    }

    /// <summary>An integer as the string that it stands for.</summary>
    public static byte[] Print(long number)
    {
        Span<byte> digits = stackalloc byte[AsciiInteger.MaxLength];
        return digits[..AsciiInteger.Write(digits, number)].ToArray();
    }

    private static ReadOnlySpan<byte> Skip(
        scoped ref ByteCursor input, ulong storedLength, ulong textLength, DumpBudget budget)
    {
        input.Skip(storedLength);
        // A length beyond the end of the input is damage, not a long string.
        if (!input.HasFailed)
            budget.Allows(textLength);
        return [];
    }

    private static ulong ReadLength(scoped ref ByteCursor input, out bool isCode)
    {
        var first = input.Byte();
        isCode = first >= 0xC0;
        switch (first)
        {
            case < 0x40 or >= 0xC0:
                return first & 0x3Fu;
            case < 0x80:
                return ((first & 0x3Fu) << 8) | input.Byte();
            case 0x80:
                return input.BigEndian(4);
            case 0x81:
                return input.BigEndian(8);
            default:
                input.Fail();
                return 0;
        }
    }
}
