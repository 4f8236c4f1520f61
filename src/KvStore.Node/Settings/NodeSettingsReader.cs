using System.Net;
using KvStore.Commands.Sessions;
using KvStore.Commands.Views;
using KvStore.Core.Replication.Consistency;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Engine;
using KvStore.Loop;
using KvStore.Node.Disk;
using KvStore.Protocol.Peer;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Sandbox;
using KvStore.Serving.Pipeline;

namespace KvStore.Node;

/// <summary>Reads <see cref="NodeSettings"/> from a configuration, and checks their ranges.</summary>
internal static class NodeSettingsReader
{
    // Of threads that share one store more would only wait for each other.
    private const int MostLoops = 32;

    public static NodeSettings Read(Config config)
    {
        var frame = Bytes(config, "akka.remote.dot-netty.tcp.maximum-frame-size", 1 << 15, 1 << 28);
        var message = Math.Min(Bytes(config, "kv.replication.message", 1 << 10, 1 << 24), frame / 2);
        var longestMessage = Math.Max(frame - PeerCodec.OverheadBytes, message);
        // What was written before may take half of a usual message.
        var limits = ReadLimits(config) with { MaxTransactionBytes = longestMessage - (message / 2) };
        CheckFrame(frame, limits);
        var durability = config.ReadSwitch("kv.durability") ? ReadDurability(config) : null;
        var gateway = ReadGateway(config, limits);
        return ClientAccess.Read(config, gateway) with
        {
            Durability = durability,
            NamesDurability =
                ActorEngine.IsOverridden(config, "kv.durability") || ActorEngine.IsOverridden(config, "kv.data-folder"),
            Discovery = DiscoverySettings.From(config),
            SetAsideFolder = durability is null ? ReadSetAsideFolder(config) : null,
            Gateway = gateway,
            PeerCertificateEnds = CertificateEnds.OfPeers(config),
            PeerClient = PeerClientCertificate.Read(config),
            IsProtected = ClientAccess.IsProtected(config),
            Backup = BackupSettings.From(config),
            Archive = ArchiveSettings.From(config),
            Import = ImportSettings.From(config),
            Rdb = RdbSettings.From(config),
            KeyspaceEvents = KeyspaceEvents.TryParse(config.GetString("kv.notify-keyspace-events"), out var events)
                ? events
                : throw new NodeSettingsException("kv.notify-keyspace-events: " + KeyspaceEvents.Refusal),
            Limits = limits.WithValueBytes(limits.MaxValueBytes),
            MinReplicasToWrite = Number(config, "kv.consistency.min-replicas-to-write", 0, int.MaxValue),
            MinReplicasMaxLag = TimeSpan.FromMilliseconds(
                Milliseconds(config, "kv.consistency.min-replicas-max-lag", 0, int.MaxValue)),
            TrackedKeys = Number(config, "kv.limits.tracked-keys", 0, int.MaxValue),
            RedisVersion = ReadRedisVersion(config),
            Databases = Number(config, "kv.databases", StorageKey.FirstDatabases, StorageKey.MaxDatabases),
            Scripts = ReadScripts(config),
            InitialValues = config.GetStringList("kv.config-set").Select(ReadInitialValue).ToArray(),
            Modules = ModuleSettings.Read(config),
            NamesGroup = GroupConfiguration.NamedGroup(config) is not null,
            Replica = new ReplicaSettings
            {
                Group = GroupConfiguration.Read(config),
                LeastVoters = VotersConfiguration.Read(config) ?? 1,
                SeededVoters = VotersConfiguration.FromSeeds(config),
                TakesVote = config.ReadSwitch("kv.consistency.votes"),
                WaitsForMajority = StartWaits.ForMajority(config),
                WaitsForSeeds = StartWaits.ForSeeds(config),
                MayFoundDatabase = DiscoverySettings.From(config) is not { Founders: 0 },
                ProtocolLimit = Number(config, "kv.cluster.protocol-limit", 0, byte.MaxValue),
                QuorumTimeoutMs = Milliseconds(config, "kv.consistency.timeout", 1_000),
                LeaderTimeoutMs = Milliseconds(config, "kv.consistency.leader-timeout", 1_500, 10_000),
                CopyMode = CopyModes.Read(config),
                ServesWithoutMajority = WithoutMajority.Serves(config),
                FollowClientsMs = ReadFollowClients(config),
                Name = Text(config, "kv.node.name"),
                MemoryLimitBytes = MemoryLimit(config),
                ValuesInMemoryBytes = ValuesInMemory(config, isDurable: durability is not null),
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

    private static long ReadFollowClients(Config config) =>
        config.ReadSwitch("kv.consistency.leader-follows-clients") ? ReplicaSettings.UsualFollowClientsMs : 0;

    private static RequestLimits ReadLimits(Config config) => new()
    {
        MaxKeyBytes = Bytes(config, "kv.limits.key", 1, RequestLimits.LongestKeyBytes),
        MaxValueBytes = Bytes(config, "kv.limits.value", 1, (int)RequestLimits.MaxBulkBytes),
        MaxRequestBytes = Bytes(config, "kv.limits.request", 1 << 10, 1 << 30),
        MaxLineBytes = Bytes(config, "kv.limits.line", 64, 1 << 24),
        MaxReplyBytes = Bytes(config, "kv.limits.reply", 1 << 16, 1 << 30),
    };

    private static long ReadForgetAfter(Config config) => config.GetString("kv.replication.forget-after") == "auto"
        ? ReplicaSettings.WhenNeeded
        : Milliseconds(config, "kv.replication.forget-after", 0, int.MaxValue);

    private static (string Name, string Value) ReadInitialValue(string line, int index)
    {
        if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [var name, var value])
            throw new NodeSettingsException($"kv.config-set, item {index + 1}: it must be a name and a value.");
        return StartSettings.Check(name, value) is { } why
            ? throw new NodeSettingsException($"kv.config-set, {name}: {why}.")
            : (name, value);
    }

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
        OtherHosts = config.GetStringList("kv.gateway.other-hosts").Select(CheckOtherHost).ToArray(),
        Port = Number(config, "kv.gateway.port", 0, 65535),
        Listens = config.ReadSwitch("kv.gateway.tcp"),
        UnixSocket = UnixSocketSettings.Read(config),
        IsRespOnly = config.ReadSwitch("kv.gateway.resp-only"),
        Commands = ClientAccess.ReadCommands(config),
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
        MaxClients = Number(config, "kv.gateway.max-clients", 1, NodeSettings.MostClients),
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
        BufferBytes = BufferLimit(config),
        Levels = new ConsistencyLevels(
            DefaultLevel(config, "kv.consistency.read"),
            DefaultLevel(config, "kv.consistency.write"),
            Level(config, "kv.consistency.conditional"))
        {
            Local = Local(config, "kv.consistency.local"),
        },
    };

    private static string CheckOtherHost(string host) => IPAddress.TryParse(host.TrimStart('-'), out _)
        ? host
        : throw new NodeSettingsException($"kv.gateway.other-hosts has '{host}', which is not an IP address.");

    private static void CheckFrame(int frame, RequestLimits limits)
    {
        // Longer values travel in parts.
        var valueBytes = Math.Min(limits.MaxValueBytes, WriteLimits.FramedValueBytes);
        var needed = (long)limits.MaxKeyBytes + valueBytes + PeerCodec.OverheadBytes;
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
        ScrubInterval = TimeSpan.FromMilliseconds(Milliseconds(config, "kv.log.scrub-interval", 0, int.MaxValue)),
        HistoryRetention = TimeSpan.FromMilliseconds(Milliseconds(config, "kv.history.retention", 0, int.MaxValue)),
        HistoryBytes = config.ReadSize("kv.history.max-size") is >= 0 and var bytes
            ? bytes
            : throw new NodeSettingsException("kv.history.max-size must not be negative."),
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

    private static long BufferLimit(Config config) => config.ReadSize("kv.limits.buffers") switch
    {
        (0 or >= 1 << 20) and var limit => limit,
        var limit => throw new NodeSettingsException(
            $"kv.limits.buffers is {limit}; it must be 0 (a share of the RAM) or at least 1m."),
    };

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
        return limit is 0 or >= NodeSettings.LeastMemoryBytes
            ? limit
            : throw new NodeSettingsException(
                $"kv.limits.memory is {limit}; it must be 0 (no limit) or at least {NodeSettings.LeastMemoryBytes}.");
    }

    private static long ValuesInMemory(Config config, bool isDurable) =>
        config.ReadSize("kv.limits.values-in-memory") switch
        {
            0 => 0,
            < NodeSettings.LeastMemoryBytes and var limit => throw new NodeSettingsException(
                $"kv.limits.values-in-memory is {limit}; it must be 0 (no limit) or at least 1m."),
            var limit => isDurable ? limit : throw new NodeSettingsException(
                "kv.limits.values-in-memory needs a data folder; set it to 0, or kv.durability to on."),
        };

    // The higher one applies, so that a "read = one" left in a file does not defeat kv.consistency.level.
    private static ConsistencyLevel DefaultLevel(Config config, string path) =>
        ConsistencyLevels.Stronger(Level(config, "kv.consistency.level"), Level(config, path));

    // For plain commands, one means the same as default here: only kv.consistency.local makes them local.
    public static ConsistencyLevel Level(Config config, string path)
    {
        var name = Text(config, path);
        if (LevelNames.IsDefault(name))
            return path == "kv.consistency.conditional" ? ConsistencyLevel.Leader : ConsistencyLevel.One;
        return LevelNames.Find(name)
            ?? throw new NodeSettingsException($"{path} is '{name}'; it may be {LevelNames.Choices}.");
    }

    private static LocalCommands Local(Config config, string path) => Text(config, path).ToLowerInvariant() switch
    {
        "off" or "no" or "false" => LocalCommands.Off,
        "reads" => LocalCommands.Reads,
        "all" => LocalCommands.All,
        _ => throw new NodeSettingsException($"{path} is '{Text(config, path)}'; it may be off, reads or all."),
    };

    private static string Text(Config config, string path) =>
        config.GetString(path) ?? throw new NodeSettingsException($"{path} is missing.");

    private static int Bytes(Config config, string path, int min, int max) =>
        InRange(path, config.ReadSize(path), min, max);

    public static int Number(Config config, string path, int min, int max) =>
        InRange(path, config.ReadNumber(path), min, max);

    // An hour is longer than any of them makes sense.
    private static int Milliseconds(Config config, string path, int min, int max = 3_600_000) =>
        InRange(path, (long)config.ReadDuration(path).TotalMilliseconds, min, max);

    private static int InRange(string path, long value, int min, int max) =>
        value >= min && value <= max
            ? (int)value
            : throw new NodeSettingsException($"{path} is {value}; it may be {min} to {max}.");
}
