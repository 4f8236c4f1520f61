using System.Runtime.CompilerServices;
using System.Text;
using KvStore.Search.Model;

namespace KvStore.Search.Text;

/// <summary>The rules by which documents and queries are split into words.</summary>
internal static class Words
{
    private static readonly HashSet<string> DefaultStopWords = new(StringComparer.Ordinal)
    {
        "a", "an", "and", "are", "as", "at", "be", "but", "by", "for", "if", "in", "into", "is", "it", "no", "not",
        "of", "on", "or", "such", "that", "the", "their", "then", "there", "these", "they", "this", "to", "was",
        "will", "with",
    };

    private static readonly ConditionalWeakTable<IReadOnlyList<string>, HashSet<string>> StopWordSets = [];

    /// <summary>True for all of ASCII except letters, digits, the underscore and the backslash.</summary>
    public static bool IsSeparator(char c) =>
        char.IsAscii(c) && !char.IsAsciiLetterOrDigit(c) && c is not ('_' or '\\');

    /// <summary>Converts to lower case. Bytes that are not UTF-8 are kept.</summary>
    public static string Fold(string text) => Casing.Lower(text);

    /// <summary>The folded words of a text in a language, including stop words.</summary>
    public static IEnumerable<string> Enumerate(string language, string text) => Chinese.Splits(language, text)
        ? Enumerate(text).SelectMany(static word => Ascii.IsValid(word) ? [word] : Chinese.Split(word))
        : Enumerate(text);

    /// <summary>The folded words between separators. A backslash makes the next byte part of a word.</summary>
    public static IEnumerable<string> Enumerate(string text)
    {
        var word = new StringBuilder();
        for (var i = 0; i < text.Length; i++)
        {
            for (; i < text.Length && !IsSeparator(text[i]); i++)
            {
                if (text[i] != '\\' || ++i < text.Length)
                    word.Append(text[i]);
            }

            if (word.Length > 0)
                yield return Fold(word.ToString());
            word.Clear();
        }
    }

    /// <summary>Ignores case.</summary>
    public static bool IsStopWord(IndexSchema schema, string word) => StopWords(schema).Contains(Fold(word));

    /// <summary>The folded stop words of an index.</summary>
    public static IReadOnlySet<string> StopWords(IndexSchema schema) => schema.StopWords is { } list
        ? StopWordSets.GetValue(list, static words => words.Select(Fold).ToHashSet(StringComparer.Ordinal))
        : DefaultStopWords;

    /// <summary>Ignores case.</summary>
    public static bool HasLanguage(string name) => Stemmer.Has(Fold(name));
}
