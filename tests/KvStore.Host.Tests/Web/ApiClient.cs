using System.Net.Http.Headers;
using System.Net.Security;
using System.Text;
using System.Text.Json;

namespace KvStore.Host.Tests.Web;

/// <summary>Calls the API. A path without a leading slash is below <c>/api/v1/</c>.</summary>
internal sealed class ApiClient : IDisposable
{
    private readonly HttpClient _http;

    public ApiClient(string origin, string? login = null, SslClientAuthenticationOptions? tls = null)
    {
        _http = new(new SocketsHttpHandler { UseProxy = false, UseCookies = false, SslOptions = tls ?? new() })
        {
            BaseAddress = new Uri($"{origin}/api/v1/"),
        };
        if (login is not null)
            Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(login)));
    }

    /// <summary>Sent with every request.</summary>
    public HttpRequestHeaders Headers => _http.DefaultRequestHeaders;

    public Task<ApiAnswer> GetAsync(string path) => SendAsync("GET", path);

    public Task<ApiAnswer> PutAsync(string path, string value) => SendAsync("PUT", path, new StringContent(value));

    public Task<ApiAnswer> PostAsync(string path, string json, CancellationToken cancellation = default) =>
        SendAsync("POST", path, new StringContent(json, Encoding.UTF8, "application/json"), cancellation);

    /// <summary>Runs commands whose words are separated by spaces, and returns their replies as JSON.</summary>
    public async Task<string> RunAsync(params string[] commands)
    {
        var answer = await PostAsync("commands", Pipeline(commands));
        answer.Status.ShouldBe(200, answer.Text);
        return answer["replies"];
    }

    public static string Pipeline(params string[] commands) =>
        JsonSerializer.Serialize(new { commands = commands.Select(static command => command.Split(' ')) });

    public async Task<ApiAnswer> SendAsync(
        string method, string path, HttpContent? body = null, CancellationToken cancellation = default)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body };
        using var response = await _http.SendAsync(request, cancellation);
        var bytes = await response.Content.ReadAsByteArrayAsync(cancellation);
        return new((int)response.StatusCode, bytes, response.Headers);
    }

    public void Dispose() => _http.Dispose();
}

internal sealed record ApiAnswer(int Status, byte[] Body, HttpResponseHeaders Headers)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public JsonElement Json => JsonElement.Parse(Body);

    /// <summary>The status, and an error's code: <c>204</c> or <c>404 NOTFOUND</c>.</summary>
    public string Outcome => Status < 400 ? $"{Status}" : $"{Status} {(Body.Length > 0 ? this["code"] : "")}";

    /// <summary>A property: the text of a string, or the JSON of anything else. Null is empty.</summary>
    public string this[string name] => Json.GetProperty(name).ToString();
}
