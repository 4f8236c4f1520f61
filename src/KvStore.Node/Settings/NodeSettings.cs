using System.Buffers.Binary;
using System.Security.Cryptography;
using KvStore.Commands;
using KvStore.Commands.Execution.Tracking;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Commands.Views;
using KvStore.Core;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Loop;
using KvStore.Node.Disk;
using KvStore.Protocol.Peer;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Sandbox;

namespace KvStore.Node;

/// <summary>Everything that a node is told. The actor engine's own settings are not here.</summary>
public sealed record NodeSettings
{
    internal const int LeastMemoryBytes = 1 << 20;
    internal const int MostClients = 1_000_000;

    // Of threads that share one store more would only wait for each other.
    private const int MostLoops = 32;

    /// <summary>The gateway; null for a node without one, as in a simulation.</summary>
    public GatewaySettings? Gateway { get; init; } = new();

    /// <summary>
    /// Whether the gateway refuses to listen to others where anybody would get in; <c>kv.protected-mode</c>.
    /// </summary>
    public bool IsProtected { get; init; } = true;

    /// <summary>When the certificates of TLS between nodes expire; null without their files.</summary>
    internal FileValue<DateTimeOffset[]>? PeerCertificateEnds { get; init; }

    /// <summary>What one request may cost; <c>kv.limits</c>.</summary>
    public RequestLimits Limits { get; init; } = new();

    /// <summary>What scripts may cost; <c>kv.scripts</c>.</summary>
    public ScriptSettings Scripts { get; init; } = new();

    /// <summary>The users that the configuration sets, by name; <c>kv.clients</c>.</summary>
    public IReadOnlyDictionary<string, UserRules> Users { get; init; } = ConfiguredUsers.None;

    /// <summary>The file of ACL SAVE and ACL LOAD; <c>kv.clients.acl-file</c>, null for none.</summary>
    public string? UsersFile { get; init; }

    /// <summary>The schedule of backups, which the host carries out.</summary>
    public BackupSettings Backup { get; init; } = new();

    /// <summary>The replica's bounds; <c>kv.node.name</c> and <c>kv.replication</c>.</summary>
    public ReplicaSettings Replica { get; init; } = new() { ForgetAfterMs = ReplicaSettings.WhenNeeded };

    /// <summary>True if <c>kv.group</c> or a role names the group. Otherwise the data folder may.</summary>
    public bool NamesGroup { get; init; }

    /// <summary><c>kv.notify-keyspace-events</c>: which events of keys subscribers of this node get.</summary>
    public KeyspaceEvents KeyspaceEvents { get; init; }

    /// <summary><c>kv.limits.tracked-keys</c>: the size of the table of CLIENT TRACKING.</summary>
    public int TrackedKeys { get; init; } = ClientTracking.DefaultMaxKeys;

    /// <summary><c>kv.gateway.redis-version</c>: the version that INFO and HELLO report.</summary>
    public string RedisVersion { get; init; } = StoreCommands.RedisVersion;

    /// <summary><c>kv.discovery</c>; null if the node uses seed nodes.</summary>
    public DiscoverySettings? Discovery { get; init; }

    /// <summary>The data on disk; null to keep all in memory.</summary>
    public DurabilitySettings? Durability { get; init; } = new();

    /// <summary>True if the user's configuration names <c>kv.durability</c> or <c>kv.data-folder</c>.</summary>
    internal bool NamesDurability { get; init; }

    /// <summary>The folder for the set-aside backups of a node without durability; null for none.</summary>
    public string? SetAsideFolder { get; init; }

    /// <summary>The file from which the node has its settings; null without one.</summary>
    public string? ConfigurationFile { get; init; }

    /// <summary>
    /// The configuration that every node needs: defaults of <c>kv</c>, and the serializer of the replication messages.
    /// </summary>
    public static string Reference { get; } = ReadReference();

