using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace KvStore.Node.Observation;

/// <summary>The gateway, for a server in this process that runs commands for its clients. Thread-safe.</summary>
public interface ILocalGateway
{
    /// <summary>True while a client without a certificate has to log in.</summary>
    bool NeedsLogin { get; }

    /// <summary>The gateway's TLS settings; null without TLS.</summary>
    GatewayTls? Tls { get; }

    /// <summary>The options of a TLS handshake at the gateway, with its current certificate.</summary>
    /// <exception cref="InvalidOperationException">The gateway has no TLS.</exception>
    SslServerAuthenticationOptions HandshakeOptions();

    /// <summary>
    /// Opens an in-memory connection that is served like any other: it speaks RESP, has to log in, and counts towards
    /// the limits. Its commands are forwarded to other groups, also in cluster mode.
    /// </summary>
    /// <param name="remote">The client's address, for <c>CLIENT LIST</c> and the logs.</param>
    /// <param name="local">The address that the client connected to.</param>
    /// <param name="certificate">The client's certificate, verified with <see cref="HandshakeOptions"/>.</param>
    ILocalConnection Connect(EndPoint? remote, EndPoint? local, X509Certificate2? certificate);

    /// <summary>Opens such a connection for the node's own scheduled backup. It needs no login.</summary>
    ILocalConnection ConnectForBackup() => throw new NotSupportedException("This gateway serves no backups.");

    /// <summary>Opens such a connection as a stream. Its writes wait, so the caller must read meanwhile.</summary>
    Stream OpenStream() => throw new NotSupportedException("This gateway has no streams.");

    /// <summary>Opens such a stream for the node's own import or export. It may run every command.</summary>
    Stream OpenForTransfer() => throw new NotSupportedException("This gateway has no streams.");

    /// <summary>Counts what the caller buffers for one request in the memory budget; null if there is none.</summary>
    IBufferClaim? ClaimBuffer() => null;
}

/// <summary>A buffer's part of the memory budget, until it is disposed. One caller may use it at a time.</summary>
public interface IBufferClaim : IDisposable
{
    /// <summary>Notes that the buffer has reached a size, and waits until it may grow further.</summary>
    Task CoverAsync(long sizeBytes, CancellationToken cancellation);

    /// <summary>Notes that the buffer has reached a size, without waiting.</summary>
    void Count(long sizeBytes);

    /// <summary>Waits until the buffer may grow, for a caller that cannot wait later.</summary>
    Task AwaitTurnAsync(CancellationToken cancellation);
}

/// <summary>The client's end of an in-memory connection. Writes never wait, so the caller must bound them.</summary>
public interface ILocalConnection : IDuplexPipe, IAsyncDisposable;
