using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace KvStore.Host.Web;

/// <summary>The page: one file, in the program. A browser runs its script and its style, and nothing else.</summary>
internal sealed class WebPage
{
    private readonly byte[] _html;
    private readonly string _policy;

    internal WebPage(string source)
    {
        // A browser turns CRLF into LF before it hashes, and a checkout on Windows may have CRLF.
        var html = source.ReplaceLineEndings("\n");
        _html = Encoding.UTF8.GetBytes(html);
        _policy = "default-src 'none'; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
            + $"frame-ancestors 'none'; script-src {Hash(html, "script")}; style-src {Hash(html, "style")}";
    }

    public static WebPage Instance { get; } = new(ReadSource());

    public Task WriteAsync(HttpResponse response)
    {
        response.ContentType = "text/html; charset=utf-8";
        response.Headers.ContentSecurityPolicy = _policy;
        return response.Body.WriteAsync(_html).AsTask();
    }

    private static string ReadSource()
    {
        using var stream = typeof(WebPage).Assembly.GetManifestResourceStream("page.html")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }

    // A browser runs what stands between the tags only where its hash is named.
    private static string Hash(string html, string tag)
    {
        var start = html.IndexOf($"<{tag}>", StringComparison.Ordinal) + tag.Length + 2;
        var content = html[start..html.IndexOf($"</{tag}>", StringComparison.Ordinal)];
        return $"'sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(content)))}'";
    }
}
