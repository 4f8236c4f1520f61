using KvStore.DataTypes.Geo;
using KvStore.Search.Indexing.Clauses;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Indexing.Tables;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing;

/// <summary>One run of a selection.</summary>
internal sealed class Selector
{
    private const int ComparedBytesPerStep = 64;

    /// <summary>A few milliseconds, for which a page keeps writes waiting.</summary>
    private const int StepsPerPage = 200_000;

    /// <summary>Of keys and sort texts, which the reader of a page may copy.</summary>
    private const int BytesPerPage = 4 << 20;

    private readonly Corpus _corpus;
    private readonly Selection _selection;
    private readonly Func<string, bool>? _isVisible;
    private readonly Budget _budget;
    private readonly Scorer _scorer;
    private readonly Planner _planner;
    private readonly Clause _query;

    public Selector(Corpus corpus, Corpus statistics, Selection selection, Func<string, bool>? isVisible, Budget budget)
    {
        (_corpus, _selection, _isVisible, _budget) = (corpus, selection, isVisible, budget);
        _scorer = new(selection.NeedsScores ? selection.Scoring : Scoring.Document, corpus, statistics, budget);
        _planner = new(new(corpus, _scorer, budget), statistics);
        _query = _planner.Plan(selection.Query);
    }

    private bool MatchesAll => _query is AllClause && _isVisible is null;

    private bool IsOrderedByKey =>
        _selection.Order.Kind == OrderKind.Key || (_selection.Order.Kind == OrderKind.Score && _scorer.ScoresAllAlike);

    private long Candidates => Math.Min(_query.Estimate, _corpus.Keys.Count);

    public Hits Run()
    {
        var top = new TopHits(_selection.Order, _selection.Limit, _budget);
        if (_selection.Nearest is { } nearest)
        {
            FindNearest(nearest).ForEach(top.Add);
            return top.ToHits();
        }

        if (MatchesAll && _selection.Limit == 0)
            return new(_corpus.Keys.Count, []);
        if ((MatchesAll || !_selection.NeedsTotal) && TryReadSorted() is { } first)
            return new(MatchesAll ? _corpus.Keys.Count : first.Count, first);

        // Part of the work is counted in advance, so that a small budget fails at once.
        _budget.Spend(Candidates / 2);
        if (MatchesAll && IsOrderedByKey)
            return FirstByKey(top);
        VisitMatches(0, int.MaxValue, long.MaxValue, (id, sum) =>
        {
            var score = ScoreOf(id, sum);
            if (_selection.Limit == 0 || (top.IsFull && IsAfter(id, score, in top.Last)))
                top.Skip();
            else
                top.Add(ToHit(id, score));
            return true;
        });
        return top.ToHits();
    }

    public (List<Hit> Hits, int? Next) Page(int from, int count)
    {
        List<Hit> hits = [];
        var bytes = 0L;
        var next = VisitMatches(from, count, StepsPerPage, (id, sum) =>
        {
            hits.Add(ToHit(id, ScoreOf(id, sum)));
            return (bytes += hits[^1].TextBytes) < BytesPerPage;
        });
        return (hits, next < _corpus.End ? next : null);
    }

    // A range of a field that every match satisfies.
    private static Query.Range? RangeOf(Query query, Field field) => query switch
    {
        Query.Range range when range.Field.Ordinal == field.Ordinal => range,
        Query.And all => all.Parts.Select(part => RangeOf(part, field)).FirstOrDefault(range => range is not null),
        _ => null,
    };

    // In the order of their ids, until the visitor returns false. Returns the first id that may be a further match.
    private int VisitMatches(int from, int count, long quota, Func<int, double, bool> visitor)
    {
        using var window = new Window(count);
        long? setup = null;
        for (var end = _corpus.End; from < end && count > 0;)
        {
            window.Move(from, end);
            from = _query.Fill(window);
            // Each page plans again, and opens cursors in its first window. That must not be most of its work.
            setup ??= _budget.Steps;
            while (window.TryTake(out var id, out var sum))
            {
                if (count == 0)
                    return id;
                if (IsVisible(id))
                    count = visitor(id, sum) ? count - 1 : 0;
            }

            if (_budget.Steps - setup > Math.Max(quota, setup.Value))
                break;
        }

        return from;
    }

    // All documents match and tie, so only their keys are read.
    private Hits FirstByKey(TopHits top)
    {
        var keys = _corpus.Keys.Names;
        for (var (first, end) = (0, keys.End); first < end; first += Column.PageIds)
        {
            var ids = keys.IdsOf(first / Column.PageIds);
            _budget.Spend(1 + (uint.PopCount(ids) * top.Last.TextBytes / ComparedBytesPerStep));
            for (; ids != 0; ids &= ids - 1)
            {
                var id = first + (int)uint.TrailingZeroCount(ids);
                if (top.IsFull && SharedText.Compare(keys[id], top.Last.SharedKey) > 0)
                    top.Skip();
                else
                    top.Add(ToHit(id, ScoreOf(id, _scorer.OfMatch)));
            }
        }

        return top.ToHits();
    }

