using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace KvStore.Cli.Tests.Buckets;

/// <summary>HTTP on loopback for a bucket that a test plays: one request for each connection, one at a time.</summary>
internal sealed class BucketServer : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly Func<BucketRequest, BucketReply?> _answer;
    private readonly Task _serving;

    /// <summary>Starts to serve. Where the answer is null, the connection is closed without one.</summary>
    public BucketServer(Func<BucketRequest, BucketReply?> answer)
    {
        _answer = answer;
        _listener.Start();
        _serving = ServeAsync();
    }

    public string Url => $"http://{_listener.LocalEndpoint}";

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
        var line = await reader.ReadLineAsync(_stop.Token) ?? "";
        var headers = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        while ((await reader.ReadLineAsync(_stop.Token))?.Split(": ", 2) is [var name, var value])
            headers[name] = value;
        if (headers.ContainsKey("Expect"))
            await SendAsync("HTTP/1.1 100 Continue\r\n\r\n");
        var body = new char[int.Parse(headers.GetValueOrDefault("Content-Length", "0"), CultureInfo.InvariantCulture)];
        if (body.Length > 0)
            await reader.ReadBlockAsync(body, _stop.Token);

        if (_answer(new(line, headers, Encoding.Latin1.GetBytes(body))) is not { } reply)
            return;
        await SendAsync($"HTTP/1.1 {reply.Status}\r\nConnection: close\r\nETag: \"a-1\"\r\n{reply.Headers}");
        await SendAsync(string.Create(CultureInfo.InvariantCulture, $"Content-Length: {reply.Body.Length}\r\n\r\n"));
        reply.BeforeBody?.Invoke();
        await SendAsync(reply.Body);

        ValueTask SendAsync(string text) => stream.WriteAsync(Encoding.ASCII.GetBytes(text), _stop.Token);
    }
}

internal sealed record BucketRequest(string Line, Dictionary<string, string> Headers, byte[] Body)
{
    public string Method => Line.Split(' ')[0];

    public bool Has(string parameter) => Line.Contains(parameter, StringComparison.Ordinal);
}

internal sealed record BucketReply(string Body = "", string Status = "200 OK")
{
    public static BucketReply Upload { get; } = new("<Result><UploadId>1</UploadId></Result>");

    /// <summary>More lines, each with its end.</summary>
    public string Headers { get; init; } = "";

    public Action? BeforeBody { get; init; }

    public static BucketReply Error(int status, string code) =>
        new($"<Error><Code>{code}</Code><Message>{code}</Message></Error>", $"{status} {code}");
}
