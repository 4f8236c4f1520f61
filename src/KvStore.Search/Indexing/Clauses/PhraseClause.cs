using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>Words near each other in one value.</summary>
/// <param name="phrase">The order and the distance.</param>
/// <param name="words">The forms of each word.</param>
internal sealed class PhraseClause(Query.Phrase phrase, WordClause[][] words) : Clause
{
    private const int None = -1;

    private readonly AndClause _all = new([.. words.Select(forms => new OrClause([.. forms]))]);

    // For each word its latest position or, if the order matters, the latest start of a match that ends with it.
    private readonly int[] _starts = new int[words.Length];

    public override long Estimate => _all.Estimate;

    public override void Collect(List<int> ids, Budget budget) => _all.Collect(ids, budget);

    public override double? Score(Row row, Budget budget)
    {
        if (_all.Score(row, budget) is not { } score)
            return null;
        foreach (var field in phrase.Words[0].Fields)
        {
            var text = row.Terms(field.Ordinal);
            foreach (var value in text.Split(TermIndex.Gap))
            {
                if (IsIn(field, text[value], budget))
                    return score;
            }
        }

        return null;
    }

    private bool IsIn(Field field, ReadOnlySpan<int> text, Budget budget)
    {
        budget.Spend(words.Length);
        Array.Fill(_starts, None);
        for (var position = 0; position < text.Length; position++)
        {
            budget.Spend(words.Length);
            // Backwards, so that one position does not count for two words in order.
            for (var i = words.Length - 1; i >= 0; i--)
            {
                foreach (var form in words[i])
                {
                    if (form.Accepts(field, text[position]))
                        _starts[i] = phrase.IsOrdered && i > 0 ? _starts[i - 1] : position;
                }
            }

            var start = phrase.IsOrdered ? _starts[^1] : _starts.Min();
            if (start != None && position - start + 1 - words.Length <= phrase.Slop)
                return true;
        }

        return false;
    }
}