    /// <summary>Reads the settings.</summary>
    /// <param name="config">A configuration with <see cref="Reference"/> behind it.</param>
    /// <exception cref="NodeSettingsException">A value is out of its range; the message names the setting.</exception>
    public static NodeSettings From(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        var frame = Bytes(config, "akka.remote.dot-netty.tcp.maximum-frame-size", 1 << 15, 1 << 28);
        var message = Math.Min(Bytes(config, "kv.replication.message", 1 << 10, 1 << 24), frame / 2);
        var longestMessage = Math.Max(frame - PeerCodec.OverheadBytes, message);
        var limits = new RequestLimits
        {
            // What was written before may take half of a usual message.
            MaxTransactionBytes = longestMessage - (message / 2),
            MaxKeyBytes = Bytes(config, "kv.limits.key", 1, RequestLimits.LongestKeyBytes),
            MaxValueBytes = Bytes(config, "kv.limits.value", 1, (int)RequestLimits.MaxBulkBytes),
            MaxRequestBytes = Bytes(config, "kv.limits.request", 1 << 10, 1 << 30),
            MaxLineBytes = Bytes(config, "kv.limits.line", 64, 1 << 24),
            MaxReplyBytes = Bytes(config, "kv.limits.reply", 1 << 16, 1 << 30),
        };
        CheckFrame(frame, limits);
        var durability = config.ReadSwitch("kv.durability") ? ReadDurability(config) : null;
        var gateway = ReadGateway(config, limits);
        var users = ClientAccess.Read(config);
        ClientAccess.ThrowIfOpen(config, gateway, users);
        return new NodeSettings
        {
            Durability = durability,
            NamesDurability =
                ActorEngine.IsOverridden(config, "kv.durability") || ActorEngine.IsOverridden(config, "kv.data-folder"),
            Discovery = DiscoverySettings.From(config),
            SetAsideFolder = durability is null ? ReadSetAsideFolder(config) : null,
            Gateway = gateway,
            PeerCertificateEnds = CertificateEnds.OfPeers(config),
            IsProtected = config.ReadSwitch("kv.protected-mode"),
            Backup = BackupSettings.From(config),
            Users = users,
            UsersFile = config.GetString("kv.clients.acl-file") is { Length: > 0 } file ? file : null,
            KeyspaceEvents = KeyspaceEvents.TryParse(config.GetString("kv.notify-keyspace-events"), out var events)
                ? events
                : throw new NodeSettingsException("kv.notify-keyspace-events: " + KeyspaceEvents.Refusal),
            Limits = limits,
            TrackedKeys = Number(config, "kv.limits.tracked-keys", 0, int.MaxValue),
            RedisVersion = ReadRedisVersion(config),
            Scripts = ReadScripts(config),
            NamesGroup = GroupConfiguration.NamedGroup(config) is not null,
            Replica = new ReplicaSettings
            {
                Group = GroupConfiguration.Read(config),
                LeastVoters = Number(config, "kv.consistency.voters", 1, ReplicaRegistry.MaxEntries),
                TakesVote = config.ReadSwitch("kv.consistency.votes"),
                WaitsForMajority = config.ReadSwitch("kv.cluster.wait-for-majority"),
                MayFoundDatabase = DiscoverySettings.From(config) is not { Founders: 0 },
                ProtocolLimit = Number(config, "kv.cluster.protocol-limit", 0, byte.MaxValue),
                QuorumTimeoutMs = Milliseconds(config, "kv.consistency.timeout", 1_000),
                LeaderTimeoutMs = Milliseconds(config, "kv.consistency.leader-timeout", 1_500, 10_000),
                Name = Text(config, "kv.node.name"),
                MemoryLimitBytes = MemoryLimit(config),
                Eviction = ReadEviction(config),
                AntiEntropyIntervalMs = Milliseconds(config, "kv.anti-entropy.interval", 0),
                RepairPauseMs = Milliseconds(config, "kv.anti-entropy.pause", 0),
                ConflictsKept = Number(config, "kv.conflicts.keep", 1, 1 << 20),
                MaxDriftMs = Milliseconds(config, "kv.clock.max-drift", 100),
                StepDelayMs = Milliseconds(config, "kv.clock.step-delay", 0),
                ForgetAfterMs = ReadForgetAfter(config),
                MergesOnReturn = config.ReadSwitch("kv.replication.merge-on-return"),
                BacklogBytes = Bytes(config, "kv.replication.backlog", 1 << 16, int.MaxValue),
                MessageBytes = message,
                LongestMessageBytes = longestMessage,
            },
        };
    }

    private static long ReadForgetAfter(Config config) => config.GetString("kv.replication.forget-after") == "auto"
        ? ReplicaSettings.WhenNeeded
        : Milliseconds(config, "kv.replication.forget-after", 0, int.MaxValue);

    private static ScriptSettings ReadScripts(Config config) => new()
    {
        TimeLimit = TimeSpan.FromMilliseconds(Milliseconds(config, "kv.scripts.time-limit", 1)),
        MemoryBytes = Bytes(config, "kv.scripts.memory", 1 << 20, int.MaxValue),
        MaxScripts = Number(config, "kv.scripts.keep", 1, 1 << 20),
    };

    private static string ReadRedisVersion(Config config)
    {
        var text = Text(config, "kv.gateway.redis-version");
        return Version.TryParse(text, out var version) && version is { Build: >= 0, Revision: < 0 }
            ? version.ToString()
            : throw new NodeSettingsException(
                $"kv.gateway.redis-version is \"{text}\"; it must be three numbers, such as 7.0.15.");
    }

