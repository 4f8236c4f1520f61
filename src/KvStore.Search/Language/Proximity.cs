using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>Applies SLOP and INORDER, which turn the words of each intersection into a phrase.</summary>
internal static class Proximity
{
    /// <summary>More words than a value can have, yet safe to add to a position.</summary>
    public const int MaxSlop = 1_000_000_000;

    /// <summary>A negative slop allows any distance.</summary>
    public static Query Apply(Query query, int slop, bool isOrdered) =>
        slop < 0 && !isOrdered ? query : Rewrite(query, slop < 0 ? MaxSlop : slop, isOrdered);

    private static Query Rewrite(Query query, int slop, bool isOrdered)
    {
        return query switch
        {
            Query.And all => Join([.. all.Parts.Select(Visit)], slop, isOrdered),
            Query.Or any => new Query.Or([.. any.Parts.Select(Visit)]),
            Query.Not negated => new Query.Not(Visit(negated.Part)),
            Query.Optional optional => new Query.Optional(Visit(optional.Part)),
            Query.Weighted weighted => weighted with { Part = Visit(weighted.Part) },
            _ => query,
        };

        Query Visit(Query part) => Rewrite(part, slop, isOrdered);
    }

    private static Query Join(Query[] parts, int slop, bool isOrdered)
    {
        var count = parts.Count(HasPositions);
        if (count < 2)
            return new Query.And(parts);
        Query.Word[] words = [.. parts.OfType<Query.Word>()];
        if (words.Length < count || !words.All(word => word.Fields.SequenceEqual(words[0].Fields)))
            throw SearchException.Unsupported("SLOP or INORDER between anything but words of the same fields");
        var phrase = new Query.Phrase(words, slop, isOrdered);
        return count == parts.Length ? phrase : new Query.And([phrase, .. parts.Where(part => part is not Query.Word)]);
    }

    private static bool HasPositions(Query query) => query switch
    {
        Query.And all => all.Parts.Any(HasPositions),
        Query.Or any => any.Parts.Any(HasPositions),
        Query.Weighted weighted => HasPositions(weighted.Part),
        _ => query is Query.Word or Query.Phrase,
    };
}
