using System.Globalization;
using KvStore.Client;
using KvStore.Hosting.Web.Access;

namespace KvStore.Hosting.Web.Api;

/// <summary>A string, the text of a JSON document, a module's figures, or one page of a collection.</summary>
/// <param name="Length">The bytes of a string, or the members of the whole collection.</param>
/// <param name="Value">The string, or an array of members; null for a string that is too long.</param>
/// <param name="Cursor">Where the next page starts; null after the last one.</param>
internal sealed record ValuePage(long Length, object? Value, string? Cursor)
{
    /// <summary>Pairs of a time and a number, for a value that can be plotted; otherwise null.</summary>
    public IEnumerable<IEnumerable<Reply>>? Points { get; init; }

    /// <summary>The minimum and the maximum behind each of the <see cref="Points"/>.</summary>
    public IEnumerable<IEnumerable<Reply>>? Bounds { get; init; }

    /// <summary>A table of what a module's value holds; null if it has none.</summary>
    public object? Contents { get; init; }

    /// <summary>
    /// Reads about <paramref name="count"/> members; returns null if the key does not exist. Only a stream heeds
    /// <paramref name="isNewestFirst"/>.
    /// </summary>
    public static async Task<ValuePage?> ReadAsync(
        StoreConnection store, KvValue key, string type, string? cursor, long count, bool isNewestFirst) => type switch
    {
        "string" => await StringAsync(store, key),
        "hash" => await ScanAsync(store, ["HLEN", key], ["HSCAN", key, cursor ?? "0", "COUNT", count], isPairs: true),
        "set" => await ScanAsync(store, ["SCARD", key], ["SSCAN", key, cursor ?? "0", "COUNT", count], isPairs: false),
        "list" => await RangeAsync(store, ["LLEN", key], ["LRANGE", key], [], cursor, count),
        "zset" => await RangeAsync(store, ["ZCARD", key], ["ZRANGE", key], ["WITHSCORES"], cursor, count),
        "stream" => await StreamAsync(store, key, cursor, count, isNewestFirst),
        "ReJSON-RL" => Whole(await store.AskAsync("JSON.GET", key)),
        _ => ModuleRoutes.ViewOf(type) is { } view ? await ModuleRoutes.ReadAsync(store, key, view) : null,
    };

    private static async Task<ValuePage?> StringAsync(StoreConnection store, KvValue key)
    {
        // A user who may not ask for the length still gets the value.
        if (await store.SendAsync([["STRLEN", key]]) is [{ IsError: false } length]
            && length.Integer > StoreConnection.MaxReplyBytes)
            return new(length.Integer, Value: null, Cursor: null);
        return Whole(await store.AskAsync("GET", key));
    }

    private static ValuePage? Whole(Reply value) =>
        value.Kind == ReplyKind.Null ? null : new(value.Bytes.Length, value, Cursor: null);

    private static async Task<ValuePage> ScanAsync(
        StoreConnection store, KvValue[] length, KvValue[] scan, bool isPairs)
    {
        var page = await store.AskAsync(scan);
        var (next, items) = (page.Items[0].ToString(), page.Items[1].Items);
        return new((await store.AskAsync(length)).Integer, isPairs ? items.Chunk(2) : items, next == "0" ? null : next);
    }

    private static async Task<ValuePage> RangeAsync(
        StoreConnection store, KvValue[] length, KvValue[] range, KvValue[] options, string? cursor, long count)
    {
        if (!uint.TryParse(cursor ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var start))
            throw ApiException.Invalid("the cursor is not one that this key returned");
        var end = start + count;
        var page = await store.AskAsync([.. range, (long)start, end - 1, .. options]);
        var total = (await store.AskAsync(length)).Integer;
        return new(total, page, end < total ? end.ToString(CultureInfo.InvariantCulture) : null);
    }

    private static async Task<ValuePage> StreamAsync(
        StoreConnection store, KvValue key, string? cursor, long count, bool isNewestFirst)
    {
        KvValue[] range = isNewestFirst ? ["XREVRANGE", key, cursor ?? "+", "-"] : ["XRANGE", key, cursor ?? "-", "+"];
        // The extra entry is the first of the next page.
        var entries = (await store.AskAsync([.. range, "COUNT", count + 1])).Items;
        return new(
            (await store.AskAsync("XLEN", key)).Integer,
            entries.Take((int)count).Select(static e => new object[] { e.Items[0], e.Items[1].Items.Chunk(2) }),
            entries.Count > count ? entries[^1].Items[0].ToString() : null);
    }
}
