using static KvStore.Client.KvCommands;

namespace KvStore.Client;

/// <summary>Indexes of hashes and JSON documents, and their queries. See docs/guide/search.md.</summary>
public static class KvSearchCommands
{
    /// <summary>Creates an index, or throws if the name is taken. Existing keys are indexed too.</summary>
    public static Task IndexCreateAsync(
        this KvCommands kv, string index, KvSchema schema, CancellationToken cancellation = default) =>
        kv.Write(["FT.CREATE", index, .. schema.ToArguments()], Whole, cancellation);

    /// <summary>Adds fields to an index.</summary>
    public static Task IndexAddFieldsAsync(
        this KvCommands kv, string index, KvField[] fields, CancellationToken cancellation = default)
    {
        var added = fields.SelectMany(static field => field.ToArguments());
        return kv.Write(["FT.ALTER", index, "SCHEMA", "ADD", .. added], Whole, cancellation);
    }

    /// <summary>Drops an index and its aliases, and on request deletes its keys.</summary>
    public static Task IndexDropAsync(
        this KvCommands kv, string index, bool deleteKeys = false, CancellationToken cancellation = default) =>
        kv.Write(deleteKeys ? ["FT.DROPINDEX", index, "DD"] : ["FT.DROPINDEX", index], Whole, cancellation);

    /// <summary>Returns the names of the indexes.</summary>
    public static Task<string[]> IndexListAsync(this KvCommands kv, CancellationToken cancellation = default) =>
        kv.Read<string[]>(["FT._LIST"], static reply => [.. reply.Items.Select(static n => $"{n}")], cancellation);

    /// <summary>Returns the state of an index.</summary>
    public static Task<KvIndexInfo> IndexInfoAsync(
        this KvCommands kv, string index, CancellationToken cancellation = default) =>
        kv.Read(["FT.INFO", index], static reply => new KvIndexInfo(reply), cancellation);

    /// <summary>Creates an alias, or moves it to another index.</summary>
    public static Task IndexSetAliasAsync(
        this KvCommands kv, string alias, string index, CancellationToken cancellation = default) =>
        kv.Write(["FT.ALIASUPDATE", alias, index], Whole, cancellation);

    /// <summary>Deletes an alias.</summary>
    public static Task IndexDeleteAliasAsync(
        this KvCommands kv, string alias, CancellationToken cancellation = default) =>
        kv.Write(["FT.ALIASDEL", alias], Whole, cancellation);

    /// <summary>Returns the distinct values of a tag field.</summary>
    public static Task<KvValue[]> IndexTagValuesAsync(
        this KvCommands kv, string index, string field, CancellationToken cancellation = default) =>
        kv.Read(["FT.TAGVALS", index, field], Values, cancellation);

    /// <summary>Returns a page of the keys that match a query.</summary>
    public static Task<KvSearchResult> SearchAsync(
        this KvCommands kv, string index, KvQuery query, CancellationToken cancellation = default) =>
        kv.Read(["FT.SEARCH", index, .. query.ToArguments()], static reply => new KvSearchResult(reply), cancellation);

    /// <summary>
    /// Returns the keys with the nearest vectors, among those that match a query; by default the 10 nearest of all.
    /// </summary>
    public static Task<IReadOnlyList<KvHit>> SearchNearestAsync(
        this KvCommands kv, string index, string field, ReadOnlySpan<float> vector, KvQuery? query = null,
        CancellationToken cancellation = default)
    {
        var arguments = (query ?? new()).ToNearestArguments(field, KvVectorField.Encode(vector));
        return kv.Read(["FT.SEARCH", index, .. arguments], static r => new KvSearchResult(r).Hits, cancellation);
    }

    /// <summary>Returns the rows of an aggregation. A property is a <see cref="Reply"/>, as it may be a list.</summary>
    public static Task<Dictionary<KvValue, Reply>[]> AggregateAsync(
        this KvCommands kv, string index, KvAggregation aggregation, CancellationToken cancellation = default) =>
        kv.Read(["FT.AGGREGATE", index, .. aggregation.ToArguments()], Rows, cancellation);

    private static Dictionary<KvValue, Reply>[] Rows(Reply reply) =>
        [.. Item(reply, "results").Items.Select(static row => Map(row.Find("extra_attributes") ?? Reply.Null, Whole))];
}
