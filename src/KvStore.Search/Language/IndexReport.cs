using System.Globalization;
using System.Text;
using KvStore.Protocol.Resp;
using KvStore.Search.Model;
using Pairs = System.Collections.Generic.List<(string Name, object? Value)>;

namespace KvStore.Search.Language;

/// <summary>The state of an index. Its bytes include those of vectors, and its progress goes from 0 to 1.</summary>
internal sealed record IndexFigures(
    long Documents, long Terms, long Bytes, long VectorBytes, double Progress, long Failures, string? LastFailure,
    string? LastFailedKey, long Uses, long Unlinked = 0);

/// <summary>
/// Writes the reply to FT.INFO. The order matters: node-redis 4 reads everything up to the stop words by position, as
/// RedisVL does the definition and attributes. So figures of RediSearch's own structures are present, as 0 or empty.
/// </summary>
internal static class IndexReport
{
    private const double Megabyte = 1 << 20;

    public static void Write(ReplyWriter reply, IndexSchema schema, IndexFigures figures) => WriteValue(reply, new Pairs
    {
        ("index_name", schema.Name),
        ("index_options", Options(schema.Hints)),
        ("index_definition", Definition(schema)),
        ("attributes", schema.Fields.Select(field => Attribute(field, reply.Format)).ToArray()),
        ("num_docs", figures.Documents),
        ("max_doc_id", figures.Documents),
        ("num_terms", figures.Terms),
        ("num_records", 0),
        ("inverted_sz_mb", (figures.Bytes - figures.VectorBytes) / Megabyte),
        ("vector_index_sz_mb", figures.VectorBytes / Megabyte),
        ("total_inverted_index_blocks", 0),
        ("offset_vectors_sz_mb", 0.0),
        ("doc_table_size_mb", 0.0),
        ("sortable_values_size_mb", 0.0),
        ("key_table_size_mb", 0.0),
        ("records_per_doc_avg", 0.0),
        ("bytes_per_record_avg", 0.0),
        ("offsets_per_term_avg", 0.0),
        ("offset_bits_per_record_avg", 0.0),
        ("hash_indexing_failures", figures.Failures),
        ("indexing", figures.Progress < 1 ? 1 : 0),
        ("percent_indexed", figures.Progress),
        ("gc_stats", new Pairs()),
        ("cursor_stats", new Pairs()),
        ("stopwords_list", schema.StopWords),
        ("total_index_memory_sz_mb", figures.Bytes / Megabyte),
        ("number_of_uses", figures.Uses),
        ("Index Errors", new Pairs
        {
            ("indexing failures", figures.Failures),
            ("last indexing error", figures.LastFailure ?? "N/A"),
            ("last indexing error key", figures.LastFailedKey ?? "N/A"),
        }),
        ("unlinked_vectors", figures.Unlinked),
    });

    private static string[] Options(IndexHints hints) =>
        [.. Enum.GetValues<IndexHints>().Where(hint => (hints & hint) != IndexHints.None).Select(Keywords.Of)];

    // Redis.OM takes an index for outdated if it reports a language that the model does not name.
    private static Pairs Definition(IndexSchema schema) =>
    [
        ("key_type", schema.IsJson ? "JSON" : "HASH"),
        ("prefixes", schema.Prefixes),
        ("filter", schema.Filter),
        ("default_language", schema.Language == "english" ? null : schema.Language),
        ("language_field", schema.LanguageField),
        ("default_score", schema.Score),
        ("score_field", schema.ScoreField),
    ];

    private static object Attribute(Field field, ReplyFormat format)
    {
        Pairs pairs = [("identifier", field.Path), ("attribute", field.Name), ("type", Keywords.Of(field.Type))];
        if (field.Type == FieldType.Text)
            pairs.Add(("WEIGHT", field.Weight));
        if (field.Type == FieldType.Tag)
            pairs.Add(("SEPARATOR", $"{field.Separator}"));
        if (field.Vector is { } vector)
        {
            pairs.AddRange(("algorithm", vector.IsHnsw ? "HNSW" : "FLAT"), ("data_type", Keywords.Of(vector.Type)));
            pairs.AddRange(("dim", vector.Dimensions), ("distance_metric", Keywords.Of(vector.Metric)));
            if (vector.IsHnsw)
                pairs.AddRange(("M", vector.M), ("ef_construction", vector.EfConstruction));
        }
        (string Name, bool IsSet)[] all =
        [
            ("CASESENSITIVE", field.IsCaseSensitive), ("SORTABLE", field.IsSortable), ("UNF", field.IsUnnormalized),
            ("NOSTEM", !field.IsStemmed), ("NOINDEX", !field.IsIndexed), ("WITHSUFFIXTRIE", field.HasSuffixHint),
            ("INDEXEMPTY", field.IndexesEmpty), ("INDEXMISSING", field.IndexesMissing),
        ];
        string[] flags = [.. all.Where(flag => flag.IsSet).Select(flag => flag.Name)];
        if (format != ReplyFormat.Resp3)
            return pairs.SelectMany(pair => new[] { pair.Name, pair.Value }).Concat(flags).ToArray();
        pairs.Add(("flags", flags));
        return pairs;
    }

    private static void WriteValue(ReplyWriter reply, object? value)
    {
        switch (value)
        {
            case Pairs pairs:
                pairs.RemoveAll(pair => pair.Value is null);
                reply.Map(pairs.Count);
                foreach (var pair in pairs)
                {
                    reply.Simple(Encoding.ASCII.GetBytes(pair.Name));
                    WriteValue(reply, pair.Value);
                }
                break;
            case IReadOnlyList<object> items:
                reply.Array(items.Count);
                foreach (var item in items)
                    WriteValue(reply, item);
                break;
            case double number:
                // The shortest form, because Redis.OM compares a weight with the text that it sent.
                reply.Double(Encoding.ASCII.GetBytes(number.ToString("g", CultureInfo.InvariantCulture)));
                break;
            case string text:
                reply.Bytes(text);
                break;
            default:
                reply.Integer(Convert.ToInt64(value, CultureInfo.InvariantCulture));
                break;
        }
    }
}
