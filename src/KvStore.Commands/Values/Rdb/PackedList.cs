namespace KvStore.Commands.Values.Rdb;

/// <summary>
/// Redis's small lists, in which it dumps hashes of few fields: listpacks since version 7, ziplists before.
/// <code>
/// listpack = size (4 bytes), count (2), { element, its length backwards }, FF
/// ziplist  = size (4 bytes), offset of the last (4), count (2), { length of the one before, element }, FF
/// zipmap   = count (1 byte), { length, field, length, unused (1), value, the unused bytes }, FF      before 2.6
/// </code>
/// The code of an element says whether it is a string or an integer, and how long.
/// </summary>
internal static class PackedList
{
    private const byte End = 0xFF;

    // In a zipmap: as the count, that it is unknown; as a length, that the next 4 bytes have it.
    private const byte ZipmapLarge = 0xFE;

    // In a header: the list has this many elements or more.
    private const ushort UnknownCount = ushort.MaxValue;

    /// <summary>Reads the elements of a listpack; null when it is damaged or exceeds the budget.</summary>
    public static List<byte[]>? ReadListpack(ReadOnlySpan<byte> list, DumpBudget budget)
    {
        var input = new ByteCursor(list);
        var elements = new List<byte[]>();
        var size = input.LittleEndian(4);
        var count = (ushort)input.LittleEndian(2);
        for (var code = input.Byte(); code != End && !input.HasFailed; code = input.Byte())
        {
            if (!budget.TrySpendElements())
                return null;
            var before = input.Remaining;
            elements.Add(ReadListpackElement(ref input, code));
            ReadBackLength(ref input, before - input.Remaining + 1);
        }
        return size == list.Length && IsComplete(input, count, elements) ? elements : null;
    }

    /// <summary>Reads the elements of a ziplist; null when it is damaged or exceeds the budget.</summary>
    public static List<byte[]>? ReadZiplist(ReadOnlySpan<byte> list, DumpBudget budget)
    {
        var input = new ByteCursor(list);
        var elements = new List<byte[]>();
        var size = input.LittleEndian(4);
        input.Take(4);
        var count = (ushort)input.LittleEndian(2);
        for (var before = input.Byte(); before != End && !input.HasFailed; before = input.Byte())
        {
            if (!budget.TrySpendElements())
                return null;
            if (before == End - 1)
                input.Take(4);
            elements.Add(ReadZiplistElement(ref input, input.Byte()));
        }
        return size == list.Length && IsComplete(input, count, elements) ? elements : null;
    }

    /// <summary>Reads a zipmap's fields and values in turn; null when it is damaged or exceeds the budget.</summary>
    public static List<byte[]>? ReadZipmap(ReadOnlySpan<byte> map, DumpBudget budget)
    {
        var input = new ByteCursor(map);
        var elements = new List<byte[]>();
        var pairs = input.Byte();
        for (var code = input.Byte(); code != End && !input.HasFailed; code = input.Byte())
        {
            if (!budget.TrySpendElements())
                return null;
            var length = code == ZipmapLarge ? (uint)input.LittleEndian(4) : code;
            var unused = elements.Count % 2 == 0 ? 0u : input.Byte();
            elements.Add(input.Take(length).ToArray());
            input.Take(unused);
        }
        return IsComplete(input, pairs >= ZipmapLarge ? UnknownCount : (ushort)(2 * pairs), elements) ? elements : null;
    }

    private static bool IsComplete(scoped ByteCursor input, ushort count, List<byte[]> elements) =>
        !input.HasFailed && input.Remaining == 0 && (count == UnknownCount || count == elements.Count);

    // Seven bits a byte, the highest first. The length does not tell the number of bytes: Redis 7 writes 16,383 and
    // 2,097,151 with a leading zero, Redis 8.8 and Valkey 9 without.
    private static void ReadBackLength(scoped ref ByteCursor input, int expected)
    {
        var length = 0L;
        while (length < expected && !input.HasFailed)
            length = (length << 7) | (input.Byte() & 0x7Fu);
        if (length != expected)
            input.Fail();
    }

    private static byte[] ReadListpackElement(scoped ref ByteCursor input, byte code)
    {
        switch (code)
        {
            case < 0x80:
                return RdbText.Print(code);
            case < 0xC0:
                return input.Take(code & 0x3Fu).ToArray();
            case < 0xE0:
                return RdbText.Print(ByteCursor.SignExtend(((code & 0x1Fu) << 8) | input.Byte(), 13));
            case < 0xF0:
                return input.Take(((code & 0x0Fu) << 8) | input.Byte()).ToArray();
            case 0xF0:
                return input.Take((uint)input.LittleEndian(4)).ToArray();
            case <= 0xF3:
                return RdbText.Print(input.LittleEndian(code - 0xF1 + 2));
            case 0xF4:
                return RdbText.Print(input.LittleEndian(8));
            default:
                input.Fail();
                return [];
        }
    }

    private static byte[] ReadZiplistElement(scoped ref ByteCursor input, byte code)
    {
        switch (code)
        {
            case < 0x40:
                return input.Take(code).ToArray();
            case < 0x80:
                return input.Take(((code & 0x3Fu) << 8) | input.Byte()).ToArray();
            case 0x80:
                return input.Take(input.BigEndian(4)).ToArray();
            case 0xC0:
                return RdbText.Print(input.LittleEndian(2));
            case 0xD0:
                return RdbText.Print(input.LittleEndian(4));
            case 0xE0:
                return RdbText.Print(input.LittleEndian(8));
            case 0xF0:
                return RdbText.Print(input.LittleEndian(3));
            case 0xFE:
                return RdbText.Print(input.LittleEndian(1));
            case > 0xF0 and < 0xFE:
                return RdbText.Print(code - 0xF1);
            default:
                input.Fail();
                return [];
        }
    }
}
