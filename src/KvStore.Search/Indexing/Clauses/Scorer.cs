using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>The formulas of RediSearch's scorers.</summary>
/// <param name="kind">The formula.</param>
/// <param name="corpus">The documents that are scored.</param>
/// <param name="statistics">The documents that give the total and the average length.</param>
/// <param name="budget">Bounds the reading of documents.</param>
internal sealed class Scorer(Scoring kind, Corpus corpus, Corpus statistics, Budget budget)
{
    private const double K1 = 1.2;
    private const double B = 0.75;

    /// <summary>RediSearch's default for BM25STD_TANH_FACTOR.</summary>
    private const double TanhFactor = 4;

    private readonly int _documents = statistics.Keys.Count;

    private readonly double _averageLength =
        statistics.TotalLength == 0 ? 1 : (double)statistics.TotalLength / statistics.Keys.Count;

    /// <summary>True if a union scores as its best part, not as their sum.</summary>
    public bool TakesMax => kind == Scoring.DisMax;

    /// <summary>The score of a tag, or of <c>*</c>.</summary>
    public double OfMatch => kind == Scoring.LegacyBm25 ? OfWord(1, 1, 0) : 1;

    /// <summary>True if <c>*</c> gives all documents the same score.</summary>
    public bool ScoresAllAlike => corpus.HasEqualScores && kind is not (Scoring.TfIdf or Scoring.TfIdfByLength);

    /// <summary>The inverse document frequency, which is always positive.</summary>
    public double Idf(long matches) => kind is Scoring.Bm25 or Scoring.Bm25Tanh
        ? Math.Log((_documents + 1) / (Math.Min(matches, _documents) + 0.5))
        : Math.ILogB(1 + ((_documents + 1d) / Math.Max(1, Math.Min(matches, _documents))));

    public double OfWord(double idf, double frequency, int id) => kind switch
    {
        Scoring.Bm25 or Scoring.Bm25Tanh =>
            idf * frequency * (K1 + 1) / (frequency + (K1 * (1 - B + (B * corpus.LengthOf(id) / _averageLength)))),
        Scoring.LegacyBm25 => idf * frequency / (frequency + (K1 * (1 + _averageLength) / 2)),
        Scoring.TfIdf or Scoring.TfIdfByLength => idf * frequency,
        _ => frequency,
    };

    /// <summary>A hit's score, from that of the whole query.</summary>
    public double OfDocument(int id, double score, Clause query) => kind switch
    {
        Scoring.Bm25 => score * corpus.ScoreOf(id),
        Scoring.Bm25Tanh => Math.Tanh(score * corpus.ScoreOf(id) / TanhFactor),
        Scoring.DisMax => score,
        Scoring.Document => corpus.ScoreOf(id),
        _ => NormOf(id) is var norm and > 0 ? score * corpus.ScoreOf(id) / norm / SpreadOf(id, query) : 0,
    };

    private long NormOf(int id) => kind switch
    {
        Scoring.TfIdf => MaxFrequencyOf(id),
        Scoring.TfIdfByLength => corpus.LengthOf(id),
        _ => 1,
    };

    private long MaxFrequencyOf(int id) => WordsOf(id)
        .AggregateBy(static word => word.Term, 0L, static (sum, word) => sum + word.Field.LengthWeight)
        .Select(static pair => pair.Value).DefaultIfEmpty().Max();

    // The Euclidean length of the distances between the words of consecutive parts, rounded down.
    private double SpreadOf(int id, Clause query)
    {
        var parts = query.Parts.Count < 2 ? null : query.Parts.Where(part => part.Score(id) is not null).ToList();
        if (parts is not { Count: > 1 })
            return 1;
        var words = WordsOf(id);
        budget.Spend((long)parts.Count * words.Count);
        var worded = parts.FindAll(part => words.Exists(word => part.Accepts(id, word.Field, word.Term)));
        var squares = worded.Zip(worded.Skip(1), (x, y) => Math.Pow(Distance(id, x, y, words), 2)).Sum();
        return squares > 0 ? Math.Floor(Math.Sqrt(squares)) : parts.Count - 1;
    }

    private static int Distance(int id, Clause x, Clause y, List<(TermIndex Field, int Term)> words)
    {
        var (atX, atY, least) = (-1, -1, int.MaxValue);
        for (var at = 0; at < words.Count && least > 1; at++)
        {
            var (field, term) = words[at];
            (atX, atY) = (x.Accepts(id, field, term) ? at : atX, y.Accepts(id, field, term) ? at : atY);
            if (atX >= 0 && atY >= 0)
                least = Math.Min(least, Math.Abs(atX - atY));
        }

        return least;
    }

    private List<(TermIndex Field, int Term)> WordsOf(int id)
    {
        List<(TermIndex, int)> words = [];
        foreach (var field in corpus.Texts)
        {
            budget.Spend(4L * field.TermsOf(id).Steps);
            foreach (var term in field.TermsOf(id))
            {
                if (term != TermIndex.Gap)
                    words.Add((field, term));
            }
        }

        return words;
    }
}
