using System.Text;
using System.Web;
using KvStore.Client;
using KvStore.Hosting.Web.Access;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Hosting.Web.Api;

/// <summary>Lists keys, and gets, puts and deletes one.</summary>
internal static class KeyRoutes
{
    private const int DefaultCount = 100;
    private const int MaxCount = 1000;

    /// <summary>Bounds a search for a rare pattern. The client continues with the cursor.</summary>
    private const int MaxScans = 200;

    private const string KeyPath = ApiRouter.Prefix + "/keys/";
    private const string RawType = "application/octet-stream";

    public static void MapTo(ApiRouter api)
    {
        api.MapGet("/keys", ListAsync);
        api.MapGet("/types", ModuleRoutes.ListAsync);
        // A URL's path cannot hold every key: clients remove ".." from it, and it may not contain a zero byte.
        foreach (var path in (string[])["/keys/{**key}", "/key"])
        {
            api.MapGet(path, GetAsync);
            api.Map(HttpMethods.Put, path, PutAsync);
            api.Map(HttpMethods.Delete, path, DeleteAsync);
        }
    }

    private static async Task ListAsync(ApiRequest request)
    {
        var count = request.Number("count", DefaultCount, 1, MaxCount);
        KvValue[] filter =
        [
            "MATCH", QueryBytes(request, "match") is { Length: > 0 } match ? match : "*",
            .. request.Text("type") is { } type ? ["TYPE", type] : Array.Empty<KvValue>(),
        ];
        var store = await request.ConnectForKeysAsync();
        var (cursor, keys) = (request.Text("cursor") ?? "0", new List<KvValue>());
        for (var scans = 0; scans == 0 || (scans < MaxScans && cursor != "0" && keys.Count < count); scans++)
        {
            var page = await store.AskAsync(["SCAN", cursor, "COUNT", count, .. filter]);
            cursor = page.Items[0].ToString();
            keys.AddRange(page.Items[1].Items.Select(static key => key.Value));
        }
        var details = await store.SendAsync([.. keys.SelectMany(static k => (KvValue[][])[["TYPE", k], ["PTTL", k]])]);
        // The user may see a key's name without the permission to read it.
        var lines = keys.Zip(details.Chunk(2), static (key, pair) => new KeyLine(
            key, pair[0].IsError ? null : pair[0].ToString(), pair[1].IsError ? null : TtlOf(pair[1])));
        await request.WriteAsync(new
        {
            Keys = lines.Where(static line => line.Type != "none"),
            Cursor = cursor == "0" ? null : cursor,
        });
    }

    private static async Task GetAsync(ApiRequest request)
    {
        var (key, count) = (KeyOf(request), request.Number("count", DefaultCount, 1, MaxCount));
        var store = await request.ConnectForKeysAsync();
        var response = request.Http.Response;
        if (PrefersRaw(request.Http.Request))
        {
            var value = await store.AskAsync("GET", key);
            response.ContentType = value.Kind == ReplyKind.Null ? throw NotFound() : RawType;
            response.Headers.ContentDisposition = "attachment";
            await response.Body.WriteAsync(value.Bytes, request.Http.RequestAborted);
            return;
        }
        var details = await store.SendAsync([["TYPE", key], ["PTTL", key]]);
        var type = ApiException.ThrowIfError(details[0]).ToString();
        var page = await ValuePage.ReadAsync(store, key, type, request.Text("cursor"), count, IsNewestFirst(request))
            ?? throw NotFound();
        var ttl = TtlOf(ApiException.ThrowIfError(details[1]));
        var body = new OrderedDictionary<string, object?>(StringComparer.Ordinal)
        {
            ["key"] = (KvValue)key,
            ["type"] = type,
            ["ttlMs"] = ttl,
            ["length"] = page.Length,
            ["value"] = page.Value,
            ["cursor"] = page.Cursor,
        };
        if (page.Points is not null)
            (body["points"], body["bounds"]) = (page.Points, page.Bounds);
        if (page.Contents is not null)
            body["contents"] = page.Contents;
        await request.WriteAsync(body);
    }

    private static async Task PutAsync(ApiRequest request)
    {
        var key = KeyOf(request);
        KvValue[] expiry = request.Number("ttlMs", 0, min: 1) is > 0 and var ttl ? ["PX", ttl] : [];
        var value = await request.ReadBodyAsync();
        await (await request.ConnectForKeysAsync()).AskAsync(["SET", key, value, .. expiry]);
        request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task DeleteAsync(ApiRequest request)
    {
        var key = KeyOf(request);
        var deleted = await (await request.ConnectForKeysAsync()).AskAsync("DEL", key);
        request.Http.Response.StatusCode = deleted.Integer == 0 ? throw NotFound() : StatusCodes.Status204NoContent;
    }

    // The most specific range that matches a type gives its quality (RFC 9110, section 12.5.1). Of two equally good
    // types, the one that is named more exactly wins, and then JSON.
    private static bool PrefersRaw(HttpRequest request)
    {
        var ranges = request.GetTypedHeaders().Accept;
        (double Quality, int Exactness) Rank(string type) => ranges
            .Select(range => (
                Quality: range.Quality ?? 1,
                Exactness: Array.IndexOf(["*/*", "application/*", type], $"{range.MediaType}".ToLowerInvariant())))
            .Where(static rank => rank.Exactness >= 0)
            .DefaultIfEmpty()
            .MaxBy(static rank => rank.Exactness);
        var raw = Rank(RawType);
        return raw.Quality > 0 && raw.CompareTo(Rank("application/json")) > 0;
    }

    private static bool IsNewestFirst(ApiRequest request) => request.Text("order") switch
    {
        null or "oldest" => false,
        "newest" => true,
        _ => throw ApiException.Invalid("order must be oldest or newest"),
    };

    private static ApiException NotFound() => new("NOTFOUND", "no such key");

    private static long? TtlOf(Reply ttl) => ttl.Integer < 0 ? null : ttl.Integer;

    // ASP.NET Core decodes a URL as UTF-8 text, but a key is bytes.
    private static byte[] KeyOf(ApiRequest request)
    {
        var path = request.Http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0];
        // A target in absolute form starts with the scheme and the host (RFC 9112, section 3.2.2).
        if (!path.StartsWith('/'))
            path = "/" + path.Split('/', 4)[^1];
        if (path.Length > KeyPath.Length && path.StartsWith(KeyPath, StringComparison.OrdinalIgnoreCase))
            return Decode(path[KeyPath.Length..].Replace("+", "%2B", StringComparison.Ordinal));
        return QueryBytes(request, "name")
            ?? throw ApiException.Invalid($"name the key: {KeyPath}KEY or {ApiRouter.Prefix}/key?name=KEY");
    }

    private static byte[]? QueryBytes(ApiRequest request, string name) =>
        (request.Http.Request.QueryString.Value ?? "").TrimStart('?').Split('&')
            .Where(pair => pair.StartsWith(name + "=", StringComparison.Ordinal))
            .Select(pair => Decode(pair[(name.Length + 1)..]))
            .FirstOrDefault();

    private static byte[] Decode(string text) => HttpUtility.UrlDecodeToBytes(Encoding.Latin1.GetBytes(text));

    private sealed record KeyLine(KvValue Key, string? Type, long? TtlMs);
}
