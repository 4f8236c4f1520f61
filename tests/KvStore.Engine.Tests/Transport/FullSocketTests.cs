using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using KvStore.Engine.Transport;
using KvStore.Loop;

namespace KvStore.Engine.Tests.Transport;

public sealed class FullSocketTests
{
    // A write that waits inside TLS may continue on the .NET thread pool, which the application can block.
    [Fact]
    public async Task A_large_message_waits_for_a_full_socket_outside_TLS()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var peer = new TcpClient { ReceiveBufferSize = 16 * 1024 };
        await peer.ConnectAsync((IPEndPoint)listener.LocalEndpoint);
        var socket = await listener.AcceptSocketAsync();
        socket.SendBufferSize = 16 * 1024;
        var loop = new PollLoop("test", TimeProvider.System, static _ => { }, PollLoop.IsSupported);
        await using var network = new PolledStream(socket, loop);
        loop.Release();
        await using var writer = new WatchedTls(network);
        await using var reader = new SslStream(peer.GetStream(), leaveInnerStreamOpen: true);
        await ShakeHandsAsync(writer, reader);
        var sender = new FrameSender(writer, new Cork(socket), long.MaxValue, new TransportCounters(), network);
        var message = Enumerable.Range(0, 1_000_000).Select(static i => (byte)(i % 251)).ToArray();

        sender.Send(message);

        sender.Bytes.Waiting.ShouldBePositive();
        var frame = new byte[FrameSender.FrameOverheadBytes + message.Length];
        await reader.ReadExactlyAsync(frame).AsTask().WaitAsync(TestNode.Patience);
        FrameChecksum.Verify(frame.AsSpan(Frames.LengthBytes))[1..].SequenceEqual(message).ShouldBeTrue();
        writer.HasWaited.ShouldBeFalse();
    }

    private static async Task ShakeHandsAsync(SslStream server, SslStream client)
    {
        using var authority = new TestCertificates("test");
        using var certificate = authority.Issue();
        var options = new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            RemoteCertificateValidationCallback = (_, shown, _, _) => certificate.Equals(shown),
        };
        await Task.WhenAll(server.AuthenticateAsServerAsync(certificate), client.AuthenticateAsClientAsync(options))
            .WaitAsync(TestNode.Patience);
    }

    private sealed class WatchedTls(Stream inner) : SslStream(inner, leaveInnerStreamOpen: true)
    {
        public bool HasWaited { get; private set; }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            var written = base.WriteAsync(buffer, cancellationToken);
            HasWaited |= !written.IsCompleted;
            return written;
        }
    }
}
