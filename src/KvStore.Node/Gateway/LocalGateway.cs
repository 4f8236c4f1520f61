using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using KvStore.Node.Clients;
using KvStore.Node.Observation;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Node.Gateway;

/// <summary>Connects callers in this process to the gateway, through a pair of pipes.</summary>
internal sealed class LocalGateway(GatewayTls? tls, ClientRegistry clients, ConnectionDelegate serve) : ILocalGateway
{
    /// <inheritdoc/>
    public bool NeedsLogin => clients.NeedsLogin();

    /// <inheritdoc/>
    public GatewayTls? Tls => tls;

    /// <inheritdoc/>
    public SslServerAuthenticationOptions HandshakeOptions() =>
        GatewayEncryption.Options(tls ?? throw new InvalidOperationException("The gateway has no TLS."));

    /// <inheritdoc/>
    public ILocalConnection Connect(EndPoint? remote, EndPoint? local, X509Certificate2? certificate)
    {
        // The client writes a whole pipeline before it reads, which would deadlock if its writes could wait.
        var requests = new Pipe(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));
        var replies = new Pipe(new PipeOptions(useSynchronizationContext: false));
        var server = new ServerEnd(requests, replies) { RemoteEndPoint = remote, LocalEndPoint = local };
        server.Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature { ClientCertificate = certificate });
        _ = ServeAsync(server);
        return new ClientEnd(replies.Reader, requests.Writer, server);
    }

    private async Task ServeAsync(ServerEnd connection)
    {
        await serve(connection);
        await connection.Transport.Output.CompleteAsync();
        await connection.Transport.Input.CompleteAsync();
    }

    /// <summary>The gateway's end of an in-memory connection.</summary>
    internal sealed class ServerEnd : DefaultConnectionContext
    {
        private readonly PipeReader _replies;

        public ServerEnd(Pipe requests, Pipe replies)
        {
            _replies = replies.Reader;
            Transport = new Ends(requests.Reader, replies.Writer);
        }

        // The client sees a cancelled read, and closes.
        public override void Abort(ConnectionAbortedException abortReason) => _replies.CancelPendingRead();

        /// <summary>Signals <c>ConnectionClosed</c>, which ends a blocked command.</summary>
        public void OnClientClosed() => base.Abort(new ConnectionAbortedException());
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed record ClientEnd(PipeReader Input, PipeWriter Output, ServerEnd Server) : ILocalConnection
    {
        public async ValueTask DisposeAsync()
        {
            Server.OnClientClosed();
            await Input.CompleteAsync();
            await Output.CompleteAsync();
        }
    }
}
