using KvStore.DataTypes.Geo;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

/// <summary>A clause whose candidates are not in the order of their ids. It sorts them if they are few.</summary>
internal abstract class UnsortedClause(Scope scope) : Clause(scope)
{
    /// <summary>Listing and sorting a candidate costs as much as testing this many documents.</summary>
    public const int TestsPerCandidate = 4;

    private readonly Scope _scope = scope;
    private List<int>? _ids;
    private int _at;

    public sealed override int Fill(Window window)
    {
        if (_ids is null)
        {
            // A scan ends once it has found the wanted matches.
            var scanned = Corpus.Keys.Count * Math.Min(1, window.Wanted / (Estimate + 1d));
            if (Estimate * TestsPerCandidate > scanned || Estimate > _scope.SpareIds)
                return base.Fill(window);
            Budget.Spend(Estimate * TestsPerCandidate);
            Collect(_ids = new((int)Estimate));
            _scope.SpareIds = Math.Max(0, _scope.SpareIds - _ids.Capacity);
            _ids.Sort();
        }

        for (; _at < _ids.Count && _ids[_at] < window.End; _at++)
        {
            if (_ids[_at] >= window.Start && (_at == 0 || _ids[_at] != _ids[_at - 1]))
                Test(_ids[_at], window);
        }

        return _at < _ids.Count ? _ids[_at] : NoMore;
    }

    /// <summary>Adds the ids of all matches, and maybe others, in any order and maybe repeatedly.</summary>
    protected abstract void Collect(List<int> ids);
}

internal sealed class RangeClause(Scope scope, NumberIndex index, Query.Range range) : UnsortedClause(scope)
{
    public override long Estimate { get; } = index.Estimate(range.Min, range.Max);

    public override double? Score(int id)
    {
        foreach (var number in index.NumbersOf(id))
        {
            Budget.Spend();
            if (number >= range.Min && number <= range.Max)
                return 0;
        }

        return null;
    }

    protected override void Collect(List<int> ids) => index.Collect(range.Min, range.Max, ids, Budget);
}

internal sealed class CircleClause(Scope scope, NumberIndex index, GeoArea area) : UnsortedClause(scope)
{
    private const int DistanceSteps = 4;

    public override long Estimate { get; } = area.ScoreRanges().Sum(range => index.Estimate(range.Start, range.End));

    public override double? Score(int id)
    {
        foreach (var geohash in index.NumbersOf(id))
        {
            Budget.Spend(DistanceSteps);
            if (area.Contains(GeoPoint.OfScore(geohash), out _))
                return 0;
        }

        return null;
    }

    protected override void Collect(List<int> ids)
    {
        foreach (var (start, end) in area.ScoreRanges())
            index.Collect(start, end, ids, Budget);
    }
}

/// <summary>Documents that are already known, by key or from a vector index.</summary>
internal sealed class IdClause(Scope scope, ICollection<int> matches) : UnsortedClause(scope)
{
    public override long Estimate => matches.Count;

    public override double? Score(int id) => matches.Contains(id) ? 0 : null;

    protected override void Collect(List<int> ids) => ids.AddRange(matches);
}
