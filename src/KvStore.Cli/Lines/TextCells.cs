using System.Globalization;
using System.Text;

namespace KvStore.Cli.Lines;

/// <summary>
/// What a person takes for one character, and how many cells of a terminal it fills. A cursor never stands inside one.
/// </summary>
internal static class TextCells
{
    // The blocks whose characters are drawn in two cells: East Asian scripts, full-width forms and pictures.
    private static readonly (int First, int Last)[] Wide =
    [
        (0x1100, 0x115F), (0x2E80, 0xA4CF), (0xAC00, 0xD7A3), (0xF900, 0xFAFF), (0xFE30, 0xFE6F), (0xFF00, 0xFF60),
        (0xFFE0, 0xFFE6), (0x1F300, 0x1F64F), (0x1F680, 0x1F6FF), (0x1F900, 0x1FAFF), (0x20000, 0x3FFFD),
    ];

    /// <summary>Where the character behind <paramref name="at"/> ends.</summary>
    public static int Next(string text, int at) => at + StringInfo.GetNextTextElementLength(text, at);

    /// <summary>Where the character before <paramref name="at"/> begins.</summary>
    public static int Previous(string text, int at)
    {
        var previous = 0;
        for (var next = 0; next < at; next = Next(text, next))
            previous = next;
        return previous;
    }

    /// <summary>How many cells a text fills.</summary>
    public static int Count(string text)
    {
        var cells = 0;
        for (var at = 0; at < text.Length; at = Next(text, at))
            cells += Rune.TryGetRuneAt(text, at, out var rune) && IsWide(rune.Value) ? 2 : 1;
        return cells;
    }

    private static bool IsWide(int rune) => Array.Exists(Wide, block => rune >= block.First && rune <= block.Last);
}
