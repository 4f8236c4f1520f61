using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Text;

/// <summary>
/// Chinese has no spaces, so each of its characters is indexed as a word, and a query's word becomes a phrase. Unlike
/// a dictionary, this splits a word in the same way in any context.
/// </summary>
internal static class Chinese
{
    public const string Name = "chinese";

    /// <summary>Lucene's tokenizer takes quadratic time for a run of underscores, and drops very long words.</summary>
    private const int MaxPieceLength = 128;

    /// <summary>Whether an index in some language may split this word further.</summary>
    public static bool Splits(string language, string word) => language == Name && !Ascii.IsValid(word);

    /// <summary>The folded parts of a word. One that is not UTF-8 stays whole.</summary>
    public static IEnumerable<string> Split(string word) => Utf8Text.Decode(word) is { } characters
        ? Pieces(characters).SelectMany(Analyzers.Chinese.Tokens).Select(Utf8Text.Encode).SelectMany(Words.Enumerate)
        : [word];

    /// <summary>The patterns of adjacent words that together match as one pattern would without splitting.</summary>
    /// <param name="pattern">From a query.</param>
    /// <param name="words">The parts of its text.</param>
    public static IEnumerable<Pattern> Spread(Pattern pattern, List<string> words)
    {
        if (pattern.Kind is PatternKind.Fuzzy or PatternKind.Wildcard)
            throw SearchException.Unsupported("a fuzzy or wildcard pattern beyond ASCII on an index in chinese");
        return words.Select((word, i) => new Pattern(word, pattern.Kind switch
        {
            _ when words.Count == 1 => pattern.Kind,
            PatternKind.Suffix or PatternKind.Infix when i == 0 => PatternKind.Suffix,
            PatternKind.Prefix or PatternKind.Infix when i == words.Count - 1 => PatternKind.Prefix,
            _ => PatternKind.Exact,
        }));
    }

    // A piece ends before an ideograph if it can, since a word begins there.
    private static IEnumerable<string> Pieces(string text)
    {
        var start = 0;
        while (text.Length - start > MaxPieceLength)
        {
            var length = text.AsSpan(start, MaxPieceLength).LastIndexOfAnyInRange('\u4E00', '\u9FFF');
            if (length <= 0)
                length = MaxPieceLength - (char.IsLowSurrogate(text[start + MaxPieceLength]) ? 1 : 0);
            yield return text.Substring(start, length);
            start += length;
        }
        yield return text[start..];
    }
}
