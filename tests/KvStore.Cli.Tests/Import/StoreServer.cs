using System.Net;
using System.Net.Sockets;
using System.Text;
using KvStore.Client;
using KvStore.Commands.Tests;
using KvStore.Core.Replication.Messages;
using KvStore.Protocol.Resp;

namespace KvStore.Cli.Tests.Import;

/// <summary>
/// The real commands on a port, for one connection at a time, with a clock that stands still. Text is Latin-1. The
/// limits are low, so that a collection of a few kilobytes counts as large.
/// </summary>
internal sealed class StoreServer : IDisposable
{
    public const int MaxKeyBytes = 200;
    public const int MaxValueBytes = 32 * 1024;

    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TestStore _store;
    private readonly Lock _gate = new();

    // An import blocks a thread of the pool that also serves it here, and the pool adds threads slowly.
    static StoreServer() => ThreadPool.SetMinThreads(Math.Max(16, Environment.ProcessorCount), 1);

    public StoreServer(int maxValueBytes = MaxValueBytes, int databases = 16)
    {
        _store = new(
            RequestLimits.Default with { MaxKeyBytes = MaxKeyBytes, MaxValueBytes = maxValueBytes },
            databases: databases);
        _store.ServerInfo.Data.Target = _store.Replica;
        _listener.Start();
        _ = ServeAsync();
    }

    /// <summary>Sees each command of a client before it runs. Returning false closes the connection instead.</summary>
    public Func<string[], bool> BeforeCommand { get; set; } = static _ => true;

    /// <summary>A reply to send in place of running a command; null to run it.</summary>
    public Func<string[], string?> Intercept { get; set; } = static _ => null;

    public KvRun Kv { get; } = new();

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Serves one more connection at a time. All of them share a session.</summary>
    public void AllowAnotherConnection() => _ = ServeAsync();

    /// <summary>Runs <c>kv</c> against this server.</summary>
    public Task<int> RunAsync(params string[] words) =>
        Kv.RunAsync([.. words, "--at", $"127.0.0.1:{Port}"]);

    public Task<int> ImportAsync(string text, params string[] options) =>
        ImportAsync(Encoding.UTF8.GetBytes(text), options);

    public Task<int> ImportAsync(byte[] input, params string[] options)
    {
        Kv.Input = input;
        return RunAsync(["import", "-", .. options]);
    }

    /// <summary>Runs a command that must succeed.</summary>
    public Reply Call(params string[] words)
    {
        var reader = new ReplyReader();
        lock (_gate)
            reader.Append(Encoding.Latin1.GetBytes(_store.Resp(words)));
        reader.TryRead(out var reply).ShouldBeTrue();
        reply.IsError.ShouldBeFalse(reply.ToString());
        return reply;
    }

    public void Pass(int ms)
    {
        lock (_gate)
            _store.Replica.Advance(_store.Replica.Data.NowMs + ms);
    }

    /// <summary>Describes every key of the first databases exactly, in a fixed order.</summary>
    public List<string> Contents()
    {
        List<string> contents = [];
        for (var database = 3; database >= 0; database--)
        {
            Call("SELECT", $"{database}");
            contents.AddRange(Call("KEYS", "*").Items.Select(Text).Select(key =>
                $"{database} {key} {Call("TYPE", key)} {Call("PEXPIRETIME", key)} {ValueOf(key)}"));
        }
        return [.. contents.Order(StringComparer.Ordinal)];
    }

    public void Dispose()
    {
        _listener.Dispose();
        lock (_gate)
            _store.Dispose();
    }

    private static string Text(Reply reply) => reply.Items.Count > 0 ? $"[{string.Join(',', reply.Items.Select(Text))}]"
        : reply.Kind == ReplyKind.Integer ? reply.ToString()
        : Encoding.Latin1.GetString(reply.Bytes.Span);

    private static string Field(Reply[] pair) => $"{Text(pair[0])}={Text(pair[1])}";

    private string ValueOf(string key) => Call("TYPE", key).ToString() switch
    {
        "string" => Text(Call("GET", key)),
        "list" => Text(Call("LRANGE", key, "0", "-1")),
        "zset" => Text(Call("ZRANGE", key, "0", "-1", "WITHSCORES")),
        "stream" => Text(Call("XINFO", "STREAM", key, "FULL", "COUNT", "0")),
        "set" => string.Join(',', Call("SMEMBERS", key).Items.Select(Text).Order(StringComparer.Ordinal)),
        _ => string.Join(',', Call("HGETALL", key).Items.Chunk(2).Select(Field).Order(StringComparer.Ordinal)),
    };

    private async Task ServeAsync()
    {
        while (true)
        {
            using var client = await _listener.AcceptSocketAsync();
            client.NoDelay = true;
            Call("SELECT", "0");
            try
            {
                await AnswerAsync(client);
            }
            catch (SocketException)
            {
                // kv left without reading its last replies.
            }
        }
    }

    private async Task AnswerAsync(Socket client)
    {
        // A request has the form of a reply.
        var requests = new ReplyReader();
        while (await client.ReceiveAsync(requests.GetMemory(4096)) is > 0 and var count)
        {
            requests.Advance(count);
            var (replies, isOpen) = (new StringBuilder(), true);
            while (isOpen && requests.TryRead(out var request))
            {
                string[] words = [.. request.Items.Select(Text)];
                lock (_gate)
                {
                    isOpen = BeforeCommand(words);
                    // This store has no leader to wait for.
                    var own = words is ["CONSISTENCY", "CONDITIONAL", "leader"] ? "+OK\r\n" : null;
                    replies.Append(isOpen ? own ?? Intercept(words) ?? _store.Resp(words) : "");
                }
            }
            await client.SendAsync(Encoding.Latin1.GetBytes(replies.ToString()));
            if (!isOpen)
                return;
        }
    }
}
