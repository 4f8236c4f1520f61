using System.Globalization;
using System.Text.Json;
using KvStore.Hosting.Web.Access;
using KvStore.Node.Observation;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Hosting.Web.Api;

/// <summary>One request to the API: its parameters, its body, and its connection to the store.</summary>
internal sealed class ApiRequest(HttpContext http, ApiAccess access) : IAsyncDisposable
{
    /// <summary>Room for a value of 8 MiB in base64.</summary>
    public const int MaxBodyBytes = 16 << 20;

    /// <summary>A parsed token takes up to fifty times the memory of its text.</summary>
    public const int MaxJsonTokens = 200_000;

    private const int ReadBytes = 16 * 1024;

    private readonly IBufferClaim? _claim = access.ClaimBuffer();
    private StoreConnection? _store;
    private bool _keepsStore;

    public HttpContext Http => http;

    /// <summary>The connection of the request's user; the same for each call.</summary>
    public async Task<StoreConnection> ConnectAsync()
    {
        _store ??= await access.ConnectAsync(http);
        (_store.Claim, _store.IsRepeatable) = (_claim, HttpMethods.IsGet(http.Request.Method));
        return _store;
    }

    /// <summary>The connection, with the query's <c>db</c> and <c>consistency</c> applied.</summary>
    public async Task<StoreConnection> ConnectToDatabaseAsync()
    {
        var store = await ConnectAsync();
        if (Number("db", 0) is not 0 and var database)
            await store.AskAsync("SELECT", database);
        if (Text("consistency") is { } levels)
            await store.AskAsync(["CONSISTENCY", .. levels.Split(' ')]);
        return store;
    }

    /// <summary>The same for commands that leave no state in the connection, so that it can be kept.</summary>
    public Task<StoreConnection> ConnectForKeysAsync()
    {
        _keepsStore = Number("db", 0) == 0 && Text("consistency") is null;
        return ConnectToDatabaseAsync();
    }

    /// <summary>A parameter of the query; null if it is missing or empty.</summary>
    public string? Text(string name) => http.Request.Query[name].ToString() is { Length: > 0 } text ? text : null;

    /// <summary>A whole number in the query.</summary>
    /// <exception cref="ApiException">It is not a number in the range.</exception>
    public long Number(string name, long fallback, long min = 0, long max = long.MaxValue) =>
        Text(name) is not { } text ? fallback
        : long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) && n >= min && n <= max ? n
        : throw ApiException.Invalid(
            $"{name} must be a whole number {(max == long.MaxValue ? $"of at least {min}" : $"from {min} to {max}")}");

    /// <summary>Reads the body.</summary>
    /// <exception cref="ApiException">It is too large.</exception>
    public async Task<ReadOnlyMemory<byte>> ReadBodyAsync(int maxBytes = MaxBodyBytes)
    {
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = maxBytes;
        using var body = new MemoryStream();
        try
        {
            var chunk = new byte[Math.Clamp(http.Request.ContentLength ?? ReadBytes, 1, ReadBytes)];
            while (await http.Request.Body.ReadAsync(chunk, http.RequestAborted) is > 0 and var length)
            {
                await body.WriteAsync(chunk.AsMemory(0, length), http.RequestAborted);
                if (_claim is not null)
                    await _claim.CoverAsync(body.Length, http.RequestAborted);
            }
        }
        catch (BadHttpRequestException error) when (error.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            throw new ApiException("TOOLARGE", $"the request's body exceeds {maxBytes} bytes");
        }
        return body.GetBuffer().AsMemory(0, (int)body.Length);
    }

    /// <summary>Reads a JSON object. An HTML form cannot forge a request with that media type.</summary>
    /// <exception cref="ApiException">The body is something else.</exception>
    public async Task<JsonElement> ReadJsonAsync(int maxBytes = MaxBodyBytes)
    {
        if (!http.Request.HasJsonContentType())
            throw new ApiException("MEDIATYPE", "the body must be JSON, with Content-Type: application/json");
        var body = await ReadBodyAsync(maxBytes);
        try
        {
            var root = Parse(body.Span.StartsWith("\uFEFF"u8) ? body.Span[3..] : body.Span);
            return root.ValueKind == JsonValueKind.Object ? root : throw ApiException.Invalid("expected a JSON object");
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw ApiException.Invalid($"the body is not valid JSON: {error.Message}");
        }
    }

    /// <summary>Answers with JSON.</summary>
    public Task WriteAsync<T>(T body) => http.Response.WriteAsJsonAsync(body, StoreJson.Options, http.RequestAborted);

    /// <summary>Adds a line to an answer in JSON Lines.</summary>
    public Task WriteLineAsync<T>(T line) =>
        http.Response.WriteAsync(JsonSerializer.Serialize(line, StoreJson.Options) + "\n", http.RequestAborted);

    public ValueTask DisposeAsync()
    {
        _claim?.Dispose();
        if (_store is null)
            return ValueTask.CompletedTask;
        _store.Claim = null;
        return _keepsStore && http.Features.Get<KeptConnection>() is { } kept
            ? kept.KeepAsync(_store)
            : _store.DisposeAsync();
    }

    private static JsonElement Parse(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json);
        for (var tokens = 1; reader.Read(); tokens++)
        {
            if (tokens > MaxJsonTokens)
                throw new ApiException("TOOLARGE", $"the request's body has more than {MaxJsonTokens} JSON tokens");
            // Half of a surrogate pair throws here, instead of in any later lookup or comparison.
            if (reader.ValueIsEscaped)
                _ = reader.GetString();
        }
        return JsonElement.Parse(json);
    }
}
