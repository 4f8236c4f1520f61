namespace KvStore.Client;

/// <summary>An indexed value of a hash or a JSON document.</summary>
public abstract class KvField
{
    private protected KvField(string name) => Name = name;

    /// <summary>The name in queries, without <c>@</c>.</summary>
    public string Name { get; }

    /// <summary>The JSON path, such as <c>$.name</c>; or the hash field, if it is not <see cref="Name"/>.</summary>
    public string? Path { get; init; }

    /// <summary>Further options of FT.CREATE, such as <c>SORTABLE</c> or <c>INDEXMISSING</c>.</summary>
    public IReadOnlyList<KvValue> Options { get; init; } = [];

    internal KvValue[] ToArguments() => [Path ?? Name, "AS", Name, .. TypeArguments(), .. Options];

    private protected abstract KvValue[] TypeArguments();
}

/// <summary>Text that is found by its words.</summary>
/// <param name="name">The name in queries.</param>
public sealed class KvTextField(string name) : KvField(name)
{
    /// <summary>The factor of its words in a hit's score.</summary>
    public double Weight { get; init; } = 1;

    /// <summary>Whether "running" also finds "runs", as it does by default.</summary>
    public bool IsStemmed { get; init; } = true;

    private protected override KvValue[] TypeArguments() =>
        IsStemmed ? ["TEXT", "WEIGHT", Weight] : ["TEXT", "WEIGHT", Weight, "NOSTEM"];
}

/// <summary>Values that are matched whole, such as categories or ids.</summary>
/// <param name="name">The name in queries.</param>
public sealed class KvTagField(string name) : KvField(name)
{
    /// <summary>The character between tags; by default a comma in hashes, and none in JSON.</summary>
    public char? Separator { get; init; }

    /// <summary>Whether "Red" and "red" are different tags.</summary>
    public bool IsCaseSensitive { get; init; }

    private protected override KvValue[] TypeArguments()
    {
        KvValue[] tag = Separator is { } separator ? ["TAG", "SEPARATOR", separator.ToString()] : ["TAG"];
        return IsCaseSensitive ? [.. tag, "CASESENSITIVE"] : tag;
    }
}

/// <summary>A number that is found by a range.</summary>
/// <param name="name">The name in queries.</param>
public sealed class KvNumericField(string name) : KvField(name)
{
    private protected override KvValue[] TypeArguments() => ["NUMERIC"];
}

/// <summary>A place, stored as <c>longitude,latitude</c>, that is found by its distance from another.</summary>
/// <param name="name">The name in queries.</param>
public sealed class KvGeoField(string name) : KvField(name)
{
    private protected override KvValue[] TypeArguments() => ["GEO"];
}
