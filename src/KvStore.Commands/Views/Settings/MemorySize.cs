using System.Globalization;

namespace KvStore.Commands.Views.Settings;

/// <summary>
/// Numbers of bytes as Redis reads and writes them.
/// <code>
/// size = digit { digit } [ "b" | "k" | "kb" | "m" | "mb" | "g" | "gb" ]
/// </code>
/// Units come in any case; <c>k</c> is 1000 bytes, and <c>kb</c> 1024.
/// </summary>
public static class MemorySize
{
    private static readonly (string Unit, long Bytes)[] Units =
    [
        ("", 1),
        ("b", 1),
        ("k", 1000),
        ("kb", 1L << 10),
        ("m", 1_000_000),
        ("mb", 1L << 20),
        ("g", 1_000_000_000),
        ("gb", 1L << 30),
    ];

    /// <summary>Reads a size; false when it is none, or does not fit.</summary>
    public static bool TryParse(string text, out long bytes)
    {
        bytes = 0;
        var digits = text.AsSpan().IndexOfAnyExceptInRange('0', '9');
        var number = digits < 0 ? text : text[..digits];
        var unit = text[number.Length..];
        if (!long.TryParse(number, NumberStyles.None, null, out var value))
            return false;
        foreach (var (name, factor) in Units)
        {
            if (!string.Equals(name, unit, StringComparison.OrdinalIgnoreCase))
                continue;
            if (value > long.MaxValue / factor)
                return false;
            bytes = value * factor;
            return true;
        }
        return false;
    }

    /// <summary>As INFO's fields <c>…_human</c>: <c>1.50M</c>.</summary>
    public static string Human(long bytes) => bytes switch
    {
        < 1L << 10 => $"{bytes}B",
        < 1L << 20 => Text(bytes, 10, 'K'),
        < 1L << 30 => Text(bytes, 20, 'M'),
        < 1L << 40 => Text(bytes, 30, 'G'),
        _ => Text(bytes, 40, 'T'),
    };

    private static string Text(long bytes, int shift, char unit) =>
        $"{bytes / (double)(1L << shift):F2}{unit}";
}
