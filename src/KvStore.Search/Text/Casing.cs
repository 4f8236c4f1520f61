using System.Buffers;
using System.Globalization;
using System.Reflection;
using System.Text;

namespace KvStore.Search.Text;

/// <summary>
/// Unicode's full case mappings, which .NET lacks. As in RediSearch, a character's neighbours and language do not
/// matter. Bytes that are not UTF-8 are kept.
/// </summary>
internal static class Casing
{
    private const int CapitalDottedI = 0x130;

    private static readonly Func<uint, uint> SimpleLower = RuntimeMapping("ToLower", Rune.ToLowerInvariant);
    private static readonly Func<uint, uint> SimpleUpper = RuntimeMapping("ToUpper", Rune.ToUpperInvariant);

    /// <summary>For words and tags. It keeps ß apart from ss, and ς from σ.</summary>
    public static string Lower(string text) =>
        Map(text, SimpleLower, static c => c == CapitalDottedI ? FullFolding(c) : null);

    /// <summary>Case folding, for sorting. It turns ß into ss, and ς into σ.</summary>
    public static string Fold(string text) => Map(text, SimpleFolding, FullFolding);

    // Without invariant globalization, as in most applications that embed a node, the public methods ask the
    // operating system, whose version of Unicode varies. Only an internal method always uses the runtime's own table.
    private static Func<uint, uint> RuntimeMapping(string name, Func<Rune, Rune> fallback) =>
        typeof(CharUnicodeInfo).GetMethod(name, BindingFlags.NonPublic | BindingFlags.Static, [typeof(uint)])
            ?.CreateDelegate<Func<uint, uint>>() ?? (c => (uint)fallback(new(c)).Value);

    private static string Map(string text, Func<uint, uint> map, Func<uint, string?> expand)
    {
        if (Ascii.IsValid(text))
            return text.ToLowerInvariant();
        var mapped = new ArrayBufferWriter<byte>(text.Length);
        for (ReadOnlySpan<byte> rest = Encoding.Latin1.GetBytes(text); !rest.IsEmpty;)
        {
            var status = Rune.DecodeFromUtf8(rest, out var rune, out var length);
            var c = map((uint)rune.Value);
            if (status != OperationStatus.Done)
                mapped.Write(rest[..length]);
            else if (expand(c) is { } characters)
                Encoding.UTF8.GetBytes(characters, mapped);
            else
                mapped.Advance(new Rune(c).EncodeToUtf8(mapped.GetSpan(4)));
            rest = rest[length..];
        }

        return Encoding.Latin1.GetString(mapped.WrittenSpan);
    }

    // The capital unites variants such as ς and σ. Cherokee folds to its capitals.
    private static uint SimpleFolding(uint c) =>
        SimpleUpper(c) is var capital && capital is >= 0x13A0 and <= 0x13F5 ? capital : SimpleLower(capital);

    private static string? FullFolding(uint c) => c switch
    {
        // Latin letters and ligatures.
        'ß' => "ss", 'ſ' => "s", CapitalDottedI => "i\u0307", 0x149 => "\u02BCn", 0x1F0 => "j\u030C",
        0x1E96 => "h\u0331", 0x1E97 => "t\u0308", 0x1E98 => "w\u030A", 0x1E99 => "y\u030A", 0x1E9A => "a\u02BE",
        0xFB00 => "ff", 0xFB01 => "fi", 0xFB02 => "fl", 0xFB03 => "ffi", 0xFB04 => "ffl", 0xFB05 or 0xFB06 => "st",
        // Armenian ligatures.
        0x587 => "եւ", 0xFB13 => "մն", 0xFB14 => "մե", 0xFB15 => "մի", 0xFB16 => "վն", 0xFB17 => "մխ",
        // Greek letters with accents that no capital has.
        0x390 or 0x1FD3 => "ι\u0308\u0301", 0x1FD2 => "ι\u0308\u0300", 0x1FD6 => "ι\u0342", 0x1FD7 => "ι\u0308\u0342",
        0x3B0 or 0x1FE3 => "υ\u0308\u0301", 0x1FE2 => "υ\u0308\u0300", 0x1FE6 => "υ\u0342", 0x1FE7 => "υ\u0308\u0342",
        0x1F50 => "υ\u0313", 0x1F52 => "υ\u0313\u0300", 0x1F54 => "υ\u0313\u0301", 0x1F56 => "υ\u0313\u0342",
        0x1FB6 => "α\u0342", 0x1FC6 => "η\u0342", 0x1FF6 => "ω\u0342", 0x1FE4 => "ρ\u0313",
        // Greek letters with an iota below.
        0x1FB2 => "ὰι", 0x1FB3 => "αι", 0x1FB4 => "άι", 0x1FB7 => "α\u0342ι",
        0x1FC2 => "ὴι", 0x1FC3 => "ηι", 0x1FC4 => "ήι", 0x1FC7 => "η\u0342ι",
        0x1FF2 => "ὼι", 0x1FF3 => "ωι", 0x1FF4 => "ώι", 0x1FF7 => "ω\u0342ι",
        >= 0x1F80 and <= 0x1F87 => $"{(char)('ἀ' + (c % 8))}ι",
        >= 0x1F90 and <= 0x1F97 => $"{(char)('ἠ' + (c % 8))}ι",
        >= 0x1FA0 and <= 0x1FA7 => $"{(char)('ὠ' + (c % 8))}ι",
        _ => null,
    };
}
