using System.Net;
using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Consistency;

namespace KvStore.Node;

/// <summary>What carries the bytes of clients; <c>kv.gateway.transport</c>.</summary>
public enum GatewayTransport
{
    /// <summary><see cref="Epoll"/> on Linux, <see cref="Sockets"/> elsewhere.</summary>
    Auto,

    /// <summary>
    /// A thread, or <see cref="GatewaySettings.Loops"/>, that waits for the sockets of clients and serves them in
    /// rounds. Linux only.
    /// </summary>
    Epoll,

    /// <summary>The sockets of .NET, with the actors on its thread pool.</summary>
    Sockets,
}

/// <summary>Where clients connect, and how many. From <c>kv.gateway</c>.</summary>
public sealed record GatewaySettings
{
    /// <summary>
    /// The interface: an IP address or <c>localhost</c>. Loopback unless told otherwise.
    /// </summary>
    public string Host { get; init; } = "127.0.0.1";

    /// <summary><c>kv.gateway.other-hosts</c>: more IP addresses. A leading hyphen makes one optional.</summary>
    public IReadOnlyList<string> OtherHosts { get; init; } = [];

    /// <summary>False to open no TCP port; <c>kv.gateway.tcp</c>.</summary>
    public bool Listens { get; init; } = true;

    /// <summary>The Unix socket; null for none.</summary>
    public UnixSocketSettings? UnixSocket { get; init; }

    /// <summary>True to reply in RESP even to lines that end in LF; <c>kv.gateway.resp-only</c>.</summary>
    public bool IsRespOnly { get; init; }

    /// <summary>The commands after <c>kv.gateway.renamed-commands</c>; null if that is empty.</summary>
    internal CommandTable? Commands { get; init; }

    /// <summary>The TCP port; 0 lets the system choose.</summary>
    public int Port { get; init; } = 6100;

    /// <summary>The host that clients are told to connect to; empty for <see cref="Host"/>.</summary>
    public string AdvertisedHost { get; init; } = "";

    /// <summary>The port that clients are told to connect to; 0 for <see cref="Port"/>.</summary>
    public int AdvertisedPort { get; init; }

    /// <summary>Whether the node presents itself as a node of Redis Cluster, and answers MOVED.</summary>
    public bool IsClusterMode { get; init; }

    /// <summary>How far above the gateway's port Sentinel clients are served; 0 for not at all.</summary>
    public int SentinelOffset { get; init; }

    /// <summary>The name by which Sentinel clients ask for the master.</summary>
    public string SentinelMaster { get; init; } = "mymaster";

    /// <summary>TLS for clients; null without.</summary>
    public GatewayTls? Tls { get; init; }

    /// <summary>Connections beyond this are answered with an error and closed, as Redis's <c>maxclients</c>.</summary>
    public int MaxClients { get; init; } = 10_000;

    /// <summary>
    /// A connection that sends nothing for this long is closed; zero for never, which is Redis's default.
    /// </summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.Zero;

    /// <summary>
    /// A client that does not take its replies for this long is disconnected: it would keep their memory for ever.
    /// </summary>
    public TimeSpan WriteTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// A connection without traffic is probed after this long, and closed when the client's machine does not answer;
    /// zero for never. Redis's <c>tcp-keepalive</c>, in whole seconds.
    /// </summary>
    public TimeSpan TcpKeepAlive { get; init; } = TimeSpan.FromSeconds(300);

    /// <summary>What carries the bytes of clients.</summary>
    public GatewayTransport Transport { get; init; }

    /// <summary>
    /// <c>kv.gateway.loops</c>: how many threads share the sockets of clients, where <see cref="Transport"/> has loops.
    /// They read and send at the same time; parsing and executing stay on the store's thread.
    /// </summary>
    public int Loops { get; init; } = 1;

    /// <summary>Whether the loop of the clients stays awake for a moment; <c>kv.gateway.spin</c>.</summary>
    public bool Spins { get; init; } = true;

    /// <summary>Whether a burst of large requests ends with a full garbage collection of the process.</summary>
    public bool CollectsAfterBursts { get; init; } = true;

    /// <summary>
    /// <c>kv.limits.subscriber</c>: a client for which more bytes of messages wait is disconnected. Redis's hard limit.
    /// </summary>
    public int SubscriberBytes { get; init; } = 32 << 20;

    /// <summary>
    /// <c>kv.limits.subscriber-soft</c>: one for which more wait all the time for <see cref="SubscriberSoftTime"/> is
    /// disconnected too. Redis's soft limit.
    /// </summary>
    public int SubscriberSoftBytes { get; init; } = 8 << 20;

    /// <summary><c>kv.limits.subscriber-soft-time</c>, in whole seconds.</summary>
    public TimeSpan SubscriberSoftTime { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// <c>kv.limits.input</c>: how much all connections together may hold of requests that are not complete. Each may
    /// hold one of the size of <c>kv.limits.request</c>, and there may be thousands.
    /// </summary>
    public long InputBytes { get; init; } = 1L << 30;

    /// <summary><c>kv.limits.buffers</c>: the budget for clients' input and replies; 0 to follow the RAM.</summary>
    public long BufferBytes { get; init; }

    /// <summary>
    /// <c>kv.consistency</c>: how many nodes stand behind what a connection reads and writes, until it says otherwise.
    /// </summary>
    public ConsistencyLevels Levels { get; init; } =
        new(ConsistencyLevel.One, ConsistencyLevel.One, Conditional: ConsistencyLevel.Leader);

    /// <summary>Names an address that other machines can reach, with its setting; null if there is none.</summary>
    internal string? DescribeRemoteHost()
    {
        static bool IsRemote(string host) => host != "localhost"
            && !(IPAddress.TryParse(host.TrimStart('-'), out var address) && IPAddress.IsLoopback(address));
        return IsRemote(Host) ? $"kv.gateway.host is {Host}"
            : OtherHosts.FirstOrDefault(IsRemote) is { } other ? $"kv.gateway.other-hosts has {other}"
            : null;
    }

    /// <summary>The <c>host:port</c> at which clients reach a gateway that has bound this endpoint.</summary>
    internal string AddressOf(IPEndPoint bound)
    {
        var host = AdvertisedHost.Length > 0 ? AdvertisedHost : bound.Address.ToString();
        var port = AdvertisedPort > 0 ? AdvertisedPort : bound.Port;
        return host.Contains(':', StringComparison.Ordinal) ? $"[{host}]:{port}" : $"{host}:{port}";
    }
}
