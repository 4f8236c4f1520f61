using System.Diagnostics;
using System.Globalization;
using System.Net.Sockets;
using System.Text;
using KvStore.Bench.Servers;

namespace KvStore.Bench.Loads;

/// <summary>
/// A client that overwrites keys of all slots through the first node, one at a time, and follows redirections.
/// </summary>
internal sealed class PauseProbe(IReadOnlyList<Server> nodes, int keys) : IDisposable
{
    /// <summary>Writes between two rests of a millisecond, which leave the processors to the servers.</summary>
    private const int Burst = 8;

    private static readonly string Value = new('0', 64);

    private readonly Dictionary<int, Socket> _sockets =
        nodes.ToDictionary(static node => node.Port, static node => LineLoad.Connect(node.Port));

    private readonly byte[] _reply = new byte[1024];

    /// <summary>Writes while an action runs, and returns the latencies in milliseconds.</summary>
    public async Task<List<double>> RunDuringAsync(Func<Task> action)
    {
        // The first request includes the work for a new connection.
        Write(0);
        var running = Task.Run(action);
        var latencies = await Task.Factory.StartNew(
            () => WriteUntil(running), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await running;
        return latencies;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var socket in _sockets.Values)
            socket.Dispose();
    }

    private List<double> WriteUntil(Task end)
    {
        var (random, latencies) = (new Random(1), new List<double>());
        do
        {
            var sentAt = Stopwatch.GetTimestamp();
            Write(random.Next(keys));
            latencies.Add(Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds);
            if (latencies.Count % Burst == 0)
                Thread.Sleep(1);
        }
        while (!end.IsCompleted);
        return latencies;
    }

    private void Write(int key)
    {
        var request = LineLoad.Resp("SET", Filler.Key(key), Value);
        var reply = Ask(nodes[0].Port, request);
        while (reply != "+OK")
        {
            if (reply.Split(' ') is not [("-MOVED" or "-ASK") and var kind, _, var address])
                throw new InvalidOperationException($"A write failed during the move: {reply}");
            var port = int.Parse(address.Split(':')[^1], CultureInfo.InvariantCulture);
            if (kind == "-ASK")
                Ask(port, LineLoad.Resp("ASKING"));
            reply = Ask(port, request);
        }
    }

    private string Ask(int port, string request)
    {
        var socket = _sockets[port];
        socket.Send(Encoding.ASCII.GetBytes(request));
        var length = 0;
        while (length == 0 || _reply[length - 1] != '\n')
        {
            var read = socket.Receive(_reply.AsSpan(length));
            length += read > 0 ? read : throw new InvalidOperationException("The server closed the connection.");
        }
        return Encoding.ASCII.GetString(_reply, 0, length).TrimEnd();
    }
}
