using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Search.Language;

namespace KvStore.Search.Tests.Language;

/// <summary>An index with a field of each type, and compact notations for queries and replies.</summary>
internal static class Sample
{
    public const string Definition = "PREFIX 1 p: SCHEMA t TEXT INDEXEMPTY u TEXT WEIGHT 0.1 c TAG INDEXEMPTY "
        + "INDEXMISSING num AS n NUMERIC SORTABLE g GEO v VECTOR HNSW 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC IP";

    private const string Parameters = "PARAMS 10 blob abcd nan \0\0\u00c0\u007f two 2 minus -3 odd x}|y*";

    public static IndexSchema Schema { get; } = Create(Definition);

    public static IndexSchema Create(string definition) => SchemaParser.Create(Split($"FT.CREATE i {definition}"));

    public static IRequest Request(string query, string options = "", IndexSchema? schema = null) =>
        SearchRequest.Parse(schema ?? Schema, ["FT.SEARCH", "i", query, .. Split($"DIALECT 2 {Parameters} {options}")]);

    public static string Parse(string query, string options = "") => Print(Request(query, options).Selection.Query);

    public static string[] Split(string line) => line.Split(' ', StringSplitOptions.RemoveEmptyEntries);

    public static string Refusal(Func<object> parse) => Should.Throw<SearchException>(parse).Message;

    /// <summary>The lines of a reply, without the lengths of its strings.</summary>
    public static string Reply(ReplyFormat format, Action<ReplyWriter> write)
    {
        var buffer = new ReplyBuffer(1 << 20);
        var writer = new ReplyWriter(buffer);
        writer.Begin(format);
        write(writer);
        var lines = Encoding.Latin1.GetString(buffer.Written).Split("\r\n")[..^1];
        return string.Join(' ', lines.Where(line => line is not ['$', >= '0' and <= '9', ..]));
    }

    private static string Print(Query query) => query switch
    {
        Query.And q => $"and({Print(q.Parts)})",
        Query.Or q => $"or({Print(q.Parts)})",
        Query.Not q => $"not({Print(q.Part)})",
        Query.Optional q => $"optional({Print(q.Part)})",
        Query.Weighted q => $"{Print(q.Part)}^{q.Weight}",
        Query.Word q => (q.Fields.Count == 2 ? "" : $"{q.Fields.SingleOrDefault()?.Name}:")
            + (q.IsStemmed ? "" : "=") + Print(q.Pattern),
        Query.Phrase q => $"{(q.IsOrdered ? "phrase" : "near")}{q.Slop}({Print(q.Words)})",
        Query.Tag q => $"{{{Print(q.Pattern)}}}",
        Query.Range q => $"[{q.Min} {q.Max}]".Replace("Infinity", "∞", StringComparison.Ordinal),
        Query.Circle q => $"circle({q.Center.Longitude} {q.Center.Latitude} {q.RadiusMeters})",
        Query.VectorRange q => $"within({q.Radius} {q.Epsilon} {q.YieldsDistance})",
        Query.Missing q => $"missing({q.Field.Name})",
        Query.Keys q => $"keys({string.Join(' ', q.Names)})",
        _ => "all",
    };

    private static string Print(IEnumerable<Query> parts) => string.Join(' ', parts.Select(Print));

    private static string Print(Pattern pattern) =>
        pattern.Kind == PatternKind.Exact ? pattern.Text : $"{pattern.Kind}{pattern.MaxEdits:#}<{pattern.Text}>";
}
