namespace KvStore.Search.Model;

/// <summary>The part of a request that each group runs on its own index.</summary>
internal sealed record Selection(Query Query)
{
    /// <summary>If set, only the nearest of the query's matches are hits.</summary>
    public Nearest? Nearest { get; init; }

    public Order Order { get; init; } = Order.ByScore;

    /// <summary>How many hits are skipped.</summary>
    public int Offset { get; init; }

    /// <summary>The position after the last wanted hit, so it includes <see cref="Offset"/>.</summary>
    public int Limit { get; init; } = int.MaxValue;

    /// <summary>False if neither the order nor the reply uses <see cref="Hit.Score"/>.</summary>
    public bool NeedsScores { get; init; } = true;

    public Scoring Scoring { get; init; }

    /// <summary>False if <see cref="Hits.Total"/> may stop at <see cref="Limit"/>, where that saves work.</summary>
    public bool NeedsTotal { get; init; } = true;

    public Load Load { get; init; } = Load.Nothing;

    /// <summary>How many of the schema's first fields must be indexed to answer it.</summary>
    public int CountNeededFields() =>
        1 + Query.ListFields().Append(Nearest?.Field).Append(Order.Field).Max(static used => used?.Ordinal ?? 0);
}

/// <summary>A KNN clause. <paramref name="Ef"/> is the size of HNSW's candidate list.</summary>
internal sealed record Nearest(Field Field, byte[] Vector, int Count, int Ef);

/// <summary>The values that are read from each hit's key.</summary>
/// <param name="IsWhole">All fields of a hash, or a JSON document under the name <c>$</c>.</param>
/// <param name="Values">Single values, after those. One that is absent is left out.</param>
/// <param name="AllMatches">Dialect 3: a JSON path gives an array of its matches, not the first one.</param>
internal sealed record Load(bool IsWhole, IReadOnlyList<(string Path, string Name)> Values, bool AllMatches = false)
{
    public static Load Nothing { get; } = new(false, []);

    /// <summary>The distances other than <see cref="Hit.Distance"/>. One beyond its radius is left out.</summary>
    public IReadOnlyList<(Query.VectorRange Range, string Name)> Distances { get; init; } = [];

    public bool IsEmpty => !IsWhole && Values.Count == 0 && Distances.Count == 0;
}
