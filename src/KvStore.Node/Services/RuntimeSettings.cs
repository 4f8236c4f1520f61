using KvStore.Commands.Views.Settings;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Clients;
using KvStore.Node.Disk;
using KvStore.Serving.Messaging;
using KvStore.Serving.Pipeline;

namespace KvStore.Node.Services;

/// <summary>
/// What the node was told, under the names that Redis gives it: CONFIG reads it where it takes effect, and changes what
/// can change while the node runs. Used on the store's turn.
/// </summary>
internal static class RuntimeSettings
{
    /// <summary>The most that <c>kv.gateway.tcp-keepalive</c> allows.</summary>
    private const int MaxKeepAliveSeconds = 3600;

    /// <summary>The settings of one node.</summary>
    public static IReadOnlyList<Setting> Of(
        NodeSettings settings,
        NodeEndpoints endpoints,
        ClientRegistry clients,
        Replica replica,
        Func<KeyspaceNotifier> notifier) =>
    [
        .. OfGateway(settings, endpoints, clients),
        .. CertificateSettings.Of(settings),
        .. OfLog(settings.Durability, isDurable: settings.Replica.Durable),
        .. settings.Rdb.File.Length > 0 ? OfRdb(settings.Rdb, endpoints) : [],
        NotificationSetting.Of(() => notifier().Events, events => notifier().Events = events)
            .In("kv.notify-keyspace-events", Quoted).Shared(),
        Setting.Memory(
            "maxmemory",
            () => replica.Administration.Settings.MemoryLimitBytes,
            bytes => replica.Administration.ChangeMemoryLimit(bytes, replica.Administration.Settings.Eviction))
            .In("kv.limits.memory", ValidAtStart).Shared(),
        Setting.Choice(
            "maxmemory-policy",
            [.. EvictionPolicies.Names],
            () => replica.Administration.Settings.Eviction.Name(),
            policy => replica.Administration.ChangeMemoryLimit(
                replica.Administration.Settings.MemoryLimitBytes,
                EvictionPolicies.Find(policy)!.Value))
            .In("kv.limits.eviction", Quoted).Shared(),
        Setting.Number(
            "protocol-limit", 0, byte.MaxValue, () => replica.Upgrades.Limit, to => replica.Upgrades.Limit = (int)to)
            .In("kv.cluster.protocol-limit").Shared(),
        Setting.Choice(
            "wait-for-copy",
            CopyModes.Choices,
            () => CopyModes.ChoiceOf(replica.CopyWait.Mode),
            choice => replica.CopyWait.Mode = CopyModes.OfChoice(choice))
            .In(CopyModes.Path, CopyModes.InFile).Shared(),
    ];

    /// <summary>Takes over what can change while the node runs from settings that were read again.</summary>
    public static void Apply(
        NodeSettings settings, ClientRegistry clients, Replica replica, KeyspaceNotifier notifier)
    {
        if (settings.Gateway is { } gateway)
            (clients.MaxClients, clients.IdleTimeout) = (gateway.MaxClients, gateway.IdleTimeout);
        replica.Administration.ChangeMemoryLimit(settings.Replica.MemoryLimitBytes, settings.Replica.Eviction);
        notifier.Events = settings.KeyspaceEvents;
        replica.Upgrades.Limit = settings.Replica.ProtocolLimit;
        replica.CopyWait.Mode = settings.Replica.CopyMode;
    }

    /// <summary>Takes over the peers that a write needs.</summary>
    public static void Apply(NodeSettings settings, ReplicaMinimum minimum)
    {
        minimum.Replicas = settings.MinReplicasToWrite;
        // Half a second must not become 0, which turns the limit off.
        minimum.MaxLagSeconds = (int)Math.Ceiling(settings.MinReplicasMaxLag.TotalSeconds);
    }

    /// <summary>Takes over the parameters of new series and filters.</summary>
    public static void Apply(NodeSettings settings, ModuleDefaults defaults)
    {
        foreach (var (name, value) in settings.Modules.Values)
            defaults[name].Change(value);
    }

