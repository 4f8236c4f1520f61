using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>Matches any of some terms.</summary>
internal abstract class TermClause(List<Term> terms) : Clause
{
    public override long Estimate { get; } = terms.Sum(term => (long)term.Documents);

    public override void Collect(List<int> ids, Budget budget)
    {
        foreach (var term in terms)
            term.Collect(ids, budget);
    }
}

/// <summary>
/// Tags of one field. Each scores 1, so the pages of a query without words do not depend on other documents.
/// </summary>
internal sealed class TagClause(List<Term> wanted, Field field) : TermClause(wanted)
{
    private readonly HashSet<int> _wanted = [.. wanted.Select(tag => tag.Id)];

    public override double? Score(Row row, Budget budget)
    {
        var tags = row.Terms(field.Ordinal);
        budget.Spend(tags.Length / 2);
        var count = 0;
        foreach (var tag in tags)
            count += _wanted.Contains(tag) ? 1 : 0;
        return count > 0 ? count : null;
    }
}

/// <summary>Words in some text fields. They score as one word, so a rare expansion does not outrank the rest.</summary>
internal sealed class WordClause : TermClause
{
    private readonly HashSet<int> _words;
    private readonly int? _onlyWord;
    private readonly Field[] _fields;
    private readonly Bm25 _bm25;
    private readonly double _idf;

    public WordClause(List<Term> words, Field[] fields, Bm25 bm25, long matches) : base(words)
    {
        _words = [.. words.Select(word => word.Id)];
        _onlyWord = words is [var only] ? only.Id : null;
        (_fields, _bm25, _idf) = (fields, bm25, bm25.Idf(matches));
    }

    public bool Accepts(Field field, int word)
    {
        if (!_words.Contains(word))
            return false;
        foreach (var own in _fields)
        {
            if (own.Ordinal == field.Ordinal)
                return true;
        }

        return false;
    }

    public override double? Score(Row row, Budget budget)
    {
        double? frequency = null;
        foreach (var field in _fields)
        {
            if (Count(row.Terms(field.Ordinal), budget) is > 0 and var count)
                frequency = (frequency ?? 0) + (count * field.Weight);
        }

        return frequency is null ? null : _idf * _bm25.Saturate(frequency.Value, row);
    }

    private int Count(ReadOnlySpan<int> text, Budget budget)
    {
        // A single word is counted with vector instructions.
        budget.Spend(1 + (text.Length / (_onlyWord is null ? 4 : 64)));
        if (_onlyWord is { } only)
            return text.Count(only);
        var count = 0;
        foreach (var word in text)
            count += _words.Contains(word) ? 1 : 0;
        return count;
    }
}
