using System.Net;
using System.Net.Sockets;
using KvStore.Serving.Sessions;

namespace KvStore.Node.Gateway;

/// <summary>Asks the gateway where it listens; answered with <see cref="GatewayBound"/>, or a failure.</summary>
internal sealed record GetGateway : INoSerializationVerificationNeeded
{
    public static readonly GetGateway Instance = new();
}

/// <summary>The gateway listens here.</summary>
/// <param name="EndPoint">The gateway's port.</param>
/// <param name="Encrypted">The port for TLS, where it has one of its own.</param>
internal sealed record GatewayBound(IPEndPoint? EndPoint, IPEndPoint? Encrypted) : INoSerializationVerificationNeeded;

/// <summary>A client has connected and was counted in, and needs an actor.</summary>
/// <param name="Id">From the registry of clients.</param>
/// <param name="Transport">Carries its bytes.</param>
/// <param name="Remote">Its address.</param>
/// <param name="Local">The address that it connected to.</param>
/// <param name="CertificateName">The user that its certificate names; null for none.</param>
/// <param name="IsInProcess">True for a caller in this process, to which cluster mode does not apply.</param>
internal sealed record ClientConnected(
    long Id, IClientTransport Transport, EndPoint? Remote, EndPoint? Local, string? CertificateName, bool IsInProcess)
    : INoSerializationVerificationNeeded
{
    /// <summary>True if it came through the Unix socket.</summary>
    public bool IsOnUnixSocket => Local is UnixDomainSocketEndPoint;

    /// <summary>Its address as Redis shows it. A client of a Unix socket has none, so it gets the socket's.</summary>
    public string Address => IsOnUnixSocket ? LocalAddress : $"{Remote}";

    /// <summary>The address that it connected to, as Redis shows it.</summary>
    public string LocalAddress => IsOnUnixSocket ? $"{Local}:0" : $"{Local}";

    /// <summary>True if it came to the port on which the node answers as Redis Sentinel.</summary>
    public bool IsToSentinel { get; init; }

    /// <inheritdoc cref="Serving.Sessions.ClientSession.PortShift"/>
    public int PortShift { get; init; }

    /// <summary>Set if the node itself is the client.</summary>
    public NodeJob Job { get; init; }

    /// <inheritdoc cref="ClientSession.IsEmbedder"/>
    public bool IsEmbedder { get; init; }
}

/// <summary>A connection has closed because its client spoke HTTP. If this is lost, so is a warning.</summary>
internal sealed record SpokeHttp(string Address) : INoSerializationVerificationNeeded;

/// <summary>The node stops: the gateway drains its connections, and cuts off those left after the patience.</summary>
internal sealed record StopGateway(TimeSpan Patience) : INoSerializationVerificationNeeded;

/// <summary>The gateway's timer for the end of that patience.</summary>
internal sealed record DrainTimedOut : INoSerializationVerificationNeeded
{
    public static readonly DrainTimedOut Instance = new();
}
