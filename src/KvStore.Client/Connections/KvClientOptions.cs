using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;

namespace KvStore.Client;

/// <summary>How a client reaches its nodes, and how patient it is.</summary>
public sealed class KvClientOptions
{
    internal const int MaxDatabase = 1023;

    private IList<KvEndpoint> _endpoints = [];

    /// <summary>
    /// The nodes, of which the client talks to one at a time: the first that takes it, and the next when that is lost.
    /// See also <see cref="PrefersLeader"/>.
    /// </summary>
    public IList<KvEndpoint> Endpoints
    {
        get => _endpoints;
        init => _endpoints = value;
    }

    /// <summary>
    /// Whether the client asks <see cref="Endpoints"/> for the cluster's nodes, and sends each command straight to a
    /// node of its key's group: the leader, or without <see cref="PrefersLeader"/> a random one. Leave it off behind a
    /// load balancer.
    /// </summary>
    public bool DiscoversNodes { get; set; }

    /// <summary>
    /// Whether the client moves to the one of its <see cref="Endpoints"/> that leads a group, which saves each command
    /// a hop. It is on by default, and has no effect at <see cref="KvConsistency.One"/>. Turn it off to stay at a near
    /// node that answers locally.
    /// </summary>
    public bool PrefersLeader { get; set; } = true;

    /// <summary>
    /// Whether the client sends its unanswered commands again at the next node, where each runs only once. It is on by
    /// default. Without it, they throw <see cref="KvReplyLostException"/>.
    /// </summary>
    public bool ResumesSessions { get; set; } = true;

    /// <summary>Gets an entry for each failover. <c>AddKvStoreClient</c> sets it to the application's.</summary>
    public ILogger? Logger { get; set; }

    /// <summary>The user, where nodes ask for one.</summary>
    public string? User { get; set; }

    /// <summary>The password, where nodes ask for one.</summary>
    public string? Password { get; set; }

    /// <summary>Whether TLS is spoken with the nodes, whose certificates name their hosts.</summary>
    public bool UseTls { get; set; }

    /// <summary>The name that the nodes' certificates must have; null for each endpoint's host.</summary>
    public string? TlsHost { get; set; }

    /// <summary>Judges the certificate of a node; the machine's own rules do unless it is given.</summary>
    public RemoteCertificateValidationCallback? CertificateCheck { get; set; }

    /// <summary>The certificate of this client, where nodes ask for one.</summary>
    public X509Certificate? Certificate { get; set; }

    /// <summary>The number of the database, from 0 to 1,023. A node has 16 by default.</summary>
    public int Database
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegative(value);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(value, MaxDatabase);
            field = value;
        }
    }

    /// <summary>
    /// The level of every command; null for the level of the user or node. Unless an operator has changed it, that is
    /// <see cref="KvConsistency.Default"/>.
    /// </summary>
    public KvConsistency? Consistency { get; set; }

    /// <summary>What <c>CLIENT LIST</c> shows of this client: letters, digits and signs, without blanks.</summary>
    public string? Name { get; set; }

    /// <summary>How long one node may take to accept a connection.</summary>
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long a node may owe a reply before it is taken for lost. A node answers in order, so one that is silent
    /// keeps every caller waiting. A script may take 5 s, unless its node says otherwise.
    /// </summary>
    public TimeSpan ReplyTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a command waits until some node takes it.</summary>
    public TimeSpan FailOverTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How many commands may wait to be sent. One more throws. A waiting command takes some 300 bytes beside its
    /// values, so this many take 80 MB.
    /// </summary>
    public int MaxWaiting { get; set; } = 262_144;

    /// <summary>How many messages may wait for the reader of a subscription. One more ends it.</summary>
    public int MaxMessages { get; set; } = 10_000;

    /// <summary>
    /// Opens a connection instead of TCP and TLS, for example to a node in this process. It reports a failure with an
    /// <see cref="IOException"/>. Disposing the stream must end a pending read. The timeouts of such a client do not
    /// count time that it waits for the thread pool.
    /// </summary>
    public Func<KvEndpoint, CancellationToken, ValueTask<Stream>>? ConnectCallback { get; set; }

    /// <summary>The clock that times are taken from.</summary>
    public TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The clock of the three timeouts. Leases and expiry need <see cref="Time"/> itself.</summary>
    internal TimeProvider TimeoutClock
    {
        get => ConnectCallback is not null && Time == TimeProvider.System ? field : Time;
        set;
    } = new PoolClock();

    /// <summary>Whether <see cref="PrefersLeader"/> has an effect.</summary>
    internal bool SeeksLeader => PrefersLeader && Consistency != KvConsistency.One && LocalNode is null;

    /// <summary>Whether <see cref="ResumesSessions"/> has an effect. An embedded node fails with its client.</summary>
    internal bool Resumes =>
        ResumesSessions && Consistency is not (KvConsistency.One or KvConsistency.All) && LocalNode is null;

    /// <summary>The embedded node that <see cref="ConnectCallback"/> connects to, if it does.</summary>
    internal ILocalNode? LocalNode { get; set; }

    /// <summary>The discovered nodes behind <see cref="Endpoints"/>; empty if those are configured.</summary>
    internal IReadOnlyList<AdvertisedNode> Advertised { get; private set; } = [];

    /// <summary>
    /// Reads a connection string: endpoints and options as in <c>n1:6100,n2:6100,password=secret,ssl=true</c>, or a URL
    /// such as <c>rediss://user:secret@n1:6100/0</c>.
    /// </summary>
    /// <exception cref="FormatException">It is malformed, or has an unknown option. No value is quoted.</exception>
    public static KvClientOptions Parse(string endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        return ConnectionString.Parse(endpoints);
    }

    /// <summary>A copy for exactly these nodes.</summary>
    internal KvClientOptions For(IReadOnlyList<AdvertisedNode> nodes)
    {
        var copy = (KvClientOptions)MemberwiseClone();
        copy._endpoints = [.. nodes.Select(static node => node.Endpoint)];
        (copy.Advertised, copy.DiscoversNodes) = (nodes, false);
        return copy;
    }

    internal KvClientOptions Copy() => (KvClientOptions)MemberwiseClone();
}
