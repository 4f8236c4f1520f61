using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace KvStore.Cli.Tests.Buckets;

/// <summary>A bucket on loopback that, like one with Object Lock, refuses an upload without its MD5.</summary>
[SuppressMessage("Security", "CA5351", Justification = "S3 defines this checksum.")]
internal sealed class LockedBucket : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _serving;

    public LockedBucket()
    {
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

    public long StoredBytes { get; private set; }

    /// <summary>Runs between the head and the body of the reply that completes a multipart upload.</summary>
    public Action OnCompleting { get; init; } = static () => { };

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _serving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task ServeAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptTcpClientAsync(_stop.Token);
            // The client may have given up.
            await AnswerAsync(client.GetStream()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task AnswerAsync(NetworkStream stream)
    {
        using var reader = new StreamReader(stream, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        var request = await reader.ReadLineAsync(_stop.Token) ?? "";
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while ((await reader.ReadLineAsync(_stop.Token))?.Split(": ", 2) is [var name, var value])
            headers[name] = value;
        if (headers.ContainsKey("Expect"))
            await SendAsync("HTTP/1.1 100 Continue\r\n\r\n");
        var body = new char[int.Parse(headers.GetValueOrDefault("Content-Length", "0"), CultureInfo.InvariantCulture)];
        if (body.Length > 0)
            await reader.ReadBlockAsync(body, _stop.Token);

        var digest = Convert.ToBase64String(MD5.HashData(Encoding.Latin1.GetBytes(body)));
        var isUpload = request.StartsWith("PUT", StringComparison.Ordinal);
        var isRefused = isUpload && headers.GetValueOrDefault("Content-MD5") != digest;
        StoredBytes += isUpload && !isRefused ? body.Length : 0;
        var reply = isRefused ? "<Error><Code>InvalidRequest</Code><Message>Content-MD5 is required</Message></Error>"
            : request.StartsWith("POST", StringComparison.Ordinal) ? "<Result><UploadId>1</UploadId></Result>"
            : "";
        var status = isRefused ? "400 Bad Request" : "200 OK";
        await SendAsync($"HTTP/1.1 {status}\r\nConnection: close\r\nETag: \"a-1\"\r\n");
        await SendAsync(string.Create(CultureInfo.InvariantCulture, $"Content-Length: {reply.Length}\r\n\r\n"));
        if (reply.Length > 0 && !isUpload && request.Contains("uploadId=", StringComparison.Ordinal))
            OnCompleting();
        await SendAsync(reply);

        ValueTask SendAsync(string text) => stream.WriteAsync(Encoding.ASCII.GetBytes(text), _stop.Token);
    }
}
