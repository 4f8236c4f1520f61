using KvStore.Search.Indexing.Postings;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>
/// Tags of one field. All score alike, so the pages of a query without words do not depend on other documents.
/// </summary>
internal sealed class TagClause(Scope scope, TermIndex index, List<int> tags)
    : TermClause(scope, index.Vocabulary.Postings, tags)
{
    public override double? AddScore(double? sum, int id)
    {
        var own = index.TermsOf(id);
        Budget.Spend(own.Steps);
        foreach (var tag in own)
        {
            if (NumberOf(tag) >= 0)
                sum = Window.Unite(sum ?? 0, Scorer.OfMatch, TakesMax);
        }

        return sum;
    }

    protected override double Read(int number, ref PostingCursor cursor)
    {
        cursor.Advance();
        return Scorer.OfMatch;
    }
}

internal sealed class MissingClause(Scope scope, Field field) : TermClause(scope, scope.Corpus.Missing, [field.Ordinal])
{
    protected override double Read(int number, ref PostingCursor cursor)
    {
        cursor.Advance();
        return 0;
    }
}

/// <summary>Words in some text fields.</summary>
/// <param name="scope">The run.</param>
/// <param name="words">In the order of their text, which is the same in every replica.</param>
/// <param name="weights">The fields.</param>
/// <param name="idfs">Of each word. Without them, the score is the sum of the weighted frequencies.</param>
internal sealed class WordClause(Scope scope, List<int> words, FieldWeights weights, double[]? idfs)
    : TermClause(scope, scope.Corpus.Words.Postings, words)
{
    /// <summary>With more words than this, it is cheaper to test a document by its forward index.</summary>
    private const int MaxSoughtWords = 8;

    protected override bool TakesMax => idfs is not null && Scorer.TakesMax;

    public override bool Accepts(int id, TermIndex field, int term) =>
        NumberOf(term) >= 0 && weights[field.Position] is not null;

    public override double? AddScore(double? sum, int id)
    {
        if (TermCount <= MaxSoughtWords)
            return base.AddScore(sum, id);
        var found = FindOccurrences(id);
        for (var (start, end, frequency) = (0, 1, 0d); end <= found.Count; end++)
        {
            var (number, field) = found[start];
            if (end < found.Count && found[end] == found[start])
                continue;
            var count = Math.Min(end - start, BlockFormat.MaxCount);
            (frequency, start) = (frequency + (count * weights[field]!.Value), end);
            if (end == found.Count || found[end].Number != number)
                (sum, frequency) = (Window.Unite(sum ?? 0, ScoreOf(number, frequency, id), TakesMax), 0);
        }

        return sum;
    }

    protected override double Read(int number, ref PostingCursor cursor)
    {
        var (id, frequency, isMatch, postings) = (cursor.Document, 0d, false, 0);
        for (; cursor.Document == id; cursor.Advance(), postings++)
        {
            if (weights[cursor.Current.Field] is { } weight)
                (frequency, isMatch) = (frequency + (cursor.Current.Count * weight), true);
        }

        // The caller charges for the first.
        if (postings > 1)
            Budget.Spend(postings - 1);
        return isMatch ? ScoreOf(number, frequency, id) : -1;
    }

    private double ScoreOf(int number, double frequency, int id) =>
        idfs is null ? frequency : Scorer.OfWord(idfs[number], frequency, id);

    // Sorted by word and then field.
    private List<(int Number, int Field)> FindOccurrences(int id)
    {
        List<(int Number, int Field)> found = [];
        for (var field = 0; field < weights.Length; field++)
        {
            var terms = weights[field] is null ? default : Corpus.Texts[field].TermsOf(id);
            Budget.Spend(terms.Steps);
            foreach (var term in terms)
            {
                if (NumberOf(term) is var number and >= 0)
                    found.Add((number, field));
            }
        }

        found.Sort();
        return found;
    }
}

/// <summary>The inflections of a stem. They score as one word, so that a rare one does not outrank the rest.</summary>
internal sealed class StemClause(Scope scope, Clause frequencies, double idf) : DerivedClause(scope, frequencies)
{
    protected override double? Derive(int id, double score) => Scorer.OfWord(idf, score, id);
}
