using KvStore.Search.Indexing.Storage;
using KvStore.Search.Model;

namespace KvStore.Search.Indexing.Clauses;

internal sealed class AllClause : Clause
{
    public override double? Score(Row row, Budget budget) => 1;
}

internal sealed class AndClause(Clause[] parts) : Clause
{
    public override long Estimate { get; } = parts.Length == 0 ? Unbounded : parts.Min(part => part.Estimate);

    public override void Collect(List<int> ids, Budget budget) =>
        parts.MinBy(part => part.Estimate)!.Collect(ids, budget);

    // In the query's order: estimates depend on an index's history, and the rounding of the sum must not.
    public override double? Score(Row row, Budget budget)
    {
        double? sum = 0;
        for (var i = 0; i < parts.Length && sum is not null; i++)
        {
            budget.Spend();
            sum += parts[i].Score(row, budget);
        }

        return sum;
    }
}

internal sealed class OrClause(Clause[] parts) : Clause
{
    public override long Estimate { get; } = parts.Sum(part => part.Estimate);

    public override void Collect(List<int> ids, Budget budget)
    {
        foreach (var part in parts)
            part.Collect(ids, budget);
    }

    public override double? Score(Row row, Budget budget)
    {
        budget.Spend(parts.Length);
        double? sum = null;
        foreach (var part in parts)
        {
            if (part.Score(row, budget) is { } score)
                sum = (sum ?? 0) + score;
        }

        return sum;
    }
}

internal sealed class NotClause(Clause part) : Clause
{
    public override double? Score(Row row, Budget budget) => part.Score(row, budget) is null ? 0 : null;
}

internal sealed class OptionalClause(Clause part) : Clause
{
    public override double? Score(Row row, Budget budget) => part.Score(row, budget) ?? 0;
}

internal sealed class WeightedClause(Clause part, double weight) : Clause
{
    public override long Estimate => part.Estimate;

    public override void Collect(List<int> ids, Budget budget) => part.Collect(ids, budget);

    // Nested weights must not reach infinity, which a factor of 0 would turn into NaN.
    public override double? Score(Row row, Budget budget) =>
        part.Score(row, budget) is { } score ? Math.Min(score * weight, float.MaxValue) : null;
}
