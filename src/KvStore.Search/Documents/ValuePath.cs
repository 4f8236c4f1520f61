using System.Text;
using KvStore.Commands.Values.Json;
using KvStore.Search.Model;

namespace KvStore.Search.Documents;

/// <summary>The name of a hash field, or a JSON path.</summary>
internal sealed class ValuePath
{
    // Null if the path is invalid.
    private readonly JsonPath? _json;

    // RediSearch reads "$a" as "$.a". The JSON commands take it for a name, as in "$type", so that is tried first.
    private readonly ValuePath? _dotted;

    public ValuePath(IndexSchema schema, string path)
    {
        (Bytes, IsKey) = (Encoding.Latin1.GetBytes(path), path == "__key");
        if (!schema.IsJson)
            return;
        try
        {
            _json = PathParser.Parse(Bytes, new());
        }
        catch (JsonRefusedException)
        {
            IsInvalid = true;
        }
        // Patterns are bounded by time, so nodes could disagree on which documents can be read.
        if (_json is { HasFilter: true } && path.Contains("=~", StringComparison.Ordinal))
            throw SearchException.Unsupported("the operator =~ in a JSON path");
        if (path is ['$', not ('.' or '['), ..])
            _dotted = new(schema, path.Insert(1, "."));
        else if (_json?.Segments.TrueForAll(static segment => segment is PathSegment.Names { All: [_] }) == true)
            Names = [.. _json.Segments.Select(static segment => ((PathSegment.Names)segment).All[0])];
    }

    public byte[] Bytes { get; }

    /// <summary>The quoted names of a JSON path like <c>$.a.b</c>; null for any other.</summary>
    public ReadOnlyMemory<byte>[]? Names { get; }

    public bool IsKey { get; }

    public bool IsInvalid { get; }

    /// <summary>The matches. A filter is parsed for each document, because it is tied to one budget.</summary>
    public List<JsonItem> Find(JsonItem root) =>
        (_json is { HasFilter: true } ? PathParser.Parse(Bytes, root.Budget) : _json)?.Find(root) is [_, ..] matches
            ? matches
            : _dotted?.Find(root) ?? [];
}
