using System.Buffers.Text;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using KvStore.Bench.Servers;
using KvStore.Client;

namespace KvStore.Bench.Loads;

/// <summary>
/// Any commands, from one thread that serves its connections in a ring. A request is all of the commands, in which
/// <c>#</c> stands for the request's random number, and <c>@</c> for a value.
/// </summary>
/// <param name="Kind">What the results call the requests.</param>
/// <param name="Commands">Separated by <c>|</c>, with blanks between their words.</param>
internal sealed record CommandLoad(string Kind, string Commands) : ILoad
{
    private const string Number = "######";

    public int Requests { get; init; } = 20_000;

    public int Clients { get; init; } = 50;

    /// <summary>The requests that a connection sends at once.</summary>
    public int Pipeline { get; init; } = 1;

    public int ValueBytes { get; init; } = 64;

    /// <summary>The random numbers are below this.</summary>
    public int Keys { get; init; } = 1000;

    /// <summary>Commands that run once for each number, before the first request.</summary>
    public string? Setup { get; init; }

    /// <summary>True if each pipeline ends with a WAIT for one replica.</summary>
    public bool Waits { get; init; }

    public string Name => Kind + (Pipeline == 1 ? "" : $", P={Pipeline}") + (Clients == 1 ? ", one client" : "");

    public ILoad WithRequests(int requests) => this with { Requests = requests };

    /// <summary>Replaces all keys of a server by those of <see cref="Setup"/>.</summary>
    public async Task SetUpAsync(Server server)
    {
        await Resp.CallAsync(server.Port, "FLUSHALL");
        if (Setup is null)
            return;
        using var connection = new Connection(server.Port, this with { Commands = Setup, Pipeline = 1, Waits = false });
        for (var number = 0; number < Keys; number++)
        {
            connection.Send(() => number);
            connection.Receive();
        }
    }

    public Task<LoadResult> RunAsync(Server server) => Task.Run(() =>
    {
        var connections = Enumerable.Range(0, Clients).Select(_ => new Connection(server.Port, this)).ToList();
        try
        {
            return Run(connections);
        }
        finally
        {
            connections.ForEach(static connection => connection.Dispose());
        }
    });

    private LoadResult Run(List<Connection> connections)
    {
        var (random, rounds) = (new Random(1), Math.Max(1, Requests / (Clients * Pipeline)));
        var (latencies, clock) = (new List<double>(rounds * Clients), Stopwatch.StartNew());
        Func<int> draw = () => random.Next(Keys);
        connections.ForEach(connection => connection.Send(draw));
        for (var left = rounds - 1; left >= 0; left--)
        {
            foreach (var connection in connections)
            {
                latencies.Add(connection.Receive().TotalMilliseconds);
                if (left > 0)
                    connection.Send(draw);
            }
        }
        var result = LoadResult.Of(latencies, clock.Elapsed);
        return result with { Requests = result.Requests * Pipeline, PerSecond = result.PerSecond * Pipeline };
    }

    private sealed class Connection : IDisposable
    {
        private readonly Socket _socket;
        private readonly ReplyReader _reader = new();
        private readonly byte[] _received = new byte[64 * 1024];
        private readonly byte[] _pipeline;
        private readonly int[] _numbersAt;
        private readonly (int Bytes, int Count) _requests;
        private readonly int _replies;
        private long _sentAt;

        public Connection(int port, CommandLoad load)
        {
            var commands = load.Commands.Replace("#", Number, StringComparison.Ordinal)
                .Replace("@", new('v', load.ValueBytes), StringComparison.Ordinal).Split('|');
            var request = string.Concat(commands.Select(static command => LineLoad.Resp(command.Split(' '))));
            var ending = load.Waits ? LineLoad.Resp("WAIT", "1", "0") : "";
            _pipeline = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat(request, load.Pipeline)) + ending);
            _numbersAt = [.. request.Index().Where(static c => c.Item == '#').Chunk(Number.Length)
                .Select(static digits => digits[0].Index)];
            _requests = (request.Length, load.Pipeline);
            _replies = (commands.Length * load.Pipeline) + (load.Waits ? 1 : 0);
            _socket = LineLoad.Connect(port);
        }

        public void Send(Func<int> draw)
        {
            for (var request = 0; request < _requests.Count; request++)
            {
                // A leading 1 keeps the length, and lets the number be an argument.
                var number = 100_000 + draw();
                foreach (var at in _numbersAt)
                    Utf8Formatter.TryFormat(number, _pipeline.AsSpan((request * _requests.Bytes) + at), out _);
            }
            _sentAt = Stopwatch.GetTimestamp();
            _socket.Send(_pipeline);
        }

        /// <summary>Reads the replies, and returns the time since they were asked for.</summary>
        public TimeSpan Receive()
        {
            for (var left = _replies; left > 0;)
            {
                if (_reader.TryRead(out var reply))
                    left -= reply.IsError ? throw new IOException($"a command has failed: {reply}") : 1;
                else if (_socket.Receive(_received) is > 0 and var length)
                    _reader.Append(_received.AsSpan(0, length));
                else
                    throw new IOException("the server has closed a connection");
            }
            return Stopwatch.GetElapsedTime(_sentAt);
        }

        public void Dispose() => _socket.Dispose();
    }
}
