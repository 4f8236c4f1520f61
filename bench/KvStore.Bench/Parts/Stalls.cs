using System.Diagnostics;
using System.Net.Sockets;
using KvStore.Bench.Loads;
using KvStore.Bench.Results;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Parts;

/// <summary>
/// Measures how long commands on a collection of a million members, or on three million keys, keep another client
/// waiting.
/// </summary>
internal static class Stalls
{
    // Expiry and freeing go on after the reply, so the other client keeps asking for this long.
    private const int AftermathMs = 2000;

    // Order matters: a row that does not fill works on what the previous one has left.
    private static readonly (string Row, bool MustFill, string[] Commands)[] KeyspaceRows =
    [
        ("KEYS and SCAN without a match", true, ["KEYS none*", "SCAN 0 MATCH none* COUNT 100000000"]),
        ("DBSIZE, INFO and RANDOMKEY", false, ["DBSIZE", "INFO", "RANDOMKEY"]),
        ("FLUSHDB beside another database", false, ["SET other 1", "MOVE other 1", "FLUSHDB"]),
        ("FLUSHALL", true, ["FLUSHALL"]),
        ("FLUSHDB of the only database", true, ["FLUSHDB"]),
    ];

    public static async Task<List<Figure>> RunAsync(Bench bench)
    {
        var size = bench.Scaled(1_000_000);
        var aftermath = TimeSpan.FromMilliseconds(AftermathMs * bench.Scale);
        var servers = new List<Server>();
        var samples = new List<(string Row, string Server, double Ms)>();
        try
        {
            foreach (var contender in Collections.Contenders(bench))
                servers.Add(await contender.StartAsync(bench.Launcher));
            var turns = Enumerable.Range(0, bench.Rounds).SelectMany(_ => servers).ToList();
            foreach (var type in Collection.All)
            {
                foreach (var (row, commands) in RowsOf(type, size))
                {
                    foreach (var server in turns)
                    {
                        await type.FillAsync(server, size);
                        bench.Noise.Sample();
                        var longestMs = await MeasureAsync(server, commands, aftermath);
                        samples.Add(($"{type.Name}: {row}", server.Name, longestMs));
                    }
                }
            }
            foreach (var server in turns)
            {
                foreach (var (row, mustFill, commands) in KeyspaceRows)
                {
                    if (mustFill)
                        await Filler.FillAsync(server.Port, bench.Scaled(3_000_000));
                    bench.Noise.Sample();
                    samples.Add(($"keys: {row}", server.Name, await MeasureAsync(server, commands, aftermath)));
                }
            }
        }
        finally
        {
            foreach (var server in servers)
                await server.DisposeAsync();
        }
        return
        [
            .. samples.GroupBy(static s => (s.Row, s.Server), static s => s.Ms)
                .Select(static group => new Figure("stalls", group.Key.Row, group.Key.Server, "ms", [.. group])),
        ];
    }

    private static IEnumerable<(string Row, string[] Commands)> RowsOf(Collection type, int size)
    {
        yield return ("small commands", type.SmallCommands(size));
        if (type.Trim is { } trim)
            yield return ("removing half", [trim(size / 2)]);
        yield return ("DEL", [$"DEL {Collection.Key}"]);
        yield return ("expiry", [$"PEXPIRE {Collection.Key} 1"]);
        yield return ("FLUSHDB", ["FLUSHDB"]);
    }

    private static async Task<double> MeasureAsync(Server server, string[] commands, TimeSpan aftermath)
    {
        var options = KvClientOptions.Parse($"127.0.0.1:{server.Port}");
        // A large FLUSHDB on a busy machine outlasts the default.
        options.ReplyTimeout = TimeSpan.FromMinutes(5);
        await using var client = new KvClient(options);
        using var other = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await other.ConnectAsync("127.0.0.1", server.Port);
        using var end = new CancellationTokenSource();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var longest = Task.Run(() => Probe(other, started, end.Token));
        await Task.WhenAny(started.Task, longest);
        foreach (var command in commands)
            await Collection.CallAsync(client, command);
        end.CancelAfter(aftermath);
        return await longest;
    }

    // Reads a missing key again and again, and returns the longest wait in milliseconds.
    private static double Probe(Socket socket, TaskCompletionSource started, CancellationToken end)
    {
        var reply = new byte[64];
        var longest = 0.0;
        while (!end.IsCancellationRequested)
        {
            var sentAt = Stopwatch.GetTimestamp();
            socket.Send("*2\r\n$3\r\nGET\r\n$5\r\nprobe\r\n"u8);
            if (socket.Receive(reply) == 0)
                throw new InvalidOperationException("The server closed the connection.");
            // The first request includes the work for a new connection.
            if (!started.TrySetResult())
                longest = Math.Max(longest, Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds);
        }
        return longest;
    }
}