    private static EvictionPolicy ReadEviction(Config config) =>
        EvictionPolicies.Find(Text(config, "kv.limits.eviction")) ?? throw new NodeSettingsException(
            $"kv.limits.eviction is \"{Text(config, "kv.limits.eviction")}\"; "
            + $"it may be {string.Join(", ", EvictionPolicies.Names)}.");

    private static GatewaySettings ReadGateway(Config config, RequestLimits limits) => new()
    {
        Host = Text(config, "kv.gateway.host"),
        Port = Number(config, "kv.gateway.port", 0, 65535),
        AdvertisedHost = config.GetString("kv.gateway.advertised-host") is var host
            && (host.Length == 0 || Uri.CheckHostName(host) != UriHostNameType.Unknown)
                ? host.Trim('[', ']')
                : throw new NodeSettingsException(
                    $"kv.gateway.advertised-host is '{host}'; it must be a host name or an IP address, without a port."),
        AdvertisedPort = Number(config, "kv.gateway.advertised-port", 0, 65535),
        IsClusterMode = config.ReadSwitch("kv.gateway.cluster-mode"),
        SentinelOffset = Number(config, "kv.gateway.sentinel-offset", 0, ushort.MaxValue),
        SentinelMaster = config.GetString("kv.gateway.sentinel-master") is var name
            && name is [_, ..] && !name.AsSpan().ContainsAnyExceptInRange('!', '~')
                ? name
                : throw new NodeSettingsException(
                    $"kv.gateway.sentinel-master is '{name}'; it must be printable ASCII without spaces."),
        Tls = GatewayTls.Read(config),
        MaxClients = Number(config, "kv.gateway.max-clients", 1, MostClients),
        IdleTimeout = config.ReadDuration("kv.gateway.idle-timeout"),
        WriteTimeout = config.ReadDuration("kv.gateway.write-timeout"),
        Transport = config.GetString("kv.gateway.transport") switch
        {
            "auto" => GatewayTransport.Auto,
            "epoll" when PollLoop.IsSupported => GatewayTransport.Epoll,
            "sockets" => GatewayTransport.Sockets,
            var other => throw new NodeSettingsException(
                $"kv.gateway.transport is '{other}'; it may be auto, sockets or, on Linux, epoll."),
        },
        Loops = Number(config, "kv.gateway.loops", 1, MostLoops),
        Spins = config.ReadSwitch("kv.gateway.spin"),
        TcpKeepAlive = TimeSpan.FromSeconds(Milliseconds(config, "kv.gateway.tcp-keepalive", 0) / 1000),
        SubscriberBytes = Bytes(config, "kv.limits.subscriber", 1 << 16, int.MaxValue),
        SubscriberSoftBytes = Bytes(config, "kv.limits.subscriber-soft", 1 << 16, int.MaxValue),
        SubscriberSoftTime = TimeSpan.FromSeconds(
            Milliseconds(config, "kv.limits.subscriber-soft-time", 1000) / 1000),
        InputBytes = InputLimit(config, limits),
        Levels = new ConsistencyLevels(
            DefaultLevel(config, "kv.consistency.read"),
            DefaultLevel(config, "kv.consistency.write"),
            Level(config, "kv.consistency.conditional")),
    };

    private static void CheckFrame(int frame, RequestLimits limits)
    {
        var needed = (long)limits.MaxKeyBytes + limits.MaxValueBytes + PeerCodec.OverheadBytes;
        if (frame < needed)
        {
            throw new NodeSettingsException(
                $"akka.remote.dot-netty.tcp.maximum-frame-size is {frame} bytes, and a write of kv.limits.key and kv.limits.value needs {needed}: raise the frame size or lower those limits.");
        }
    }

    private static DurabilitySettings ReadDurability(Config config) => new()
    {
        Folder = Path.Combine(Text(config, "kv.data-folder"), FileName(Text(config, "kv.node.name"))),
        Fsync = Text(config, "kv.log.fsync") switch
        {
            "interval" => FsyncPolicy.Interval,
            "always" => FsyncPolicy.Always,
            "never" => FsyncPolicy.Never,
            var other =>
                throw new NodeSettingsException($"kv.log.fsync is '{other}'; it may be interval, always or never."),
        },
        FsyncInterval = TimeSpan.FromMilliseconds(Milliseconds(config, "kv.log.fsync-interval", 10)),
        SegmentBytes = Bytes(config, "kv.log.segment", 1 << 20, 1 << 30),
        SnapshotAfterBytes = Bytes(config, "kv.log.snapshot-after", 1 << 20, int.MaxValue),
        AcceptDamage = config.ReadSwitch("kv.log.accept-damage"),
    };

