using System.Text;
using System.Text.Json;
using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Language.Excerpts;

/// <summary>Applies HIGHLIGHT and SUMMARIZE to the returned text fields of a page, on the client's node.</summary>
internal sealed class Highlighter
{
    private readonly IndexSchema _schema;
    private readonly ExcerptOptions _options;
    private readonly ReturnedValues _values;
    private readonly Selection _selection;

    public Highlighter(IndexSchema schema, ExcerptOptions options, ReturnedValues values, Selection selection)
    {
        (_schema, _options, _values, _selection) = (schema, options, values, selection);
        if (schema.IsJson && selection.Load.IsWhole)
            throw new SearchException("ERR HIGHLIGHT and SUMMARIZE need RETURN on an index of JSON documents");
        if (schema.Language == Chinese.Name)
            throw SearchException.Unsupported("HIGHLIGHT or SUMMARIZE on an index in chinese");
        var unknown = options.Names.FirstOrDefault(name => (schema.Find(name) ?? values.TextFieldOf(name)) is null);
        if (unknown is not null)
            throw new SearchException($"Property `{Literal.Excerpt(unknown)}` is not in schema");
    }

    public List<Hit> Apply(List<Hit> hits, Budget budget)
    {
        var writer = new ExcerptWriter(new(_schema, _selection.Query, budget), budget);
        return hits.ConvertAll(hit =>
        {
            budget.Spend((long)hit.Values.Length * (_schema.Fields.Count + _selection.Load.Values.Count));
            return hit with { Values = [.. hit.Values.Select(v => (v.Name, Rewrite(writer, v.Name, v.Value)))] };
        });
    }

    private string? Rewrite(ExcerptWriter writer, string name, string? value)
    {
        if (value is null || _values.TextFieldOf(name) is not { } field)
            return value;
        var (highlight, summary) = _options.Of(name, field.Name);
        return (highlight, summary) is not (null, null) && TextOf(value) is { } text
            ? writer.Write(field, text, highlight, summary)
            : value;
    }

    // Null for a JSON array, which must stay valid. Dialect 3 puts even a single string into one.
    private string? TextOf(string value)
    {
        if (!_schema.IsJson || value is not ['[', '"' or '[' or 'n', .., ']'])
            return value;
        try
        {
            var reader = new Utf8JsonReader(Encoding.Latin1.GetBytes(value));
            var isSingle = reader.Read() && reader.Read() && reader.TokenType == JsonTokenType.String
                && reader.BytesConsumed == value.Length - 1;
            return isSingle && _selection.Load.AllMatches ? Utf8Text.Encode(reader.GetString()!) : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return value;
        }
    }
}
