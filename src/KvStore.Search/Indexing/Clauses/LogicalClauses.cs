namespace KvStore.Search.Indexing.Clauses;

internal sealed class AllClause(Scope scope) : Clause(scope)
{
    public override double? Score(int id) => Scorer.OfMatch;
}

/// <summary>Its most selective part lists candidates, and the others test them.</summary>
internal sealed class AndClause(Scope scope, Clause[] all)
    : DerivedClause(scope, all.MinBy(part => part.Estimate) ?? new AllClause(scope))
{
    private readonly Clause[] _parts = all;

    public override IReadOnlyList<Clause> Parts => _parts;

    protected override double? Derive(int id, double score)
    {
        double? sum = 0;
        for (var i = 0; i < _parts.Length && sum is not null; i++)
        {
            Budget.Spend();
            sum += _parts[i] == Source ? score : _parts[i].Score(id);
        }

        return sum;
    }
}

internal sealed class OrClause(Scope scope, Clause[] parts) : Clause(scope)
{
    // For each part, the first id that it may match.
    private readonly int[] _next = new int[parts.Length];

    public override long Estimate { get; } = parts.Sum(part => part.Estimate);

    public override IReadOnlyList<Clause> Parts => parts;

    public override double? Score(int id) => AddScore(null, id);

    public override double? AddScore(double? sum, int id)
    {
        Budget.Spend(parts.Length);
        foreach (var part in parts)
            sum = part.AddScore(sum, id);
        return sum;
    }

    public override int Fill(Window window)
    {
        Budget.Spend(parts.Length / 8);
        var next = NoMore;
        for (var i = 0; i < parts.Length; i++)
        {
            if (_next[i] < window.End)
                _next[i] = parts[i].Fill(window);
            next = Math.Min(next, _next[i]);
        }

        return next;
    }
}

internal sealed class NotClause(Scope scope, Clause part) : Clause(scope)
{
    public override double? Score(int id) => part.Score(id) is null ? 0 : null;
}

internal sealed class OptionalClause(Scope scope, Clause part) : Clause(scope)
{
    public override IReadOnlyList<Clause> Parts { get; } = [part];

    public override double? Score(int id) => Parts[0].Score(id) ?? 0;
}

internal sealed class WeightedClause(Scope scope, Clause part, double weight) : DerivedClause(scope, part)
{
    // Nested weights must not reach infinity, which a factor of 0 would turn into NaN.
    protected override double? Derive(int id, double score) => Math.Min(score * weight, float.MaxValue);
}
