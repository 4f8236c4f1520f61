using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>
/// Requests of 50 connections from one thread, for what redis-benchmark can't send: other protocols, and transactions.
/// All connections send, and then all are read, so the rate is lower than redis-benchmark's.
/// </summary>
/// <param name="Kind">What the results call the requests.</param>
/// <param name="Compose">One request, from a number below <see cref="Keys"/>.</param>
/// <param name="ReplyLines">How many lines answer it.</param>
internal sealed record LineLoad(string Kind, Func<int, string> Compose, int ReplyLines = 1) : ILoad
{
    private const int Keys = 100_000;
    private static readonly string Value = new('0', 64);

    public int Requests { get; init; } = 400_000;

    public int Clients { get; init; } = 50;

    /// <summary>A command that each connection sends once it has its replies; null for none.</summary>
    public string? Then { get; init; }

    /// <summary>Requests under way on each connection.</summary>
    public int Pipeline { get; init; } = 16;

    public string Name => $"{Kind} P={Pipeline}, {(Clients == 1 ? "one client" : "one thread")}";

    public static LineLoad RedisSet { get; } = new("SET", static n => Resp("SET", Key(n), Value));

    /// <summary>A write that is acknowledged once a replica has it. Both commands are sent together.</summary>
    public static LineLoad RedisSetAndWait { get; } =
        new("SET", static n => Resp("SET", Key(n), Value) + Resp("WAIT", "1", "0"), ReplyLines: 2);

    public static LineLoad MemcachedSet { get; } = new("SET", static n => $"set {Key(n)} 0 0 64\r\n{Value}\r\n");

    /// <summary>A transaction of two writes.</summary>
    public static LineLoad Transaction { get; } = new(
        "MULTI SET INCR EXEC", static n =>
            Resp("MULTI") + Resp("SET", Key(n), "v") + Resp("INCR", "count") + Resp("EXEC"), ReplyLines: 6);

    public ILoad WithRequests(int requests) => this with { Requests = requests };

    public Task<LoadResult> RunAsync(Server server) => Task.Run(() =>
    {
        var sockets = Enumerable.Range(0, Clients).Select(_ => Connect(server.Port)).ToList();
        try
        {
            return Run(sockets);
        }
        finally
        {
            sockets.ForEach(static s => s.Dispose());
        }
    });

    /// <summary>A command as Redis's protocol has it.</summary>
    public static string Resp(params string[] words) => words.Aggregate(
        new StringBuilder().Append(CultureInfo.InvariantCulture, $"*{words.Length}\r\n"),
        static (text, word) => text.Append(CultureInfo.InvariantCulture, $"${word.Length}\r\n{word}\r\n")).ToString();

    private static string Key(int number) => $"key:{number:D12}";

    // Of the replies to these requests, only errors have a dash.
    private int CountLines(ReadOnlySpan<byte> replies) => replies.IsEmpty || replies.Contains((byte)'-')
        ? throw new IOException($"{Name} got an error or lost its connection:\n{Encoding.ASCII.GetString(replies)}")
        : replies.Count((byte)'\n');

    private LoadResult Run(List<Socket> sockets)
    {
        var random = new Random(1);
        var latencies = new List<double>(Requests);
        var replies = new byte[64 * 1024];
        var clock = Stopwatch.StartNew();
        while (latencies.Count < Requests)
        {
            var began = clock.Elapsed;
            foreach (var socket in sockets)
                socket.Send(
                    Encoding.ASCII.GetBytes(
                        string.Concat(Enumerable.Range(0, Pipeline).Select(_ => Compose(random.Next(Keys))))));
            foreach (var socket in sockets)
            {
                for (var lines = 0; lines < Pipeline * ReplyLines;)
                    lines += CountLines(replies.AsSpan(0, socket.Receive(replies)));
                if (Then is not null)
                    socket.Send(Encoding.ASCII.GetBytes(Then));
                else
                    NoteAnswered(began);
            }
            foreach (var socket in Then is null ? [] : sockets)
            {
                while (CountLines(replies.AsSpan(0, socket.Receive(replies))) == 0)
                    continue;
                NoteAnswered(began);
            }
        }
        return LoadResult.Of(latencies, clock.Elapsed);

        void NoteAnswered(TimeSpan began) =>
            latencies.AddRange(Enumerable.Repeat((clock.Elapsed - began).TotalMilliseconds, Pipeline));
    }

    /// <summary>Opens a connection on loopback.</summary>
    public static Socket Connect(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Connect("127.0.0.1", port);
        return socket;
    }
}
