using KvStore.Engine;
using KvStore.Hocon;
using KvStore.Node;

namespace KvStore.Hosting.Configuration;

/// <summary>
/// Checks a user's settings, and puts them over the engine's and the store's defaults. They are resolved here, with
/// <c>KvStore.Hocon</c>, into one flat text that either actor engine reads alike.
/// </summary>
internal static class NodeConfiguration
{
    /// <summary>The name of the actor system, which all nodes of a cluster share.</summary>
    public const string SystemName = "kvstore";

    public static HoconObject Reference { get; } = HoconDocument.Parse(NodeSettings.Reference, "reference.conf");

    /// <summary>Returns the flat text.</summary>
    /// <param name="chosen">The user's settings.</param>
    /// <param name="commandLine">Those from a command line, which must not have secrets.</param>
    /// <exception cref="HoconException">A setting is wrong: the message says where.</exception>
    public static string Resolve(HoconObject chosen, HoconObject commandLine)
    {
        HoconUnknownKeys.ThrowIfAny(chosen, Reference, "kv");
        SettingShapes.ThrowIfWrong(chosen, Reference);
        var translated = ActorEngine.Translate(chosen);
        CheckTypes(chosen);
        SecretSettings.ThrowIfAltered(chosen);
        var transport = ActorEngine.Transport(chosen);
        TlsCheck.ThrowIfWrong(chosen, transport.HonoursTls, transport.Title);
        var secret = PeerPort.Settle(chosen, commandLine, transport.SecretSetting, transport.Title);
        return translated.WithFallback(Defaults(chosen)).WithFallback(Reference).Render() + secret;
    }

    /// <summary>The defaults that depend on the user's settings.</summary>
    public static HoconObject Defaults(HoconObject chosen) =>
        DiscoveryDefaults.For(chosen).WithFallback(ActorEngine.Defaults(chosen));

    /// <summary>A sentence for each setting that is accepted, but probably not meant.</summary>
    public static IEnumerable<string> Warnings(Config config) =>
        ActorEngine.Warnings(config).Concat(PeerPort.Warnings(config)).Concat(FolderWarnings(config))
            .Concat(PeerCertificateUsage.Warnings(config));

