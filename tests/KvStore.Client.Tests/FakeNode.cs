using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace KvStore.Client.Tests;

/// <summary>
/// A server that greets as a node does, and answers as the test says. It reads requests with
/// the reader of replies: a request is an array of byte strings, too.
/// </summary>
internal sealed class FakeNode : IDisposable
{
    /// <summary>Instead of an answer: the connection ends.</summary>
    public const string Hangup = "hang up";

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly X509Certificate2? _certificate;
    private readonly List<Stream> _connections = [];
    private readonly List<string> _received = [];
    private readonly SemaphoreSlim _more = new(0);

    /// <summary>Starts it.</summary>
    /// <param name="answer">The bytes that answer a request; none for an empty text.</param>
    /// <param name="certificate">With which it speaks TLS.</param>
    public FakeNode(Func<string, string> answer, X509Certificate2? certificate = null)
    {
        _certificate = certificate;
        Answer = answer;
        _listener.Start();
        Endpoint = new KvEndpoint("127.0.0.1", ((IPEndPoint)_listener.LocalEndpoint).Port);
        _ = AcceptAsync();
    }

    public Func<string, string> Answer { get; set; }

    /// <summary>The answer to a greeting.</summary>
    public string Hello { get; set; } = "%0\r\n";

    /// <summary>The answer to PING, by which a client finds out whether the node serves.</summary>
    public string Pong { get; set; } = "+PONG\r\n";

    /// <summary>Unless it is set, the node knows no KVRESUME, as Redis does not.</summary>
    public bool TakesSessions { get; init; }

    public KvEndpoint Endpoint { get; }

    /// <summary>Requests without greetings and PINGs: words between blanks, each byte a character.</summary>
    public IReadOnlyList<string> Received
    {
        get
        {
            lock (_received)
                return [.. _received];
        }
    }

    /// <summary>Completes when so many were received.</summary>
    public async Task ReceivesAsync(int count)
    {
        while (Received.Count < count)
            await _more.WaitAsync();
    }

    /// <summary>How many connections there were.</summary>
    public int Connections
    {
        get
        {
            lock (_connections)
                return _connections.Count;
        }
    }

    /// <summary>Sends bytes that no client has asked for to all clients.</summary>
    public void Push(string bytes)
    {
        lock (_connections)
        {
            foreach (var connection in _connections)
                connection.Write(Encoding.Latin1.GetBytes(bytes));
        }
    }

    /// <summary>Ends all connections, and takes no more.</summary>
    public void Dispose()
    {
        _listener.Dispose();
        _more.Dispose();
        lock (_connections)
            _connections.ForEach(static c => c.Dispose());
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                _ = ServeAsync(new NetworkStream(await _listener.AcceptSocketAsync(), ownsSocket: true));
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The node is gone.
        }
    }

    private async Task ServeAsync(Stream plain)
    {
        var requests = new ReplyReader();
        try
        {
            await using var connection = _certificate is null ? plain : new SslStream(plain);
            if (connection is SslStream secure)
                await secure.AuthenticateAsServerAsync(_certificate!);
            lock (_connections)
                _connections.Add(connection);
            for (int count; (count = await connection.ReadAsync(requests.GetMemory())) > 0;)
            {
                requests.Advance(count);
                while (requests.TryRead(out var request))
                {
                    var words = request.Items.Select(static word => Encoding.Latin1.GetString(word.Bytes.Span));
                    var answer = AnswerTo(string.Join(' ', words));
                    if (answer == Hangup)
                        return;
                    await connection.WriteAsync(Encoding.Latin1.GetBytes(answer));
                }
            }
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // The client is gone.
        }
    }

    private string AnswerTo(string request)
    {
        if (request.StartsWith("HELLO", StringComparison.Ordinal))
            return Hello;
        if (request == "PING")
            return Pong;
        if (!TakesSessions && request.StartsWith("KVRESUME", StringComparison.Ordinal))
            return "-ERR unknown command 'KVRESUME'\r\n";
        lock (_received)
            _received.Add(request);
        _more.Release();
        return Answer(request);
    }
}
