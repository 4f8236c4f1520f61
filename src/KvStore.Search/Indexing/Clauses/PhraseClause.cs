using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>Words near each other in one value.</summary>
internal sealed class PhraseClause(Scope scope, Query.Phrase phrase, Clause[] words)
    : DerivedClause(scope, new AndClause(scope, words))
{
    private const int None = -1;

    private readonly Clause[] _words = words;
    private readonly TermIndex[] _fields = [.. phrase.Words[0].Fields.Select(scope.Corpus.TermsOf)];

    // For each word its latest position or, if the order matters, the latest start of a match that ends with it.
    private readonly int[] _starts = new int[words.Length];

    protected override double? Derive(int id, double score)
    {
        foreach (var field in _fields)
        {
            if (IsIn(field, id))
                return score;
        }

        return null;
    }

    private bool IsIn(TermIndex field, int id)
    {
        Budget.Spend();
        var terms = field.TermsOf(id);
        for (var position = 0; terms.MoveNext(); position++)
        {
            Budget.Spend(_words.Length);
            if (position == 0 || terms.Current == TermIndex.Gap)
                Array.Fill(_starts, None);
            // Backwards, so that one position does not count for two words in order.
            for (var i = _words.Length - 1; i >= 0; i--)
            {
                if (_words[i].Accepts(id, field, terms.Current))
                    _starts[i] = phrase.IsOrdered && i > 0 ? _starts[i - 1] : position;
            }

            var start = phrase.IsOrdered ? _starts[^1] : _starts.Min();
            if (start != None && position - start + 1 - _words.Length <= phrase.Slop)
                return true;
        }

        return false;
    }
}
