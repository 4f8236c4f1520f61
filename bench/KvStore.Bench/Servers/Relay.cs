using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace KvStore.Bench.Servers;

/// <summary>
/// Forwards TCP connections on loopback with a delay, as netem would without needing root or its kernel module. Each
/// direction has a thread that sleeps in <c>ppoll</c>, because .NET's timers count whole milliseconds.
/// </summary>
internal sealed partial class Relay : IDisposable
{
    // Together the most bytes in flight in one direction. Beyond them TCP slows the sender down.
    private const int ChunkBytes = 256 * 1024;
    private const int MaxChunks = 64;

    private const short PollIn = 1;

    private readonly List<Socket> _listeners = [];

    /// <summary>The delay in each direction. It may change while connections are open.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Returns a new port that leads to the given one.</summary>
    public int Open(int target)
    {
        var listener = NewSocket();
        _listeners.Add(listener);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        StartThread(() =>
        {
            while (true)
            {
                var client = listener.Accept();
                StartThread(() => Serve(client, target));
            }
        });
        return ((IPEndPoint)listener.LocalEndPoint!).Port;
    }

    /// <summary>Stops listening. Connections end with their servers.</summary>
    public void Dispose() => _listeners.ForEach(static listener => listener.Dispose());

    private static Socket NewSocket() =>
        new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };

    private static void StartThread(Action action)
    {
        new Thread(Run) { IsBackground = true, Name = "relay" }.Start();

        void Run()
        {
            try
            {
                action();
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                // The socket was closed at one of its ends.
            }
        }
    }

    private void Serve(Socket client, int target)
    {
        using (client)
        {
            using var server = NewSocket();
            server.Connect(IPAddress.Loopback, target);
            StartThread(() =>
            {
                using (client)
                    Forward(server, client);
            });
            Forward(client, server);
        }
    }

    private void Forward(Socket from, Socket to)
    {
        var chunks = new Queue<(TimeSpan Due, byte[] Bytes, int Length)>();
        var clock = Stopwatch.StartNew();
        for (var isOpen = true; isOpen || chunks.Count > 0;)
        {
            if (!chunks.TryPeek(out var next)
                || AwaitInput(isOpen && chunks.Count < MaxChunks ? from : null, next.Due - clock.Elapsed))
            {
                var bytes = ArrayPool<byte>.Shared.Rent(ChunkBytes);
                var length = from.Receive(bytes);
                chunks.Enqueue((clock.Elapsed + Delay, bytes, length));
                isOpen = length > 0;
            }
            else if (next.Due <= clock.Elapsed)
            {
                to.Send(next.Bytes.AsSpan(0, next.Length));
                ArrayPool<byte>.Shared.Return(chunks.Dequeue().Bytes);
            }
        }
    }

    // Without a socket it only sleeps. The time is below a second.
    private static bool AwaitInput(Socket? socket, TimeSpan time)
    {
        var watched = new PollDescriptor((int)(socket?.SafeHandle.DangerousGetHandle() ?? -1), PollIn, 0);
        return time > TimeSpan.Zero && Poll(ref watched, 1, [0, (long)time.TotalNanoseconds], 0) > 0;
    }

    [LibraryImport("libc", EntryPoint = "ppoll")]
    private static partial int Poll(ref PollDescriptor watched, nuint count, ReadOnlySpan<long> timeout, nint signals);

    private readonly record struct PollDescriptor(int Descriptor, short Events, short ReturnedEvents);
}
