namespace KvStore.Search.Language.Excerpts;

/// <summary>The texts around a highlighted word.</summary>
internal sealed record Highlight(string Open = "<b>", string Close = "</b>");

/// <summary>The number of fragments, the words of context in each, and the text after each.</summary>
internal sealed record Summary(int Fragments = 3, int ContextWords = 20, string Separator = "... ");

/// <summary>The HIGHLIGHT and SUMMARIZE options. One that names a field overrides one that names none.</summary>
internal sealed class ExcerptOptions
{
    private readonly Dictionary<string, (Highlight? Highlight, Summary? Summary)> _named = new(StringComparer.Ordinal);
    private (Highlight? Highlight, Summary? Summary) _default;

    public IEnumerable<string> Names => _named.Keys;

    /// <summary>The options of a field, which is returned under a name.</summary>
    public (Highlight? Highlight, Summary? Summary) Of(string name, string fieldName)
    {
        var (highlight, summary) = _named.GetValueOrDefault(name, _named.GetValueOrDefault(fieldName));
        return (highlight ?? _default.Highlight, summary ?? _default.Summary);
    }

    // HIGHLIGHT [FIELDS count {field}] [TAGS open close]
    public void ReadHighlight(ArgumentReader reader)
    {
        var names = ReadNames(reader);
        Highlight highlight = reader.Take("TAGS") ? new(reader.Next("TAGS"), reader.Next("TAGS")) : new();
        if (names is [])
            _default.Highlight = highlight;
        foreach (var name in names)
            _named[name] = (highlight, _named.GetValueOrDefault(name).Summary);
    }

    // SUMMARIZE [FIELDS count {field}] {FRAGS count | LEN words | SEPARATOR text}
    public void ReadSummary(ArgumentReader reader)
    {
        var (names, summary) = (ReadNames(reader), new Summary());
        while (WithSetting(summary, reader) is { } changed)
            summary = changed;
        if (names is [])
            _default.Summary = summary;
        foreach (var name in names)
            _named[name] = (_named.GetValueOrDefault(name).Highlight, summary);
    }

    private static Summary? WithSetting(Summary summary, ArgumentReader reader) =>
        reader.Take("FRAGS") ? summary with { Fragments = reader.Integer("FRAGS") }
        : reader.Take("LEN") ? summary with { ContextWords = reader.Integer("LEN") }
        : reader.Take("SEPARATOR") ? summary with { Separator = reader.Next("SEPARATOR") }
        : null;

    private string[] ReadNames(ArgumentReader reader) =>
        reader.Take("FIELDS") ? reader.List("FIELDS", ArgumentReader.MaxListLength - _named.Count) : [];
}
