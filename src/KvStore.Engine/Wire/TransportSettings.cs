namespace KvStore.Engine.Wire;

/// <summary>
/// What governs the transport. Where a HOCON key is named, it is below <c>akka.remote.dot-netty.tcp</c> and has
/// Akka.NET's default.
/// </summary>
internal sealed record TransportSettings
{
    /// <summary>What Akka.NET calls the protocol in addresses with <c>enable-ssl</c>.</summary>
    public const string TlsProtocol = "akka.ssl.tcp";

    public string Protocol { get; init; } = "akka.tcp";

    /// <summary><c>ssl</c>; null sends in the clear.</summary>
    public TlsSettings? Tls { get; init; }

    /// <summary>
    /// <c>secret</c>, which DotNetty lacks: who does not know it is not let in; null lets everybody in.
    /// </summary>
    public ClusterSecret? Secret { get; init; }

    /// <summary><c>hex-password</c> and <c>require-password</c>, which the host sets if there is no secret.</summary>
    public PeerPassword? Password { get; init; }

    public SocketSettings Socket { get; init; } = new();

    /// <summary>The actor system's name; nodes of another are refused.</summary>
    public required string System { get; init; }

    /// <summary>This incarnation's number, drawn anew at every start.</summary>
    public required int Uid { get; init; }

    /// <summary><c>hostname</c>: where to bind.</summary>
    public string Hostname { get; init; } = "127.0.0.1";

    /// <summary><c>port</c>: where to bind; 0 lets the system choose.</summary>
    public int Port { get; init; }

    /// <summary><c>public-hostname</c>: under which others reach this node; null means the bound one.</summary>
    public string? PublicHostname { get; init; }

    /// <summary><c>public-port</c>; null means the bound one.</summary>
    public int? PublicPort { get; init; }

    /// <summary><c>maximum-frame-size</c></summary>
    public int MaxFrameBytes { get; init; } = 128_000;

    /// <summary>
    /// <c>maximum-message-size</c>, which DotNetty lacks, or else the frame size. Messages are not split, so a frame
    /// may be this large.
    /// </summary>
    public int MaxMessageBytes { get; init; } = 128_000;

    /// <summary>
    /// What the buffers of all connections may have grown by for frames that are still arriving: eight of the largest,
    /// more than a network brings at once. A connection that needs more is closed, and its peer connects again.
    /// </summary>
    public long MaxFrameBufferBytes => 8L * Math.Max(MaxFrameBytes, 1024 * 1024);

    /// <summary>Two channels for each of five hundred nodes; and a bound on what strangers can occupy.</summary>
    public int MaxInboundConnections { get; init; } = 1024;

    /// <summary>A stranger that connects and stays silent is closed after this.</summary>
    public TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How long the peer may take to say who it is.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long the peer's host may take to answer. The system asks again after one second, and then waits ever longer:
    /// a new attempt finds a network that has healed sooner.
    /// </summary>
    public TimeSpan DialTimeout { get; init; } = TimeSpan.FromSeconds(2);

    public TimeSpan ReconnectMin { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a close waits for what is queued.</summary>
    public TimeSpan FlushOnClose { get; init; } = TimeSpan.FromSeconds(2);
}

/// <summary>The options of a socket between nodes. The keys are below <c>akka.remote.dot-netty.tcp</c>.</summary>
internal sealed record SocketSettings
{
    /// <summary><c>tcp-nodelay</c>. Frames are batched already, so the system should not wait for more.</summary>
    public bool NoDelay { get; init; } = true;

    /// <summary><c>tcp-keepalive</c></summary>
    public bool KeepAlive { get; init; } = true;

    /// <summary><c>send-buffer-size</c>; null lets the system adapt it to the network.</summary>
    public int? SendBufferBytes { get; init; }

    /// <summary><c>receive-buffer-size</c>; null lets the system adapt it to the network.</summary>
    public int? ReceiveBufferBytes { get; init; }
}
