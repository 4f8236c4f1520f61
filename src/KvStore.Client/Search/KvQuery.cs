namespace KvStore.Client;

/// <summary>A query, with the page and the fields that it returns.</summary>
/// <param name="text">In dialect 2, such as <c>boots @price:[0 $max]</c>. <c>*</c> matches every document.</param>
public sealed class KvQuery(string text = "*")
{
    /// <summary>The name under which a node returns the distance of a near vector.</summary>
    internal const string DistanceName = "__distance";

    /// <summary>The values of the text's <c>$names</c>. They are never read as query syntax.</summary>
    public IDictionary<KvValue, KvValue> Parameters { get; } = new Dictionary<KvValue, KvValue>();

    /// <summary>The field that orders the hits. By default the best or nearest comes first.</summary>
    public string? SortBy { get; init; }

    /// <summary>Whether the greatest value of <see cref="SortBy"/> comes first.</summary>
    public bool IsDescending { get; init; }

    /// <summary>The number of hits to skip.</summary>
    public int Offset { get; init; }

    /// <summary>The most hits to return; 10 by default. With 0, they are only counted.</summary>
    public int Count { get; init; } = 10;

    /// <summary>The fields or JSON paths to return. By default a whole hash, or a document as <c>$</c>.</summary>
    public IReadOnlyList<KvValue>? Return { get; init; }

    /// <summary>Turns a user's text into a clause that requires all of its words. Punctuation separates them.</summary>
    /// <returns>A clause that matches nothing if there is no word.</returns>
    public static string EscapeText(string text)
    {
        var words = string.Concat(text.Select(static c => IsSyntax(c) ? ' ' : c)).Trim(' ');
        // Empty parentheses are a syntax error, so a contradiction stands for no words.
        return words.Length == 0 ? "(_ -_)" : $"({words})";
    }

    /// <summary>Escapes a user's text for use as one tag between braces.</summary>
    public static string EscapeTag(string tag) =>
        string.Concat(tag.Select(static c => IsSyntax(c) ? $"\\{c}" : $"{c}"));

    internal static KvValue[] ParameterArguments(KvValue[] pairs) =>
        pairs.Length == 0 ? ["DIALECT", 2] : ["PARAMS", pairs.Length, .. pairs, "DIALECT", 2];

    internal KvValue[] ToArguments() =>
        [text, "WITHSCORES", .. PageArguments([]), .. ParameterArguments([.. KvCommands.Flat(Parameters)])];

    internal KvValue[] ToNearestArguments(string field, KvValue vector)
    {
        var nearest = $"({text})=>[KNN $__count @{EscapeTag(field)} $__vector AS {DistanceName}]";
        KvValue[] pairs = ["__count", (long)Offset + Count, "__vector", vector, .. KvCommands.Flat(Parameters)];
        return [nearest, .. PageArguments([DistanceName]), .. ParameterArguments(pairs)];
    }

    private static bool IsSyntax(char c) => char.IsAscii(c) && !char.IsAsciiLetterOrDigit(c) && c != '_';

    private KvValue[] PageArguments(KvValue[] computed)
    {
        KvValue[] fields = Return is null ? [] : ["RETURN", Return.Count + computed.Length, .. Return, .. computed];
        KvValue[] order = SortBy is null ? [] : ["SORTBY", SortBy, IsDescending ? "DESC" : "ASC"];
        return [.. fields, .. order, "LIMIT", Offset, Count];
    }
}