    /// <summary>Escapes a text for quotes in HOCON.</summary>
    public static string Escape(string text) =>
        text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal);

    private static IEnumerable<string> FolderWarnings(Config config)
    {
        foreach (var setting in (string[])["kv.data-folder", "kv.backup.folder", "kv.archive.folder"])
        {
            if (config.GetString(setting)?.Any(char.IsControl) == true)
            {
                yield return $"{setting} contains a control character: in quotes, \\t is a tab and \\n a newline. "
                    + "Write a Windows path with forward slashes, such as \"C:/temp/new\".";
            }
        }
    }

    private static void CheckForgetAfter(HoconObject chosen)
    {
        if (chosen.GetString("kv.replication.forget-after", "auto") != "auto")
            chosen.GetDuration("kv.replication.forget-after", TimeSpan.Zero);
    }

    /// <summary>
    /// Reads what is read by type later, so that a wrong one is an error with file, line and column: the engines know
    /// only the path, or take what they can't read for nothing.
    /// </summary>
    private static void CheckTypes(HoconObject chosen)
    {
        string[] sizes =
        [
            "kv.limits.key", "kv.limits.value", "kv.limits.request", "kv.limits.line", "kv.limits.reply",
            "kv.replication.backlog", "kv.limits.subscriber", "kv.limits.subscriber-soft", "kv.limits.input",
            "kv.limits.buffers", "kv.replication.message", "kv.log.segment", "kv.log.snapshot-after",
            "kv.history.max-size", "kv.limits.values-in-memory",
            "akka.remote.dot-netty.tcp.maximum-frame-size", "akka.remote.dot-netty.tcp.maximum-message-size",
        ];
        string[] numbers =
            [
                "kv.gateway.port", "kv.gateway.sentinel-offset",
                "kv.gateway.max-clients", "kv.gateway.loops",
                "kv.web.port",
                "kv.conflicts.keep", "kv.discovery.founders", "kv.backup.keep",
                "kv.limits.tracked-keys",
                "kv.cluster.protocol-limit",
                "kv.replication-factor", "kv.rebalance.throttle",
                "akka.remote.dot-netty.tcp.port",
            ];
        string[] durations = [
            "kv.gateway.idle-timeout",
            "kv.gateway.write-timeout",
            "kv.gateway.tcp-keepalive",
            "kv.limits.subscriber-soft-time",
            "kv.log.fsync-interval", "kv.log.scrub-interval", "kv.backup.interval",
            "kv.anti-entropy.interval",
            "kv.anti-entropy.pause", "kv.history.retention",
            "kv.clock.max-drift", "kv.clock.step-delay", "kv.archive.keep",
            "kv.consistency.timeout", "kv.consistency.leader-timeout", "kv.consistency.min-replicas-max-lag",
            "akka.cluster.split-brain-resolver.stable-after",
        ];
        string[] texts = [
            "kv.node.name", "kv.group", "kv.zone", "kv.discovery.name",
            "kv.gateway.host",
            "kv.web.host",
            "kv.data-folder", "kv.backup.folder", "kv.archive.folder",
            "kv.log.fsync",
            "kv.consistency.level", "kv.consistency.read", "kv.consistency.write", "kv.consistency.local",
            "kv.consistency.wait-for-copy", "kv.consistency.without-majority",
            "kv.cluster.wait-for-majority", "kv.cluster.wait-for-seeds",
            "akka.remote.dot-netty.tcp.hostname",
            "akka.loglevel",
        ];
        string[] switches =
        [
            "kv.cluster.start-alone",
            "kv.consistency.votes", "kv.durability", "kv.rebalance.auto", "kv.replication.merge-on-return",
            "kv.consistency.leader-follows-clients",
            "kv.log.accept-damage", "kv.backup.users", "kv.backup.settings",
            "kv.protected-mode", "kv.gateway.protected-mode",
            "kv.web.enabled",
            "kv.gateway.tls.user-by-common-name", "kv.gateway.tcp", "kv.gateway.resp-only",
        ];
        foreach (var path in switches)
            chosen.GetBoolean(path, defaultValue: true);
        foreach (var path in sizes)
            chosen.GetByteSize(path, 0);
        foreach (var path in numbers)
            chosen.GetInt(path, 0);
        foreach (var path in durations)
            chosen.GetDuration(path, TimeSpan.Zero);
        foreach (var path in texts)
            chosen.GetString(path, "");
        CheckForgetAfter(chosen);
        CheckStrategy(chosen);
        CheckSeeds(chosen);
    }

    private static void CheckSeeds(HoconObject chosen)
    {
        foreach (var seed in chosen.GetStringList("akka.cluster.seed-nodes", []))
        {
            if (!Address.TryParse(seed, out Address? address)
                || address.Host is null
                || address.System != SystemName)
                throw new HoconException(
                    chosen.Find("akka.cluster.seed-nodes")!.Position,
                    $"'{seed}' is not a seed address such as akka.tcp://{SystemName}@127.0.0.1:4053");
        }
    }

    // Akka.NET finds out when the cluster has begun, and says so in its log only.
    private static void CheckStrategy(HoconObject chosen)
    {
        const string path = "akka.cluster.split-brain-resolver.active-strategy";
        string[] known = ["keep-majority", "static-quorum", "keep-oldest", "down-all", "lease-majority"];
        if (chosen.GetString(path, null) is { } strategy && !known.Contains(strategy))
            throw new HoconException(
                chosen.Find(path)!.Position, $"{path}: '{strategy}' is not one of {string.Join(", ", known[..4])}");
    }
}
