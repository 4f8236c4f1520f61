namespace KvStore.Search.Model;

/// <summary>A vector search finds its matches all at once, and may find others when it is repeated.</summary>
internal static class VectorClauses
{
    public static bool UsesVectors(this Selection selection) =>
        selection.Nearest is not null || HasRange(selection.Query);

    /// <summary>A selection without vector clauses that has at least the same matches.</summary>
    public static Selection WithoutVectors(this Selection selection) =>
        selection with { Nearest = null, Query = Relax(selection.Query, isNegated: false) };

    private static bool HasRange(Query query) => query switch
    {
        Query.And all => all.Parts.Any(HasRange),
        Query.Or any => any.Parts.Any(HasRange),
        Query.Not negated => HasRange(negated.Part),
        Query.Optional optional => HasRange(optional.Part),
        Query.Weighted weighted => HasRange(weighted.Part),
        _ => query is Query.VectorRange,
    };

    private static Query Relax(Query query, bool isNegated) => query switch
    {
        Query.And all => all with { Parts = [.. all.Parts.Select(part => Relax(part, isNegated))] },
        Query.Or any => any with { Parts = [.. any.Parts.Select(part => Relax(part, isNegated))] },
        Query.Not negated => negated with { Part = Relax(negated.Part, !isNegated) },
        Query.Optional optional => optional with { Part = Relax(optional.Part, isNegated) },
        Query.Weighted weighted => weighted with { Part = Relax(weighted.Part, isNegated) },
        Query.VectorRange => isNegated ? new Query.Or([]) : new Query.All(),
        _ => query,
    };
}
