using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using KvStore.Node.Observation;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Gateway;

/// <summary>Connects callers in this process to the gateway without a socket.</summary>
internal sealed class LocalGateway(GatewayEnvironment environment, ClientListener listener) : ILocalGateway
{
    /// <inheritdoc/>
    public bool NeedsLogin => environment.Clients.NeedsLogin();

    /// <inheritdoc/>
    public GatewayTls? Tls => environment.Settings.Tls;

    /// <inheritdoc/>
    public SslServerAuthenticationOptions HandshakeOptions() =>
        GatewayEncryption.Options(Tls ?? throw new InvalidOperationException("The gateway has no TLS."));

    /// <inheritdoc/>
    public ILocalConnection Connect(EndPoint? remote, EndPoint? local, X509Certificate2? certificate) =>
        Open(remote, local, certificate, NodeJob.None);

    /// <inheritdoc/>
    public ILocalConnection ConnectForBackup()
    {
        var self = new IPEndPoint(IPAddress.Loopback, 0);
        return Open(self, self, certificate: null, NodeJob.Backup);
    }

    /// <inheritdoc/>
    public Stream OpenStream() => OpenStream(NodeJob.None);

    /// <inheritdoc/>
    public Stream OpenForTransfer() => OpenStream(NodeJob.Transfer);

    /// <inheritdoc/>
    public IBufferClaim ClaimBuffer() => new HttpBody(environment.Clients, environment.Time);

    private Stream OpenStream(NodeJob job)
    {
        var (client, server) = InProcessStream.CreatePair();
        var self = new IPEndPoint(IPAddress.Loopback, 0);
        _ = listener.AdmitAsync(server, server, self, self, shown: null, network: null, job);
        return client;
    }

    private ClientEnd Open(EndPoint? remote, EndPoint? local, X509Certificate2? certificate, NodeJob job)
    {
        // The client writes a whole pipeline before it reads, which would deadlock if its writes could wait.
        var requests = new Pipe(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));
        var replies = new Pipe(new PipeOptions(useSynchronizationContext: false));
        _ = listener.AdmitAsync(
            requests.Reader.AsStream(), replies.Writer.AsStream(), remote, local, certificate, network: null, job);
        return new ClientEnd(replies.Reader, requests.Writer);
    }

    private sealed record ClientEnd(PipeReader Input, PipeWriter Output) : ILocalConnection
    {
        public async ValueTask DisposeAsync()
        {
            // As on a socket, the next send fails, and the rest of a pipeline is not executed.
            await Input.CompleteAsync(new IOException("The client has closed the connection."));
            await Output.CompleteAsync();
        }
    }
}
