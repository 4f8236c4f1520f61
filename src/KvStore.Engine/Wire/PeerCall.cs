using System.Net.Sockets;

namespace KvStore.Engine.Wire;

/// <summary>An outbound connection that the peer has accepted.</summary>
internal sealed record PeerCall(Socket Socket, Stream Stream, FrameReader Reader, PeerIdentity Peer)
{
    /// <summary>Connects to the target of <paramref name="hello"/>, and runs the TLS and cluster handshakes.</summary>
    /// <param name="settings">The secret and the certificates.</param>
    /// <param name="hello">The first frame.</param>
    /// <param name="dialling">Ends the wait for the peer's host.</param>
    /// <param name="cancellation">Ends the wait for the peer.</param>
    /// <exception cref="RefusedException">The peer refuses this node, and says why.</exception>
    /// <exception cref="TlsFailedException">The two ends do not agree on TLS.</exception>
    public static async Task<PeerCall> OpenAsync(
        TransportSettings settings, Hello hello, CancellationToken dialling, CancellationToken cancellation) =>
        await OpenAsync(settings, hello, await TcpStreams.ConnectAsync(hello.Target, settings, dialling), cancellation);

    /// <summary>Runs those handshakes on a connection, which is closed if they fail.</summary>
    public static async Task<PeerCall> OpenAsync(
        TransportSettings settings, Hello hello, NetworkStream plain, CancellationToken cancellation)
    {
        var stream = await TcpStreams.CallAsync(plain, hello.Target.Host!, settings, cancellation);
        var reader = new FrameReader(Frames.MaxHandshakeBytes);
        try
        {
            var handshake = new HandshakeStream(stream, reader, settings.Secret, settings.Password);
            var reply = await handshake.CallAsync(hello, cancellation);
            if (reply.Accepted is null)
                throw new RefusedException($"{hello.Target} refuses this node: {reply.Refusal}");
            return new PeerCall(plain.Socket, stream, reader, reply.Accepted);
        }
        catch (Exception e)
        {
            await stream.DisposeAsync();
            if (e is FormatException && reader.BeginsLikeTls)
                throw new TlsFailedException("the peer uses TLS, but this node has enable-ssl off", e);
            // With TLS 1.3 the peer judges this node's certificate after the client's end of the handshake is over.
            if (e is IOException and not TlsFailedException && settings.Tls is not null)
                throw new TlsFailedException(
                    "TLS: the peer closed the connection, probably rejecting the certificate: "
                        + (e.InnerException?.Message ?? e.Message),
                    e);
            throw;
        }
    }
}
