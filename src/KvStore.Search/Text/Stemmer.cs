using System.Text;
using System.Text.Unicode;
using Lucene.Net.Tartarus.Snowball;
using Lucene.Net.Tartarus.Snowball.Ext;

namespace KvStore.Search.Text;

/// <summary>Snowball stemming of folded words.</summary>
internal static class Stemmer
{
    /// <summary>Longer than any inflected word. It bounds the time of a call.</summary>
    private const int MaxWordBytes = 128;

    // Typed as object, so that Lucene.Net is not loaded until a word is stemmed.
    private static readonly Dictionary<string, Func<object>> Languages = new(StringComparer.Ordinal)
    {
        ["armenian"] = () => new ArmenianStemmer(),
        ["basque"] = () => new BasqueStemmer(),
        ["catalan"] = () => new CatalanStemmer(),
        ["danish"] = () => new DanishStemmer(),
        ["dutch"] = () => new DutchStemmer(),
        ["english"] = () => new EnglishStemmer(),
        ["finnish"] = () => new FinnishStemmer(),
        ["french"] = () => new FrenchStemmer(),
        ["german"] = () => new GermanStemmer(),
        ["hungarian"] = () => new HungarianStemmer(),
        ["irish"] = () => new IrishStemmer(),
        ["italian"] = () => new ItalianStemmer(),
        ["norwegian"] = () => new NorwegianStemmer(),
        ["portuguese"] = () => new PortugueseStemmer(),
        ["romanian"] = () => new RomanianStemmer(),
        ["russian"] = () => new RussianStemmer(),
        ["spanish"] = () => new SpanishStemmer(),
        ["swedish"] = () => new SwedishStemmer(),
        ["turkish"] = () => new TurkishStemmer(),
    };

    public static bool Has(string language) => Languages.ContainsKey(language);

    /// <summary>A word that is too long or not UTF-8 is its own stem.</summary>
    public static string Stem(string language, string word)
    {
        if (word.Length > MaxWordBytes)
            return word;
        var bytes = Encoding.Latin1.GetBytes(word);
        if (!Utf8.IsValid(bytes))
            return word;
        var stemmer = (SnowballProgram)Languages[language]();
        stemmer.SetCurrent(Encoding.UTF8.GetString(bytes));
        stemmer.Stem();
        return stemmer.Current is { Length: > 0 } stem ? Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(stem)) : word;
    }
}
