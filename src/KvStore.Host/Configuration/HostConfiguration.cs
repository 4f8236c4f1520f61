using System.Collections;
using System.Text.RegularExpressions;
using KvStore.Engine;
using KvStore.Hocon;
using KvStore.Node;

namespace KvStore.Host.Configuration;

/// <summary>
/// Puts a node's configuration together: command line over environment over file over the engine's and the store's
/// defaults. It is resolved here, with <c>KvStore.Hocon</c>, into one flat text that either actor engine reads alike.
/// </summary>
internal static partial class HostConfiguration
{
    private static readonly HoconObject Reference = HoconDocument.Parse(NodeSettings.Reference, "reference.conf");

    /// <summary>Loads everything and returns the flat text.</summary>
    /// <exception cref="HoconException">A file, variable or argument is wrong: the message says where.</exception>
    /// <exception cref="IOException">The file can't be read.</exception>
    public static string Load(NodeArguments arguments, IDictionary environment)
    {
        var chosen = Choose(arguments, environment);
        HoconUnknownKeys.ThrowIfAny(chosen, Reference, "kv");
        SettingShapes.ThrowIfWrong(chosen, Reference);
        var translated = ActorEngine.Translate(chosen);
        CheckTypes(chosen);
        var transport = ActorEngine.Transport(chosen);
        TlsCheck.ThrowIfWrong(chosen, transport.HonoursTls, transport.Title);
        var secret = PeerPort.Settle(chosen, FromArguments(arguments.Set), transport.SecretSetting, transport.Title);
        return translated.WithFallback(Defaults(chosen)).WithFallback(Reference).Render() + secret;
    }

    /// <summary>
    /// What <see cref="Load"/> puts together, with the place where each setting was chosen. It checks nothing.
    /// </summary>
    public static HoconObject Effective(NodeArguments arguments, IDictionary environment)
    {
        var chosen = Choose(arguments, environment);
        return chosen.WithFallback(Defaults(chosen)).WithFallback(Reference);
    }

    /// <summary>
    /// A sentence about a setting with the place where that was chosen in front of it. What reads the flat text knows
    /// only the path.
    /// </summary>
    public static string Locate(string sentence, NodeArguments arguments, IDictionary environment)
    {
        var chosen = Choose(arguments, environment);
        return SettingPath()
            .Matches(sentence)
            .Select(path => chosen.Find(path.Value))
            .FirstOrDefault(static setting => setting is not null) is { } found
            ? $"{found.Position}: {sentence}"
            : sentence;
    }

    [GeneratedRegex(@"\b(?:kv|akka)(?:\.[a-z0-9-]+)+", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex SettingPath();

    private static HoconObject Defaults(HoconObject chosen) =>
        DiscoveryDefaults.For(chosen).WithFallback(ActorEngine.Defaults(chosen));

    // What the file, the environment and the command line say.
    private static HoconObject Choose(NodeArguments arguments, IDictionary environment)
    {
        var file = arguments.ConfigFile is null ? HoconObject.Empty : HoconDocument.Load(arguments.ConfigFile);
        var outside = HoconOverrides.FromEnvironment(Variables(environment), Reference).WithFallback(file);
        var isTls = FromArguments(arguments.Set)
            .WithFallback(outside)
            .GetBoolean("akka.remote.dot-netty.tcp.enable-ssl", false);
        return FromArguments(arguments.Overrides(isTls ? "akka.ssl.tcp" : "akka.tcp"))
            .WithFallback(outside)
            .WithNumberedLists();
    }

    private static void CheckForgetAfter(HoconObject chosen)
    {
        if (chosen.GetString("kv.replication.forget-after", "auto") != "auto")
            chosen.GetDuration("kv.replication.forget-after", TimeSpan.Zero);
    }

    private static HoconObject FromArguments(IEnumerable<string> settings) =>
        HoconOverrides.FromArguments(settings, defaults: Reference);

    /// <summary>
    /// Reads what is read by type later, so that a wrong one is an error with file, line and column: the engines know
    /// only the path, or take what they can't read for nothing.
    /// </summary>
    private static void CheckTypes(HoconObject chosen)
    {
        string[] sizes =
        [
            "kv.limits.key", "kv.limits.value", "kv.limits.request", "kv.limits.line", "kv.limits.reply", "kv.replication.backlog",
            "kv.limits.subscriber", "kv.limits.subscriber-soft", "kv.limits.input",
            "kv.replication.message", "kv.log.segment", "kv.log.snapshot-after", "akka.remote.dot-netty.tcp.maximum-frame-size", "akka.remote.dot-netty.tcp.maximum-message-size",
        ];
        string[] numbers =
            [
                "kv.gateway.port", "kv.gateway.sentinel-offset",
                "kv.gateway.max-clients", "kv.gateway.loops",
                "kv.web.port",
                "kv.conflicts.keep", "kv.discovery.founders", "kv.backup.keep",
                "kv.limits.tracked-keys",
                "kv.consistency.voters", "kv.cluster.protocol-limit",
                "kv.replication-factor", "kv.rebalance.throttle",
                "akka.remote.dot-netty.tcp.port",
            ];
        string[] durations = [
            "kv.gateway.idle-timeout",
            "kv.gateway.write-timeout",
            "kv.gateway.tcp-keepalive",
            "kv.limits.subscriber-soft-time",
            "kv.log.fsync-interval", "kv.backup.interval",
            "kv.anti-entropy.interval",
            "kv.anti-entropy.pause",
            "kv.clock.max-drift", "kv.clock.step-delay",
            "kv.consistency.timeout", "kv.consistency.leader-timeout",
            "akka.cluster.split-brain-resolver.stable-after",
        ];
        string[] texts = [
            "kv.node.name", "kv.group", "kv.zone", "kv.discovery.name",
            "kv.gateway.host",
            "kv.web.host",
            "kv.data-folder", "kv.backup.folder",
            "kv.log.fsync",
            "kv.consistency.level", "kv.consistency.read", "kv.consistency.write",
            "akka.remote.dot-netty.tcp.hostname",
            "akka.loglevel",
        ];
        string[] switches =
        [
            "kv.cluster.start-alone", "kv.cluster.wait-for-majority", "kv.consistency.votes",
            "kv.durability", "kv.rebalance.auto", "kv.replication.merge-on-return",
            "kv.log.accept-damage", "kv.backup.users", "kv.backup.settings",
            "kv.protected-mode",
            "kv.web.enabled",
            "kv.gateway.tls.user-by-common-name",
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
        foreach (var seed in chosen.GetStringList("akka.cluster.seed-nodes", []))
        {
            if (!Address.TryParse(seed, out Address? address)
                || address.Host is null
                || address.System != NodeArguments.SystemName)
                throw new HoconException(
                    chosen.Find("akka.cluster.seed-nodes")!.Position,
                    $"'{seed}' is not a seed address such as akka.tcp://{NodeArguments.SystemName}@127.0.0.1:4053");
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

    private static IEnumerable<KeyValuePair<string, string>> Variables(IDictionary environment)
    {
        foreach (DictionaryEntry variable in environment)
            yield return new((string)variable.Key, (string?)variable.Value ?? "");
    }
}
