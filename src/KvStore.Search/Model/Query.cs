namespace KvStore.Search.Model;

/// <summary>A parsed query. Parameters are substituted, escapes resolved and stop words removed.</summary>
internal closed record Query
{
    /// <summary>The fields whose indexes it reads.</summary>
    public IEnumerable<Field> ListFields() => this switch
    {
        All or Keys => [],
        And all => all.Parts.SelectMany(static part => part.ListFields()),
        Or any => any.Parts.SelectMany(static part => part.ListFields()),
        Not negation => negation.Part.ListFields(),
        Optional optional => optional.Part.ListFields(),
        Weighted weighted => weighted.Part.ListFields(),
        Word word => word.Fields,
        Phrase phrase => phrase.Words.SelectMany(static word => word.Fields),
        Tag tag => [tag.Field],
        Range range => [range.Field],
        Circle circle => [circle.Field],
        VectorRange range => [range.Field],
        Missing missing => [missing.Field],
    };

    public sealed record All : Query;

    /// <summary>An <see cref="Optional"/> part only adds to the score.</summary>
    public sealed record And(IReadOnlyList<Query> Parts) : Query;

    /// <summary>Without parts, it matches nothing.</summary>
    public sealed record Or(IReadOnlyList<Query> Parts) : Query;

    public sealed record Not(Query Part) : Query;

    /// <summary>Matches every document, and scores those that match its part.</summary>
    public sealed record Optional(Query Part) : Query;

    public sealed record Weighted(Query Part, double Weight) : Query;

    /// <summary>A word in any of some text fields. If stemmed, it also matches words with the same stem.</summary>
    public sealed record Word(IReadOnlyList<Field> Fields, Pattern Pattern, bool IsStemmed) : Query
    {
        /// <summary>The language in which this word is stemmed; null for that of the index.</summary>
        public string? Language { get; init; }
    }

    /// <summary>Words in one field, with at most <paramref name="Slop"/> others between them in all.</summary>
    public sealed record Phrase(IReadOnlyList<Word> Words, int Slop, bool IsOrdered) : Query;

    public sealed record Tag(Field Field, Pattern Pattern) : Query;

    /// <summary>Both bounds are inclusive; an exclusive one is moved to the next double.</summary>
    public sealed record Range(Field Field, double Min, double Max) : Query;

    public sealed record Circle(Field Field, Location Center, double RadiusMeters) : Query;

    /// <summary>At most one vector clause of a selection yields <see cref="Hit.Distance"/>.</summary>
    public sealed record VectorRange(Field Field, byte[] Vector, double Radius, double Epsilon, bool YieldsDistance)
        : Query;

    public sealed record Missing(Field Field) : Query;

    /// <summary>INKEYS.</summary>
    public sealed record Keys(IReadOnlyList<string> Names) : Query;
}

internal enum PatternKind
{
    Exact,
    Prefix,
    Suffix,
    Infix,

    /// <summary>With <c>*</c>, <c>?</c> and backslash escapes.</summary>
    Wildcard,

    /// <summary>Within a Levenshtein distance.</summary>
    Fuzzy,
}

/// <summary>The words or tags that a clause matches. The index folds the case of the text.</summary>
internal readonly record struct Pattern(string Text, PatternKind Kind = PatternKind.Exact, int MaxEdits = 0);
