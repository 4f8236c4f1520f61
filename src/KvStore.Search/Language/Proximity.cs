using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <summary>Applies SLOP and INORDER, which turn the words of each intersection into a phrase.</summary>
internal static class Proximity
{
    /// <summary>More words than a value can have, yet safe to add to a position.</summary>
    public const int MaxSlop = 1_000_000_000;

    /// <summary>A negative slop allows any distance.</summary>
    public static Query Apply(Query query, int slop, bool isOrdered) =>
        slop < 0 && !isOrdered ? query : Rewrite(query, slop < 0 ? MaxSlop : slop, isOrdered, out _);

    // One pass, since each level of a query may apply its own attributes to everything below it.
    private static Query Rewrite(Query query, int slop, bool isOrdered, out bool hasPositions)
    {
        var positioned = 0;
        var rewritten = query switch
        {
            Query.And all => Join([.. all.Parts.Select(Visit)], positioned, slop, isOrdered),
            Query.Or any => new Query.Or([.. any.Parts.Select(Visit)]),
            Query.Not negated => new Query.Not(Visit(negated.Part)),
            Query.Optional optional => new Query.Optional(Visit(optional.Part)),
            Query.Weighted weighted => weighted with { Part = Visit(weighted.Part) },
            _ => query,
        };
        hasPositions = query is Query.Word or Query.Phrase
            || (positioned > 0 && query is not (Query.Not or Query.Optional));
        return rewritten;

        Query Visit(Query part)
        {
            part = Rewrite(part, slop, isOrdered, out var isPositioned);
            positioned += isPositioned ? 1 : 0;
            return part;
        }
    }

    // The count is that of the parts with positions.
    private static Query Join(Query[] parts, int count, int slop, bool isOrdered)
    {
        if (count < 2)
            return new Query.And(parts);
        Query.Word[] words = [.. parts.OfType<Query.Word>()];
        if (words.Length < count || !words.All(word => word.Fields.SequenceEqual(words[0].Fields)))
            throw SearchException.Unsupported("SLOP or INORDER between anything but words of the same fields");
        var phrase = new Query.Phrase(words, slop, isOrdered);
        return count == parts.Length ? phrase : new Query.And([phrase, .. parts.Where(part => part is not Query.Word)]);
    }
}
