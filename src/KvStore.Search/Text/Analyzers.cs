using Lucene.Net.Analysis;
using Lucene.Net.Analysis.Ar;
using Lucene.Net.Analysis.Cjk;
using Lucene.Net.Analysis.Core;
using Lucene.Net.Analysis.El;
using Lucene.Net.Analysis.Hi;
using Lucene.Net.Analysis.Id;
using Lucene.Net.Analysis.Standard;
using Lucene.Net.Analysis.TokenAttributes;
using Lucene.Net.Util;

namespace KvStore.Search.Text;

/// <summary>Lucene.Net's filters for the languages that its Snowball lacks. Any thread may use them.</summary>
internal static class Analyzers
{
    private const LuceneVersion Version = LuceneVersion.LUCENE_48;

    public static Analyzer Arabic { get; } = OfWord(word => new ArabicStemFilter(new ArabicNormalizationFilter(word)));

    public static Analyzer Greek { get; } = OfWord(word => new GreekStemFilter(word));

    public static Analyzer Hindi { get; } = OfWord(word => new HindiStemFilter(word));

    public static Analyzer Indonesian { get; } = OfWord(word => new IndonesianStemFilter(word));

    /// <summary>Splits at Unicode's word boundaries, and turns full-width letters and digits into ASCII.</summary>
    public static Analyzer Chinese { get; } =
        Of(text => new StandardTokenizer(Version, text), words => new CJKWidthFilter(words));

    public static List<string> Tokens(this Analyzer analyzer, string characters)
    {
        using var stream = analyzer.GetTokenStream("", characters);
        var token = stream.GetAttribute<ICharTermAttribute>();
        List<string> tokens = [];
        stream.Reset();
        while (stream.IncrementToken())
            tokens.Add(token.ToString());
        stream.End();
        return tokens;
    }

    private static Analyzer OfWord(Func<TokenStream, TokenStream> filter) =>
        Of(text => new KeywordTokenizer(text), filter);

    private static Analyzer Of(Func<TextReader, Tokenizer> split, Func<TokenStream, TokenStream> filter) =>
        Analyzer.NewAnonymous((_, text) =>
        {
            var tokenizer = split(text);
            return new(tokenizer, filter(tokenizer));
        });
}
