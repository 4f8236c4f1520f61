using System.Diagnostics;
using System.Net.Sockets;
using KvStore.EndToEnd.Tests.Processes;

namespace KvStore.EndToEnd.Tests.Leader;

/// <summary>A client that increments one counter over one connection, a command at a time, and never retries.</summary>
internal sealed class Incrementer
{
    private readonly Task _running;
    private volatile bool _isStopping;
    private volatile int _successes;

    public Incrementer(string node, NetworkStream stream) => (Node, _running) = (node, RunAsync(stream));

    /// <summary>The name of the node that it is connected to.</summary>
    public string Node { get; }

    public int Successes => _successes;

    public bool HasEnded => _running.IsCompleted;

    /// <summary>The values that INCR returned. Read this and the following after <see cref="StopAsync"/>.</summary>
    public List<long> Values { get; } = [];

    public List<string> Errors { get; } = [];

    /// <summary>True if the connection ended instead of a reply.</summary>
    public bool WasDisconnected { get; private set; }

    /// <summary>The longest time between two successful commands.</summary>
    public TimeSpan LongestGap { get; private set; }

    /// <summary>The commands that may or may not have been applied.</summary>
    public int Uncertain => Errors.Count(IsTimeout) + (WasDisconnected ? 1 : 0);

    public static bool IsTimeout(string error) => error.StartsWith("TIMEOUT ", StringComparison.Ordinal);

    public Task StopAsync()
    {
        _isStopping = true;
        return _running;
    }

    private async Task RunAsync(NetworkStream stream)
    {
        using var reader = new StreamReader(stream);
        var gap = Stopwatch.StartNew();
        try
        {
            while (!_isStopping)
            {
                await stream.WriteAsync("INCR counter\n"u8.ToArray());
                var reply = await reader.ReadLineAsync().WaitAsync(ProductProcess.Patience)
                    ?? throw new EndOfStreamException();
                if (!long.TryParse(reply, out var value))
                {
                    // The text protocol puts ERR before every error code.
                    Errors.Add(reply["ERR ".Length..]);
                    continue;
                }
                Values.Add(value);
                _successes = Values.Count;
                LongestGap = gap.Elapsed > LongestGap ? gap.Elapsed : LongestGap;
                gap.Restart();
            }
        }
        catch (IOException)
        {
            WasDisconnected = true;
        }
    }
}
