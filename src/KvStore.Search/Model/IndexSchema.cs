namespace KvStore.Search.Model;

/// <summary>
/// The definition of an index. Like every string of this project, its names have one character for each byte.
/// </summary>
internal sealed record IndexSchema(string Name, IReadOnlyList<Field> Fields)
{
    /// <summary>True for an index of JSON documents, false for one of hashes.</summary>
    public bool IsJson { get; init; }

    /// <summary>A key is indexed if it starts with any of these.</summary>
    public IReadOnlyList<string> Prefixes { get; init; } = [""];

    /// <summary>An expression that a document must satisfy to be indexed.</summary>
    public string? Filter { get; init; }

    public IndexHints Hints { get; init; }

    /// <summary>The stemmer's language, in lower case.</summary>
    public string Language { get; init; } = "english";

    /// <summary>The hash field or JSON path in which a document may name another language.</summary>
    public string? LanguageField { get; init; }

    /// <summary>Null for the default list.</summary>
    public IReadOnlyList<string>? StopWords { get; init; }

    /// <summary>The factor of a document's score, unless its <see cref="ScoreField"/> gives another.</summary>
    public double Score { get; init; } = 1;

    public string? ScoreField { get; init; }

    public Field? Find(string name) => Fields.FirstOrDefault(field => field.Name == name);

    /// <summary>Whether it only adds fields to another schema, and so has the same documents.</summary>
    public bool Extends(IndexSchema old) => Fields.Count > old.Fields.Count
        && this with { Fields = old.Fields, Prefixes = old.Prefixes, StopWords = old.StopWords } == old
        && Fields.Take(old.Fields.Count).SequenceEqual(old.Fields)
        && AreEqual(Prefixes, old.Prefixes) && AreEqual(StopWords, old.StopWords)
        // A name in the filter may now stand for another path or type.
        && !Fields.Skip(old.Fields.Count).Any(added => Filter?.Contains(added.Name, StringComparison.Ordinal) == true);

    private static bool AreEqual(IReadOnlyList<string>? a, IReadOnlyList<string>? b) =>
        a is null ? b is null : b is not null && a.SequenceEqual(b, StringComparer.Ordinal);
}

/// <summary>The options for the layout of RediSearch's postings. They are only reported, in this order.</summary>
[Flags]
internal enum IndexHints
{
    None = 0,
    NoFreqs = 1,
    NoFields = 2,
    NoOffsets = 4,
    MaxTextFields = 8,
    NoHl = 16,
}

internal enum FieldType
{
    Text,
    Tag,
    Numeric,
    Geo,
    Vector,
}

/// <summary>One attribute of a schema.</summary>
/// <param name="Ordinal">Its position in <see cref="IndexSchema.Fields"/>.</param>
/// <param name="Path">The hash field or JSON path that is read.</param>
/// <param name="Name">Its name in queries.</param>
/// <param name="Type">How it is indexed.</param>
internal sealed record Field(int Ordinal, string Path, string Name, FieldType Type)
{
    public bool IsSortable { get; init; }

    /// <summary>UNF: it is sorted without case folding.</summary>
    public bool IsUnnormalized { get; init; }

    /// <summary>False for NOINDEX: it can be sorted by, but matches nothing.</summary>
    public bool IsIndexed { get; init; } = true;

    public bool IndexesEmpty { get; init; }

    public bool IndexesMissing { get; init; }

    /// <summary>WITHSUFFIXTRIE, which is only reported.</summary>
    public bool HasSuffixHint { get; init; }

    public bool IsStemmed { get; init; } = true;

    public double Weight { get; init; } = 1;

    /// <summary>The character between tags; null if a value is one tag.</summary>
    public char? Separator { get; init; }

    public bool IsCaseSensitive { get; init; }

    public VectorOptions? Vector { get; init; }
}
