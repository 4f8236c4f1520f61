namespace KvStore.Serving.Families.Introspection;

/// <summary>One argument of a command, or several that belong together, as COMMAND DOCS documents it.</summary>
/// <param name="Name">What people call it.</param>
/// <param name="Type">
/// One of the constants here, or another word of Redis's for a kind of value: <c>string</c>, <c>integer</c>, ….
/// </param>
internal sealed record SyntaxArgument(string Name, string Type)
{
    /// <summary>A key.</summary>
    public const string Key = "key";

    /// <summary>A word that stands for itself.</summary>
    public const string PureToken = "pure-token";

    /// <summary>One of <see cref="Arguments"/>.</summary>
    public const string OneOf = "oneof";

    /// <summary>All of <see cref="Arguments"/>, one after the other.</summary>
    public const string Block = "block";

    /// <summary>The word that stands before it; null for none.</summary>
    public string? Token { get; init; }

    /// <summary>It may be left out.</summary>
    public bool IsOptional { get; init; }

    /// <summary>It may be given several times.</summary>
    public bool IsMultiple { get; init; }

    /// <summary>And then <see cref="Token"/> stands before each.</summary>
    public bool RepeatsToken { get; init; }

    /// <summary>Its parts; empty for a single value.</summary>
    public IReadOnlyList<SyntaxArgument> Arguments { get; init; } = [];

    /// <summary>
    /// True when the other is the same in writing, with or without the word before it, which is how a syntax says that
    /// something may be repeated.
    /// </summary>
    public bool IsRepeatedBy(SyntaxArgument other) =>
        Name == other.Name
        && (other.Token is null || Token == other.Token)
        && Arguments.Count == other.Arguments.Count
        && Arguments.Zip(other.Arguments).All(static pair => pair.First.IsRepeatedBy(pair.Second));
}
