using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Client;

namespace KvStore.Cli.Tests.Import.Redis;

/// <summary>Makes a <see cref="FakeNode"/> look like another server, by answering some commands in its place.</summary>
internal sealed class ReplyingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly FakeNode _node;

    public ReplyingProxy(FakeNode node)
    {
        _node = node;
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Raw replies, by the start of the command, whose words are joined by spaces.</summary>
    public Dictionary<string, string> Replies { get; } = [];

    public List<string> Commands { get; } = [];

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptSocketAsync());
    }

    // A request is an array, so the reader of replies can find its end.
    private async Task ServeAsync(Socket accepted)
    {
        using var client = accepted;
        using var node = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.NoDelay = true;
        await node.ConnectAsync(IPAddress.Loopback, _node.TcpPort);
        var (requests, buffer) = (new ReplyReader(), new byte[64 * 1024]);
        for (int count; (count = await client.ReceiveAsync(buffer)) > 0;)
        {
            requests.Append(buffer.AsSpan(0, count));
            while (requests.TryRead(out var request))
                await AnswerAsync([.. request.Items.Select(static word => Encoding.Latin1.GetString(word.Bytes.Span))]);
        }

        async Task AnswerAsync(string[] words)
        {
            var command = string.Join(' ', words);
            lock (Commands)
                Commands.Add(command);
            if (Replies.FirstOrDefault(pair => command.StartsWith(pair.Key, StringComparison.Ordinal)).Value is { } own)
            {
                await client.SendAsync(Encoding.Latin1.GetBytes(own));
                return;
            }
            var encoded = $"*{words.Length}\r\n{string.Concat(words.Select(static w => $"${w.Length}\r\n{w}\r\n"))}";
            await node.SendAsync(Encoding.Latin1.GetBytes(encoded));
            for (var replies = new ReplyReader(); !replies.TryRead(out _);)
            {
                var received = buffer.AsMemory(0, await node.ReceiveAsync(buffer));
                replies.Append(received.Span);
                await client.SendAsync(received);
            }
        }
    }
}
