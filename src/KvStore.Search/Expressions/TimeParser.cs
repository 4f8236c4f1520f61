using System.Globalization;
using System.Text;

namespace KvStore.Search.Expressions;

/// <summary>Reads a time as glibc's strptime does. Windows has no such function, and that of macOS differs.</summary>
internal ref struct TimeParser
{
    private const string Spaces = " \t\n\v\f\r";
    private const int AbbreviationLength = 3;

    private static readonly string[] Weekdays = DateTimeFormatInfo.InvariantInfo.DayNames;
    private static readonly string[] Months = DateTimeFormatInfo.InvariantInfo.MonthNames[..12];

    private readonly TimeParts _parts = new();
    private ReadOnlySpan<char> _rest;

    private TimeParser(string text) => _rest = text;

    /// <summary><c>parsetime(text, format)</c>; null unless the start of the text matches the format.</summary>
    public static Value Parse(Value[] args, Allowance allowance)
    {
        var parser = new TimeParser(args[0].RequireText());
        return parser.TakeFormat(args[1].RequireText(), allowance) ? parser._parts.ToSeconds() : Value.Null;
    }

    private bool TakeFormat(scoped ReadOnlySpan<char> format, Allowance allowance)
    {
        while (format is [var next, ..])
        {
            if (next != '%')
            {
                format = format[1..];
                if (Spaces.Contains(next))
                    SkipSpaces();
                else if (!Take(next))
                    return false;
                continue;
            }
            allowance.Spend(TimeSpecifier.Steps);
            var specifier = TimeSpecifier.Read(ref format);
            if (!specifier.HasValidModifier("cCxXyY", "bBdehHImMSUVwWy"))
                return false;
            if (!(specifier.Expansion is { } expansion ? TakeFormat(expansion, allowance) : TakePart(specifier.Letter)))
                return false;
        }
        return true;
    }

    private bool TakePart(char letter) => letter switch
    {
        'Y' => Keep(letter, Number(0, 9999)),
        'y' or 'C' => Keep(letter, Number(0, 99)),
        'm' => Keep(letter, Number(1, 12)),
        'b' or 'B' or 'h' => Keep('m', Name(Months) + 1),
        'U' or 'W' => Keep(letter, Number(0, 53)),
        'j' => Keep(letter, Number(1, 366)),
        'd' or 'e' => Keep('d', Number(1, 31)),
        'a' or 'A' => Keep('w', Name(Weekdays)),
        'u' => Keep('w', Number(1, 7) % 7),
        'w' => Keep(letter, Number(0, 6)),
        'H' or 'k' => Keep('H', Number(0, 23)),
        'I' or 'l' => Keep('I', Number(1, 12) % 12),
        'p' => Keep(letter, TakeWord("AM") ? 0 : TakeWord("PM") ? 12 : null),
        'M' => Keep(letter, Number(0, 59)),
        'S' => Keep(letter, Number(0, 61)),
        's' => TakeSeconds(),
        // These have no effect: glibc drops ISO weeks and zone names, and RediSearch drops the offset.
        'G' => !Digits().IsEmpty,
        'g' => Number(0, 99) is not null,
        'V' => Number(0, 53) is not null,
        'Z' => TakeZoneName(),
        'z' => TakeOffset(),
        '%' => Take('%'),
        _ => false,
    };

    private readonly bool Keep(char letter, int? value)
    {
        if (value is { } number)
            _parts.Set(letter, number);
        return value is not null;
    }

    private bool TakeSeconds()
    {
        if (!long.TryParse(Digits(), CultureInfo.InvariantCulture, out var seconds) || CalendarTime.Of(seconds) is null)
            return false;
        _parts.SetAll(new(seconds));
        return true;
    }

    private bool TakeZoneName()
    {
        SkipSpaces();
        _rest = _rest.IndexOfAny(Spaces) is >= 0 and var end ? _rest[end..] : [];
        return true;
    }

    // offset = "Z" | ( "+" | "-" ) hh [ [ ":" ] mm ]
    private bool TakeOffset()
    {
        SkipSpaces();
        if (!Take('+') && !Take('-'))
            return Take('Z');
        if (Digits(2).Length < 2)
            return false;
        if (_rest is [':', >= '0' and <= '9', ..])
            Take(':');
        return Digits(2) is [] or [< '6', _];
    }

    // It has at most as many digits as the maximum, and ends early if any further digit would exceed that.
    private int? Number(int min, int max)
    {
        SkipSpaces();
        var (number, length) = (0, _rest.Length);
        for (var room = max; room > 0 && number <= max / 10 && Digits(1) is [var digit]; room /= 10)
            number = (number * 10) + (digit - '0');
        return _rest.Length < length && number >= min && number <= max ? number : null;
    }

    private int? Name(string[] names)
    {
        for (var i = 0; i < names.Length; i++)
        {
            if (TakeWord(names[i]) || TakeWord(names[i].AsSpan(0, AbbreviationLength)))
                return i;
        }
        return null;
    }

    private ReadOnlySpan<char> Digits(int maxLength = int.MaxValue)
    {
        var digits = _rest[..Math.Min(maxLength, _rest.Length)];
        if (digits.IndexOfAnyExceptInRange('0', '9') is >= 0 and var end)
            digits = digits[..end];
        _rest = _rest[digits.Length..];
        return digits;
    }

    private void SkipSpaces() => _rest = _rest.TrimStart(Spaces);

    private bool Take(char c) => SkipIf(_rest.StartsWith(c), 1);

    private bool TakeWord(ReadOnlySpan<char> word) =>
        SkipIf(_rest.Length >= word.Length && Ascii.EqualsIgnoreCase(_rest[..word.Length], word), word.Length);

    private bool SkipIf(bool isMatch, int length)
    {
        if (isMatch)
            _rest = _rest[length..];
        return isMatch;
    }
}
