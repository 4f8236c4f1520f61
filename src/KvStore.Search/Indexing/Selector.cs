using KvStore.Commands.Families.Geo;
using KvStore.Search.Indexing.Clauses;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing;

/// <summary>One run of a selection.</summary>
internal sealed class Selector(Corpus corpus, Selection selection, Func<string, bool>? isVisible, Budget budget)
{
    /// <summary>Listing, sorting and fetching a candidate costs as much as scanning this many rows.</summary>
    private const int RowsPerCandidate = 4;

    public Hits Run(Corpus statistics)
    {
        if (selection is { Query: Query.All, Nearest: null, Limit: 0 } && isVisible is null)
            return new(corpus.Rows.Count, []);
        var planner = new Planner(corpus, statistics, budget);
        var clause = planner.Plan(selection.Query);
        var top = new TopHits(selection.Order, selection.Limit, budget);
        if (selection.Nearest is { } nearest)
        {
            FindNearest(nearest, clause).ForEach(top.Add);
        }
        else
        {
            VisitMatches(clause, (row, score) =>
                top.Add(ToHit(row, score, planner.Distances?.GetValueOrDefault(row.Id, double.NaN) ?? double.NaN)));
        }

        return top.ToHits();
    }

    public (List<Hit> Hits, int? Next) Page(Corpus statistics, int from, int count)
    {
        var planner = new Planner(corpus, statistics, budget);
        var clause = planner.Plan(selection.Query);
        List<Hit> hits = [];
        for (; from < corpus.Rows.End && hits.Count < count; from++)
        {
            if (corpus.Rows[from] is { } row && ScoreIfVisible(clause, row) is { } score)
                hits.Add(ToHit(row, score, planner.Distances?.GetValueOrDefault(from, double.NaN) ?? double.NaN));
        }

        return (hits, from < corpus.Rows.End ? from : null);
    }

    private bool IsSelective(Clause clause) => clause.Estimate <= corpus.Rows.End / RowsPerCandidate;

    // Part of the work is counted in advance, so that a small budget fails at once.
    private void VisitMatches(Clause clause, Action<Row, double> visitor)
    {
        if (!IsSelective(clause))
        {
            budget.Spend(corpus.Rows.End / 2);
            for (var id = 0; id < corpus.Rows.End; id++)
                Visit(id);
            return;
        }

        budget.Spend(clause.Estimate * RowsPerCandidate);
        List<int> ids = new((int)clause.Estimate);
        clause.Collect(ids, budget);
        ids.Sort();
        for (var i = 0; i < ids.Count; i++)
        {
            if (i == 0 || ids[i] != ids[i - 1])
                Visit(ids[i]);
        }

        void Visit(int id)
        {
            if (corpus.Rows[id] is { } row && ScoreIfVisible(clause, row) is { } score)
                visitor(row, score);
        }
    }

    private double? ScoreIfVisible(Clause clause, Row row)
    {
        budget.Spend();
        var score = clause.Score(row, budget);
        if (score is null || isVisible is null)
            return score;
        budget.Spend(Costs.VisibilitySteps);
        return isVisible(row.Key) ? score : null;
    }

    private List<Hit> FindNearest(Nearest nearest, Clause filter)
    {
        List<int>? among = IsSelective(filter) ? [] : null;
        Func<int, bool>? accepts = null;
        if (among is not null)
            VisitMatches(filter, (row, _) => among.Add(row.Id));
        else if (filter is not AllClause || isVisible is not null)
            accepts = id => ScoreIfVisible(filter, corpus.Rows[id]!) is not null;

        var top = new TopHits(Order.ByDistance, nearest.Count, budget);
        var index = corpus.VectorsOf(nearest.Field);
        foreach (var (id, distance) in index.Nearest(nearest.Vector, nearest.Count, nearest.Ef, among, accepts, budget))
        {
            var row = corpus.Rows[id]!;
            top.Add(ToHit(row, filter.Score(row, budget)!.Value, distance));
        }

        return top.ToHits().Items;
    }

    private Hit ToHit(Row row, double score, double distance)
    {
        var hit = new Hit(row.Key) { Score = selection.NeedsScores ? score * row.Score : 0, Distance = distance };
        return selection.Order.Field switch
        {
            { Type: FieldType.Text or FieldType.Tag } field =>
                hit with { SortText = corpus.TermsOf(field).SortText(row, field) },
            { } field when row.Numbers(field.Ordinal) is [var first, ..] => field.Type == FieldType.Geo
                ? hit with { SortText = GeoPoint.OfScore(first).Geohash() }
                : hit with { SortNumber = first },
            _ => hit,
        };
    }
}