    private static IEnumerable<Setting> OfGateway(
        NodeSettings settings, NodeEndpoints endpoints, ClientRegistry clients) =>
    [
        new("port", () => (endpoints.Gateway?.Port ?? 0).ToString()),
        Setting.Fixed("tls-port", (settings.Gateway?.Tls?.Port ?? 0).ToString()),
        Setting.Fixed("cluster-enabled", settings.Gateway is { IsClusterMode: true } ? "yes" : "no"),
        Setting.Fixed("protected-mode", settings.IsProtected ? "yes" : "no"),
        Setting.Fixed("bind", settings.Gateway?.Host ?? ""),
        Setting.Fixed("unixsocket", settings.Gateway?.UnixSocket?.Path ?? ""),
        Setting.Fixed("unixsocketperm", Convert.ToString((int?)settings.Gateway?.UnixSocket?.Mode ?? 0, 8)),
        Setting.Fixed("aclfile", settings.UsersFile ?? ""),
        Setting.Number(
            "maxclients",
            1,
            NodeSettings.MostClients,
            () => clients.MaxClients,
            max => clients.MaxClients = (int)max)
            .In("kv.gateway.max-clients"),
        Setting.Number(
            "timeout",
            0,
            int.MaxValue,
            () => (long)clients.IdleTimeout.TotalSeconds,
            seconds => clients.IdleTimeout = TimeSpan.FromSeconds(seconds))
            .In("kv.gateway.idle-timeout", static seconds => seconds + "s"),
        Setting.Number(
            "tcp-keepalive",
            0,
            MaxKeepAliveSeconds,
            () => clients.KeepAliveSeconds ?? (long)(settings.Gateway?.TcpKeepAlive.TotalSeconds ?? 0),
            seconds => clients.KeepAliveSeconds = (int)seconds)
            .In("kv.gateway.tcp-keepalive", static seconds => seconds + "s"),
        Setting.Fixed("replica-announce-ip", settings.Gateway?.AdvertisedHost ?? ""),
        Setting.Fixed("replica-announce-port", $"{settings.Gateway?.AdvertisedPort ?? 0}"),
        Setting.Fixed("proto-max-bulk-len", settings.Limits.MaxValueBytes.ToString()),
        Setting.Fixed("client-query-buffer-limit", settings.Limits.MaxRequestBytes.ToString()),
        OutputLimitSetting.Of(settings.Gateway ?? new GatewaySettings()),
    ];

    // CONFIG SET accepts any limit, as Redis does, but a node does not start with one below the minimum.
    private static string ValidAtStart(string limit) =>
        long.Parse(limit) is > 0 and < NodeSettings.LeastMemoryBytes ? $"{NodeSettings.LeastMemoryBytes}" : limit;

    private static string Quoted(string text) => $"\"{text}\"";

    // Redis's aof is the log; its rdb the snapshots, which are several files and have no name of their own.
    private static IEnumerable<Setting> OfLog(DurabilitySettings? log, bool isDurable) =>
    [
        Setting.Fixed("appendonly", isDurable ? "yes" : "no"),
        Setting.Fixed("appendfsync", log?.Fsync switch
        {
            FsyncPolicy.Always => "always",
            FsyncPolicy.Never => "no",
            _ => "everysec",
        }),
        Setting.Fixed("dir", isDurable && log is not null ? Path.GetFullPath(log.Folder) : ""),
        Setting.Fixed("dbfilename", ""),
    ];

    // These replace the earlier settings of the same names.
    private static IEnumerable<Setting> OfRdb(RdbSettings rdb, NodeEndpoints endpoints) =>
    [
        Setting.Fixed("dir", Path.GetDirectoryName(rdb.File) ?? ""),
        Setting.Fixed("dbfilename", Path.GetFileName(rdb.File)),
        new("save", () => endpoints.Rdb?.SavePoints ?? "", points =>
        {
            if (RdbSettings.ParsePoints(points) is null)
                return "Invalid save parameters";
            endpoints.Rdb?.SavePoints = points;
            return null;
        }),
    ];
}
