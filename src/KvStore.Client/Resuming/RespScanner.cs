using System.Runtime.InteropServices;

namespace KvStore.Client;

/// <summary>Finds the end of a RESP value without parsing it, and goes on when more bytes come.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct RespScanner
{
    public const int Incomplete = 0, Malformed = -1;

    /// <summary>No node takes a longer request, or sends a longer reply.</summary>
    public const int MaxBytes = 1200 * 1024 * 1024;

    private int _scanned;
    private long _missing;

    /// <summary>The length of the first value, <see cref="Incomplete"/> or <see cref="Malformed"/>.</summary>
    public int Scan(ReadOnlySpan<byte> bytes)
    {
        var (at, missing) = (_scanned, Math.Max(_missing, 1));
        while (missing > 0 && at < bytes.Length)
        {
            var type = bytes[at];
            var isCounted = type is (byte)'$' or (byte)'*' or (byte)'%' or (byte)'~' or (byte)'>' or (byte)'='
                or (byte)'!' or (byte)'|';
            var number = 0L;
            var end = isCounted ? EndOfNumber(bytes, at + 1, out number) : EndOfLine(bytes, at);
            if (end == Malformed)
                return Malformed;
            if (end == Incomplete)
                break;
            if (type is (byte)'$' or (byte)'=' or (byte)'!')
            {
                end += number < 0 ? 0 : number + 2;
                if (end > bytes.Length)
                    break;
            }
            else if (number > 0)
            {
                // An attribute precedes the value that it is about.
                missing += type switch { (byte)'%' => 2 * number, (byte)'|' => (2 * number) + 1, _ => number };
            }
            (at, missing) = ((int)end, missing - 1);
        }
        (_scanned, _missing) = (missing == 0 ? 0 : at, missing);
        return missing == 0 ? at : bytes.Length > MaxBytes ? Malformed : Incomplete;
    }

    private static long EndOfLine(ReadOnlySpan<byte> bytes, int at) =>
        bytes[at..].IndexOf((byte)'\n') is >= 0 and var length ? at + length + 1 : Incomplete;

    private static long EndOfNumber(ReadOnlySpan<byte> bytes, int at, out long number)
    {
        number = 0;
        var isNegative = at < bytes.Length && bytes[at] == '-';
        var start = at += isNegative ? 1 : 0;
        for (; at < bytes.Length && char.IsAsciiDigit((char)bytes[at]); at++)
        {
            number = (10 * number) + bytes[at] - '0';
            if (number > MaxBytes || at - start > 10)
                return Malformed;
        }
        if (at + 2 > bytes.Length)
            return Incomplete;
        number = isNegative ? -1 : number;
        return at > start && bytes[at] == '\r' && bytes[at + 1] == '\n' ? at + 2 : Malformed;
    }
}
