using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace KvStore.Engine.Tests.Transport;

/// <summary>A TCP proxy to a node. It records what callers send, and can change a byte or cut connections.</summary>
internal sealed class TestProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly ConcurrentQueue<TcpClient> _open = new();
    private readonly ConcurrentQueue<ConcurrentQueue<byte[]>> _recorded = new();
    private byte[]? _toDamage;

    public TestProxy() => _listener.Start();

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>For the node behind it.</summary>
    public string Settings => $"public-port = {Port}";

    /// <summary>The bytes that callers have sent, by connection.</summary>
    public IEnumerable<byte[]> Recorded => _recorded.Select(static reads => reads.SelectMany(static r => r).ToArray());

    public void ForwardTo(int port) => _ = AcceptAsync(port);

    /// <summary>Flips a bit where those bytes next pass.</summary>
    public void Damage(byte[] bytes) => Volatile.Write(ref _toDamage, bytes);

    public void Cut()
    {
        while (_open.TryDequeue(out var client))
            client.Dispose();
    }

    /// <summary>Resets the connections and refuses new ones, as a firewall does.</summary>
    public void Reject()
    {
        _listener.Dispose();
        foreach (var client in _open)
            client.Client?.Close(timeout: 0);
    }

    public void Dispose()
    {
        _listener.Dispose();
        Cut();
    }

    private async Task AcceptAsync(int port)
    {
        try
        {
            while (true)
            {
                var near = await _listener.AcceptTcpClientAsync();
                var far = new TcpClient();
                await far.ConnectAsync(IPAddress.Loopback, port).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                // The node may not listen yet.
                if (!far.Connected)
                {
                    near.Dispose();
                    far.Dispose();
                    continue;
                }
                var (inward, outward, reads) = (near.GetStream(), far.GetStream(), new ConcurrentQueue<byte[]>());
                _recorded.Enqueue(reads);
                _open.Enqueue(near);
                _open.Enqueue(far);
                _ = PumpAsync(inward, outward, reads);
                _ = PumpAsync(outward, inward, new ConcurrentQueue<byte[]>());
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The test is over.
        }
    }

    private async Task PumpAsync(Stream from, Stream to, ConcurrentQueue<byte[]> reads)
    {
        var buffer = new byte[64 * 1024];
        try
        {
            while (await from.ReadAsync(buffer) is > 0 and var count)
            {
                var read = buffer[..count];
                if (Volatile.Read(ref _toDamage) is { } bytes && read.AsSpan().IndexOf(bytes) is >= 0 and var at)
                    (read[at], _toDamage) = ((byte)(read[at] ^ 1), null);
                reads.Enqueue(read);
                await to.WriteAsync(read);
            }
        }
        catch (Exception error) when (error is IOException or ObjectDisposedException)
        {
            // One end has gone.
        }
        await to.DisposeAsync();
    }
}
