using System.Text;
using Lucene.Net.Tartarus.Snowball;
using Lucene.Net.Tartarus.Snowball.Ext;

namespace KvStore.Search.Text;

/// <summary>Stems folded words with Lucene.Net. The reference lists where it differs from Snowball.</summary>
internal static class Stemmer
{
    /// <summary>Longer than any inflected word. It bounds the time of a call.</summary>
    private const int MaxWordBytes = 128;

    /// <summary>RediSearch's default for MINSTEMLEN.</summary>
    private const int MinStemmedBytes = 4;

    // Lambdas, so that Lucene.Net is not loaded until a word is stemmed.
    private static readonly Dictionary<string, Func<string, string>> Languages = new(StringComparer.Ordinal)
    {
        ["arabic"] = word => Analyzers.Arabic.Tokens(word)[0],
        ["armenian"] = word => Snowball(new ArmenianStemmer(), word),
        ["basque"] = word => Snowball(new BasqueStemmer(), word),
        ["catalan"] = word => Snowball(new CatalanStemmer(), word),
        [Chinese.Name] = word => word,
        ["danish"] = word => Snowball(new DanishStemmer(), word),
        ["dutch"] = word => Snowball(new DutchStemmer(), word),
        ["english"] = word => Snowball(new EnglishStemmer(), word),
        ["finnish"] = word => Snowball(new FinnishStemmer(), word),
        ["french"] = word => Snowball(new FrenchStemmer(), word),
        ["german"] = word => Snowball(new GermanStemmer(), word),
        // Lucene.Net's own filter for these letters fails under invariant globalization.
        ["greek"] = word => Analyzers.Greek.Tokens(Replace(word, "άέήίϊΐόύϋΰώς", "αεηιιιουυυωσ"))[0],
        ["hindi"] = word => Analyzers.Hindi.Tokens(word)[0],
        ["hungarian"] = word => SwapLatin2(Snowball(new HungarianStemmer(), SwapLatin2(word))),
        ["indonesian"] = word => Analyzers.Indonesian.Tokens(word)[0],
        ["irish"] = word => Snowball(new IrishStemmer(), word),
        ["italian"] = word => Snowball(new ItalianStemmer(), word),
        ["norwegian"] = word => Snowball(new NorwegianStemmer(), word),
        ["portuguese"] = word => Snowball(new PortugueseStemmer(), word),
        ["romanian"] = word => Snowball(new RomanianStemmer(), word),
        // This version expects the caller to replace ё; later ones do so themselves.
        ["russian"] = word => Snowball(new RussianStemmer(), word.Replace('ё', 'е')),
        ["spanish"] = word => Snowball(new SpanishStemmer(), word),
        ["swedish"] = word => Snowball(new SwedishStemmer(), word),
        ["turkish"] = word => Snowball(new TurkishStemmer(), word),
    };

    public static IEnumerable<string> Names => Languages.Keys;

    public static bool Has(string language) => Languages.ContainsKey(language);

    /// <summary>The language with a name in any case; null if there is none.</summary>
    public static string? Find(ReadOnlySpan<byte> name)
    {
        foreach (var language in Languages.Keys)
        {
            if (Ascii.EqualsIgnoreCase(name, language))
                return language;
        }
        return null;
    }

    /// <summary>A word that is too long or not UTF-8 is its own stem.</summary>
    public static string Stem(string language, string word) =>
        word.Length <= MaxWordBytes && Utf8Text.Decode(word) is { } characters
        && Languages[language](characters) is { Length: > 0 } stem
            ? Utf8Text.Encode(stem)
            : word;

    /// <summary>In a document, unlike in a query, a short word is also its own stem.</summary>
    public static string StemIndexed(string language, string word) =>
        word.Length < MinStemmedBytes ? word : Stem(language, word);

    private static string Snowball(SnowballProgram stemmer, string word)
    {
        stemmer.SetCurrent(word);
        stemmer.Stem();
        return stemmer.Current;
    }

    // The Hungarian stemmer knows ő and ű by their codes in Latin-2, which in Unicode are õ and û.
    private static string SwapLatin2(string word) => Replace(word, "őõűû", "õőûű");

    private static string Replace(string word, string letters, string replacements) =>
        string.Concat(word.Select(c => letters.IndexOf(c) is >= 0 and var at ? replacements[at] : c));
}
