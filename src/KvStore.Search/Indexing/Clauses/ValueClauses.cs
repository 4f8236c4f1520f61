using KvStore.Commands.Families.Geo;
using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

internal sealed class RangeClause(Postings postings, Query.Range range) : Clause
{
    public override long Estimate { get; } = postings.Estimate(range.Min, range.Max);

    public override void Collect(List<int> ids, Budget budget) => postings.Collect(range.Min, range.Max, ids, budget);

    public override double? Score(Row row, Budget budget)
    {
        var numbers = row.Numbers(range.Field.Ordinal);
        budget.Spend(numbers.Length / 8);
        foreach (var number in numbers)
        {
            if (number >= range.Min && number <= range.Max)
                return 0;
        }

        return null;
    }
}

internal sealed class CircleClause(Postings postings, Field field, GeoArea area) : Clause
{
    private const int DistanceSteps = 4;

    public override long Estimate { get; } = area.ScoreRanges().Sum(range => postings.Estimate(range.Start, range.End));

    public override void Collect(List<int> ids, Budget budget)
    {
        foreach (var (start, end) in area.ScoreRanges())
            postings.Collect(start, end, ids, budget);
    }

    public override double? Score(Row row, Budget budget)
    {
        foreach (var geohash in row.Numbers(field.Ordinal))
        {
            budget.Spend(DistanceSteps);
            if (area.Contains(GeoPoint.OfScore(geohash), out _))
                return 0;
        }

        return null;
    }
}

internal sealed class MissingClause(Postings missing, int ordinal) : Clause
{
    public override long Estimate { get; } = missing.Estimate(ordinal, ordinal);

    public override void Collect(List<int> ids, Budget budget) => missing.Collect(ordinal, ordinal, ids, budget);

    public override double? Score(Row row, Budget budget)
    {
        budget.Spend(Costs.SeekSteps);
        return missing.Contains(ordinal, row.Id) ? 0 : null;
    }
}

/// <summary>Documents that are already known, by key or from a vector index.</summary>
internal sealed class IdClause(ICollection<int> matches) : Clause
{
    public override long Estimate => matches.Count;

    public override void Collect(List<int> ids, Budget budget) => ids.AddRange(matches);

    public override double? Score(Row row, Budget budget) => matches.Contains(row.Id) ? 0 : null;
}