    // Reads the first hits from a numeric field's tree. Null once visiting all matches would be about as fast.
    private List<Hit>? TryReadSorted()
    {
        if (_selection is not { Order.Field: { Type: FieldType.Numeric } field, Limit: > 0 and var limit })
            return null;
        var index = _corpus.NumbersOf(field);
        var (min, max) = index.IsSingleValued && RangeOf(_selection.Query, field) is { } range
            ? (range.Min, range.Max)
            : (double.NegativeInfinity, double.PositiveInfinity);
        var tests = Candidates / UnsortedClause.TestsPerCandidate;
        if (limit > tests || limit * index.Estimate(min, max) > tests * Candidates)
            return null;
        List<Hit> hits = [];
        index.VisitSorted(min, max, _selection.Order.IsDescending, _budget, id =>
        {
            if (_query.Score(id) is { } sum && IsVisible(id))
                hits.Add(ToHit(id, ScoreOf(id, sum)));
            return hits.Count < limit && --tests > 0;
        });
        return hits.Count == limit ? hits : null;
    }

    private List<Hit> FindNearest(Nearest nearest)
    {
        List<int>? among = _query.Estimate <= _corpus.End / UnsortedClause.TestsPerCandidate ? [] : null;
        Func<int, bool>? accepts = null;
        if (among is not null)
        {
            VisitMatches(0, int.MaxValue, long.MaxValue, (id, _) =>
            {
                among.Add(id);
                return true;
            });
        }
        else if (!MatchesAll)
        {
            accepts = id => _query.Score(id) is not null && IsVisible(id);
        }

        var top = new TopHits(Order.ByDistance, nearest.Count, _budget);
        var found = _corpus.VectorsOf(nearest.Field)
            .Nearest(nearest.Vector, nearest.Count, nearest.Ef, among, accepts, _budget);
        foreach (var (id, distance) in found)
            top.Add(ToHit(id, ScoreOf(id, _query.Score(id)!.Value)) with { Distance = distance });
        return top.ToHits().Items;
    }

    private bool IsVisible(int id)
    {
        _budget.Spend(_isVisible is null ? 1 : 1 + Costs.VisibilitySteps);
        return _isVisible is null || _isVisible(_corpus.Keys.Decode(id, _budget));
    }

    private double ScoreOf(int id, double sum) => _selection.NeedsScores ? _scorer.OfDocument(id, sum, _query) : 0;

    // Rejects most matches without making strings of their keys. False if in doubt.
    private bool IsAfter(int id, double score, ref readonly Hit last)
    {
        var order = _selection.Order;
        var sign = order switch
        {
            { Kind: OrderKind.Key } => 0,
            { Kind: OrderKind.Score } => order.Compare(score, last.Score),
            { Field: { Type: FieldType.Numeric } field } =>
                order.Compare(_corpus.NumbersOf(field).FirstOf(id), last.SortNumber),
            { Field: { Type: FieldType.Text or FieldType.Tag } field } when !last.SharedSortText.IsAbsent =>
                (_corpus.TermsOf(field).CompareSortText(id, last.SharedSortText) * (order.IsDescending ? -1 : 1)) ?? 1,
            _ => -1,
        };
        _budget.Spend(last.TextBytes / ComparedBytesPerStep);
        return (sign != 0 ? sign : SharedText.Compare(_corpus.Keys.Names[id], last.SharedKey)) > 0;
    }

    private Hit ToHit(int id, double score)
    {
        var distance = _planner.Distances?.GetValueOrDefault(id, double.NaN) ?? double.NaN;
        var hit = new Hit(_corpus.Keys.Names.Share(id)) { Score = score, Distance = distance };
        hit = _selection.Order.Field switch
        {
            { Type: FieldType.Text or FieldType.Tag } field =>
                hit with { SharedSortText = _corpus.TermsOf(field).SortText(id) },
            { Type: FieldType.Numeric } field => hit with { SortNumber = _corpus.NumbersOf(field).FirstOf(id) },
            { Type: FieldType.Geo } field when _corpus.NumbersOf(field).FirstOf(id) is var first and not double.NaN =>
                hit with { SortText = GeoPoint.OfScore(first).Geohash() },
            _ => hit,
        };
        _budget.Spend(2 + (hit.TextBytes / Costs.DecodedBytesPerStep));
        return hit;
    }
}
