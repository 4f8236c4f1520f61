namespace KvStore.Client;

/// <summary>The definition of an index.</summary>
public sealed class KvSchema
{
    /// <summary>Whether it indexes JSON documents rather than hashes. Each field then needs a path.</summary>
    public bool IsJson { get; init; }

    /// <summary>A key is indexed if it starts with any of these. Without prefixes, every key is.</summary>
    public IReadOnlyList<KvValue> Prefixes { get; init; } = [];

    /// <summary>The indexed values.</summary>
    public required IReadOnlyList<KvField> Fields { get; init; }

    /// <summary>Further options of FT.CREATE, such as <c>["STOPWORDS", 0]</c>.</summary>
    public IReadOnlyList<KvValue> Options { get; init; } = [];

    internal KvValue[] ToArguments()
    {
        KvValue[] prefixes = Prefixes.Count == 0 ? [] : ["PREFIX", Prefixes.Count, .. Prefixes];
        var fields = Fields.SelectMany(static field => field.ToArguments());
        return ["ON", IsJson ? "JSON" : "HASH", .. prefixes, .. Options, "SCHEMA", .. fields];
    }
}
