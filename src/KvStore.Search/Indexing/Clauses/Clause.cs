using KvStore.Search.Indexing.Postings;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>What the clauses of one run share.</summary>
internal sealed record Scope(Corpus Corpus, Scorer Scorer, Budget Budget)
{
    /// <summary>How many more candidates its clauses may list: 64 MB, or more in a large index. Others scan.</summary>
    public long SpareIds { get; set; } = Math.Max(16_000_000, 2L * Corpus.Keys.Count);
}

/// <summary>
/// A part of a query, bound to an index for one run. It can list its matches, or test one document. The choice depends
/// on estimates, and so on an index's history. Scores must not, so both ways add the same numbers in the same order.
/// </summary>
internal abstract class Clause(Scope scope)
{
    /// <summary>The estimate of a clause that has to test all documents. Sums of it do not overflow.</summary>
    protected const long Unbounded = int.MaxValue;

    protected const int NoMore = PostingCursor.End;

    /// <summary>About how many documents <see cref="Fill"/> looks at in all.</summary>
    public virtual long Estimate => Unbounded;

    /// <summary>The clauses whose words count as its own.</summary>
    public virtual IReadOnlyList<Clause> Parts => [];

    protected Corpus Corpus { get; } = scope.Corpus;

    protected Scorer Scorer { get; } = scope.Scorer;

    protected Budget Budget { get; } = scope.Budget;

    /// <summary>Null if the document does not match.</summary>
    public abstract double? Score(int id);

    /// <summary>Adds a document's score to that of a union, as <see cref="Fill"/> would.</summary>
    public virtual double? AddScore(double? sum, int id) =>
        Score(id) is { } score ? Window.Unite(sum ?? 0, score, Scorer.TakesMax) : sum;

    /// <summary>Adds the matches in a window, and returns the first later id that may match. Windows ascend.</summary>
    public virtual int Fill(Window window)
    {
        var keys = Corpus.Keys.Names;
        Budget.Spend(1 + ((window.End - window.Start) / 4));
        for (var id = window.Start; id < window.End; id++)
        {
            if (keys.Has(id))
                Test(id, window);
        }

        var page = window.End / Column.PageIds;
        for (; keys.IdsOf(page) == 0 && page * Column.PageIds < Corpus.End; page++)
            Budget.Spend(page % 2);
        return Math.Max(window.End, page * Column.PageIds);
    }

    /// <summary>Whether a term in a text field is one of its words.</summary>
    public virtual bool Accepts(int id, TermIndex field, int term)
    {
        var parts = Parts;
        Budget.Spend(parts.Count);
        for (var i = 0; i < parts.Count; i++)
        {
            if (parts[i].Accepts(id, field, term))
                return true;
        }

        return false;
    }

    protected void Test(int id, Window window)
    {
        if (Score(id) is { } score)
            window.Add(id, score, Scorer.TakesMax);
    }
}

/// <summary>Takes its candidates from another clause, and rejects them or changes their scores.</summary>
internal abstract class DerivedClause(Scope scope, Clause source) : Clause(scope)
{
    public override long Estimate => source.Estimate;

    public override IReadOnlyList<Clause> Parts => field ??= source.Parts is [] ? [source] : source.Parts;

    protected Clause Source => source;

    public override double? Score(int id) => source.Score(id) is { } score ? Derive(id, score) : null;

    public override int Fill(Window window)
    {
        var candidates = window.Inner();
        var next = source.Fill(candidates);
        while (candidates.TryTake(out var id, out var score))
        {
            Budget.Spend();
            if (Derive(id, score) is { } derived)
                window.Add(id, derived, Scorer.TakesMax);
        }

        return next;
    }

    protected abstract double? Derive(int id, double score);
}