    // Without durability, any name is valid.
    private static string ReadSetAsideFolder(Config config) => Path.Combine(
        config.GetString("kv.data-folder") ?? "",
        Uri.EscapeDataString(Text(config, "kv.node.name")).TrimStart('.') is { Length: > 0 } name ? name : "node");

    private static string FileName(string name) =>
        name.Length > 0 && name[0] != '.' && name.AsSpan().IndexOfAny(Path.GetInvalidFileNameChars()) < 0
            ? name
            : throw new NodeSettingsException(
                $"kv.node.name is '{name}', but it names the data folder, so it must not be empty, begin with a dot or contain a slash.");

    private static long InputLimit(Config config, RequestLimits limits)
    {
        var limit = config.ReadSize("kv.limits.input");
        return limit >= limits.MaxRequestBytes
            ? limit
            : throw new NodeSettingsException(
                $"kv.limits.input is {limit}; it must be at least kv.limits.request ({limits.MaxRequestBytes}).");
    }

    // An empty keyspace is a third of this.
    private static long MemoryLimit(Config config)
    {
        var limit = config.ReadSize("kv.limits.memory");
        return limit is 0 or >= LeastMemoryBytes
            ? limit
            : throw new NodeSettingsException(
                $"kv.limits.memory is {limit}; it must be 0 (no limit) or at least {LeastMemoryBytes}.");
    }

    // The higher one applies, so that a "read = one" left in a file does not defeat kv.consistency.level.
    private static ConsistencyLevel DefaultLevel(Config config, string path) =>
        ConsistencyLevels.Stronger(Level(config, "kv.consistency.level"), Level(config, path));

    private static ConsistencyLevel Level(Config config, string path) =>
        LevelNames.Find(Text(config, path)) ?? throw new NodeSettingsException(
            $"{path} is '{Text(config, path)}'; it may be one, leader, quorum, all or linearizable.");

    private static string Text(Config config, string path) =>
        config.GetString(path) ?? throw new NodeSettingsException($"{path} is missing.");

    private static int Bytes(Config config, string path, int min, int max) =>
        InRange(path, config.ReadSize(path), min, max);

    internal static int Number(Config config, string path, int min, int max) =>
        InRange(path, config.ReadNumber(path), min, max);

    // An hour is longer than any of them makes sense.
    private static int Milliseconds(Config config, string path, int min, int max = 3_600_000) =>
        InRange(path, (long)config.ReadDuration(path).TotalMilliseconds, min, max);

    private static int InRange(string path, long value, int min, int max) =>
        value >= min && value <= max
            ? (int)value
            : throw new NodeSettingsException($"{path} is {value}; it may be {min} to {max}.");

    private static string ReadReference()
    {
        using var stream = typeof(NodeSettings).Assembly.GetManifestResourceStream("KvStore.Node.reference.conf")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}

/// <summary>A setting is out of its range, or contradicts another; the message names it.</summary>
public sealed class NodeSettingsException : Exception
{
    /// <summary>Creates the exception.</summary>
    public NodeSettingsException()
    {
    }

    /// <summary>Creates the exception with a message.</summary>
    public NodeSettingsException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message and a cause.</summary>
    public NodeSettingsException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}

/// <summary>What must never be used twice, drawn at random for each start of a node.</summary>
/// <param name="Incarnation">Names this start in versions and mutations; not 0.</param>
/// <param name="HashSeed">Keeps clients from choosing keys that collide.</param>
/// <param name="ReplicaId">
/// Names the data, and outlives the process where there is a data folder; without one it is the same number as the
/// incarnation.
/// </param>
public readonly record struct NodeIdentity(IncarnationId Incarnation, ulong HashSeed, ReplicaId ReplicaId = default)
{
    /// <summary>Draws a fresh identity. A data folder that has been used keeps its own replica id.</summary>
    public static NodeIdentity Create()
    {
        var incarnation = Math.Max(Draw(), 1);
        return new(new(incarnation), Draw(), new(incarnation));

        static ulong Draw() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    }

    /// <summary>
    /// Where <c>math.random</c> of scripts begins. Clients see its numbers, from which its state follows: they must not
    /// tell the seed of the hashes.
    /// </summary>
    public ulong ScriptSeed
    {
        get
        {
            Span<byte> seed = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(seed, HashSeed);
            return BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(seed));
        }
    }

    /// <summary>40 hexadecimal digits of both, as Redis's <c>run_id</c>.</summary>
    public string RunId => $"{Incarnation:x16}{Incarnation.Value * 0x9e3779b97f4a7c15:x16}{(uint)Incarnation.Value:x8}";
}
