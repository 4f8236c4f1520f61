using System.Runtime.InteropServices;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Language.Excerpts;

/// <summary>An occurrence of a query's word in a text.</summary>
/// <param name="Start">The offset of its first byte.</param>
/// <param name="End">The offset after its last byte.</param>
/// <param name="Position">The number of words before it, without stop words.</param>
/// <param name="Word">The number of the query's word.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct Match(int Start, int End, int Position, int Word);

/// <summary>Finds the words of a query in returned texts, so that an index need not store their offsets.</summary>
internal sealed class MatchFinder
{
    private const int StepsPerWord = 10;
    private const int StepsPerStem = 100;

    private readonly IndexSchema _schema;
    private readonly Budget _budget;
    private readonly Dictionary<string, int> _words = new(StringComparer.Ordinal);
    private readonly Dictionary<string, int> _stems = new(StringComparer.Ordinal);
    private readonly List<(TermMatcher Matcher, int? Word)> _patterns = [];

    // With LANGUAGE_FIELD, the query's. A hit does not carry its document's language.
    private readonly string? _language;

    public MatchFinder(IndexSchema schema, Query query, Budget budget)
    {
        (_schema, _budget) = (schema, budget);
        foreach (var (number, word) in WordsOf(query).Index())
        {
            budget.Spend(StepsPerStem + (word.Pattern.Text.Length / 4));
            var text = Words.Fold(word.Pattern.Text);
            if (word.Pattern.Kind == PatternKind.Exact)
                _words.TryAdd(text, number);
            else
                _patterns.Add((new(word.Pattern with { Text = text }, budget), number));
            if (schema.LanguageField is not null)
                _language ??= word.Language;
            if (word.IsStemmed)
                _stems.TryAdd(Stemmer.Stem(word.Language ?? schema.Language, text), number);
        }
    }

    public IEnumerable<Match> In(Field field, string text)
    {
        _budget.Spend(text.Length / 4);
        if (text == "" && field.IndexesEmpty && Find(field, text) is { } empty)
            yield return new(0, 0, 0, empty);
        var (stopWords, position) = (Words.StopWords(_schema), 0);
        for (int start = 0, end; start < text.Length; start = end + 1)
        {
            for (end = start; end < text.Length && !Words.IsSeparator(text[end]);)
                end = Math.Min(end + (text[end] == '\\' ? 2 : 1), text.Length);
            _budget.Spend(StepsPerWord);
            if (Words.Enumerate(text[start..end]).FirstOrDefault() is not { } word || stopWords.Contains(word))
                continue;
            if (Find(field, word) is { } number)
                yield return new(start, end, position, number);
            position++;
        }
    }

    private static IEnumerable<Query.Word> WordsOf(Query query) => query switch
    {
        Query.Word word => [word],
        Query.Phrase phrase => phrase.Words,
        Query.And all => all.Parts.SelectMany(WordsOf),
        Query.Or any => any.Parts.SelectMany(WordsOf),
        Query.Optional optional => WordsOf(optional.Part),
        Query.Weighted weighted => WordsOf(weighted.Part),
        _ => [],
    };

    private int? Find(Field field, string word)
    {
        if (_words.TryGetValue(word, out var number))
            return number;
        if (field.IsStemmed && _stems.Count > 0)
        {
            _budget.Spend(StepsPerStem);
            var stem = Stemmer.StemIndexed(_language ?? _schema.Language, word);
            if (_stems.TryGetValue(word, out number) || _stems.TryGetValue(stem, out number))
                return number;
        }
        return _patterns.Find(pattern => pattern.Matcher.IsMatch(word)).Word;
    }
}
