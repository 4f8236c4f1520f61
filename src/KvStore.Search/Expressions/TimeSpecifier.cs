using System.Runtime.InteropServices;

namespace KvStore.Search.Expressions;

/// <summary>
/// A specifier in a time format, as glibc reads it in the C locale.
/// <code>specifier = "%" { "_" | "-" | "0" | "^" | "#" } [ width ] [ "E" | "O" ] letter</code>
/// </summary>
[StructLayout(LayoutKind.Auto)]
internal record struct TimeSpecifier
{
    /// <summary>RediSearch prints no longer time.</summary>
    public const int MaxWidth = 1023;

    /// <summary>The cost of printing or parsing one.</summary>
    public const int Steps = 8;

    /// <summary>Zero if the format ends before it.</summary>
    public char Letter { get; private set; }

    /// <summary>Asks for the locale's era (E) or digits (O), and the C locale has neither.</summary>
    public char? Modifier { get; private set; }

    /// <summary>The last of the flags for spaces (_), zeros (0) and no padding (-).</summary>
    public char? Padding { get; private set; }

    public bool IsUpperCase { get; private set; }

    public bool SwapsCase { get; private set; }

    public int Width { get; private set; }

    /// <summary>The format that it abbreviates, if any.</summary>
    public readonly string? Expansion => Letter switch
    {
        'c' => "%a %b %e %T %Y",
        'D' or 'x' => "%m/%d/%y",
        'F' => "%Y-%m-%d",
        'r' => "%I:%M:%S %p",
        'R' => "%H:%M",
        'T' or 'X' => "%H:%M:%S",
        'n' => "\n",
        't' => "\t",
        _ => null,
    };

    /// <summary>Consumes the specifier at the start of a format.</summary>
    public static TimeSpecifier Read(ref ReadOnlySpan<char> format)
    {
        var specifier = default(TimeSpecifier);
        for (format = format[1..]; format is ['_' or '-' or '0' or '^' or '#', ..]; format = format[1..])
        {
            if (format[0] == '^')
                specifier.IsUpperCase = true;
            else if (format[0] == '#')
                specifier.SwapsCase = true;
            else
                specifier.Padding = format[0];
        }
        for (; format is [>= '0' and <= '9', ..]; format = format[1..])
            specifier.Width = Math.Min((specifier.Width * 10) + (format[0] - '0'), MaxWidth + 1);
        if (format is ['E' or 'O', ..])
        {
            specifier.Modifier = format[0];
            format = format[1..];
        }
        if (!format.IsEmpty)
        {
            specifier.Letter = format[0];
            format = format[1..];
        }
        return specifier;
    }

    /// <summary>Whether its modifier, if any, is allowed before its letter.</summary>
    public readonly bool HasValidModifier(string lettersAfterE, string lettersAfterO) =>
        Modifier is null || (Modifier == 'E' ? lettersAfterE : lettersAfterO).Contains(Letter);
}
