namespace KvStore.Search.Tests.Indexing;

/// <summary>Selections with every kind of clause, for <see cref="RandomDocuments"/>.</summary>
internal sealed class RandomQueries(Random random, RandomDocuments values)
{
    private static IReadOnlyList<Field> Fields => RandomDocuments.Schema.Fields;

    public Selection NextSelection()
    {
        var sorted = FieldOf(values.Pick([FieldType.Text, FieldType.Tag, FieldType.Numeric]));
        var selection = new Selection(Next(random.Next(3)))
        {
            Order = values.Pick([Order.ByKey, Order.ByDistance, new(OrderKind.Field, Flip(), sorted)]),
            Limit = values.Pick([0, 1, 10, int.MaxValue]),
            Scoring = Flip() ? Scoring.Bm25 : values.Pick(Enum.GetValues<Scoring>()),
        };
        return random.Next(8) switch
        {
            0 => selection with { Nearest = new(FieldOf(FieldType.Vector), values.Vector(), random.Next(12), 10) },
            1 => selection with { Query = new Query.And([VectorRange(yieldsDistance: true), selection.Query]) },
            _ => selection,
        };
    }

    public Query Next(int depth) => depth == 0 ? Leaf() : random.Next(7) switch
    {
        < 2 => new Query.And(values.Some(1, 3, () => Next(depth - 1))),
        < 4 => new Query.Or(values.Some(0, 3, () => Next(depth - 1))),
        4 => new Query.Not(Next(depth - 1)),
        5 => new Query.Optional(Next(depth - 1)),
        _ => new Query.Weighted(Next(depth - 1), random.Next(3)),
    };

    private Query Leaf() => random.Next(16) switch
    {
        < 3 => Word(),
        < 6 => new Query.Phrase(values.Some(2, 3, Word), values.Pick([0, 0, 1, int.MaxValue]), Flip()),
        < 9 => new Query.Tag(FieldOf(FieldType.Tag), Pattern()),
        < 11 => Range(values.Number()),
        11 => new Query.Circle(FieldOf(FieldType.Geo), values.Location(), values.Pick([10, 150_000, 400_000])),
        12 => VectorRange(yieldsDistance: false),
        13 => new Query.Missing(values.Pick([.. Fields.Where(f => f.IndexesMissing)])),
        14 => new Query.Keys(values.Some(1, 5, values.Key)),
        _ => new Query.All(),
    };

    private Query.Range Range(double min) =>
        new(FieldOf(FieldType.Numeric), min, Flip() ? min + random.Next(3) : values.Number());

    private Query.VectorRange VectorRange(bool yieldsDistance) =>
        new(FieldOf(FieldType.Vector), values.Vector(), random.Next(9), 0.01, yieldsDistance);

    private Query.Word Word() =>
        new(Flip() ? [FieldOf(FieldType.Text)] : FieldsOf(FieldType.Text), Pattern(), Flip());

    private Pattern Pattern() => random.Next(14) switch
    {
        0 => new(values.Word()[..2], PatternKind.Prefix),
        1 => new(values.Word()[^2..], PatternKind.Suffix),
        2 => new(values.Word()[1..3], PatternKind.Infix),
        3 => new(string.Concat(values.Word()[..3].Select(c => values.Pick([c, c, '*', '?']))), PatternKind.Wildcard),
        4 => new(values.Word(), PatternKind.Fuzzy, random.Next(1, 4)),
        5 => new(""),
        _ => new(values.Word()),
    };

    private static Field[] FieldsOf(FieldType type) => [.. Fields.Where(f => f.Type == type)];

    private Field FieldOf(FieldType type) => values.Pick(FieldsOf(type));

    private bool Flip() => random.Next(2) == 0;
}
