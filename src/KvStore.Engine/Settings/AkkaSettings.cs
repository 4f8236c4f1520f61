using System.Text;
using System.Text.Json;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Remote;
using KvStore.Hocon;

namespace KvStore.Engine.Settings;

/// <summary>
/// Checks a user's <c>akka</c> settings against the reference configurations of the Akka.NET packages, and rewrites the
/// values that Akka.NET's HOCON reader lacks: fractions, some units, <c>yes</c> and <c>no</c>. Akka.NET itself ignores
/// unknown keys, and reports a wrong value without its place.
/// </summary>
internal static class AkkaSettings
{
    /// <summary>The type of the store's dispatcher where it has no loop.</summary>
    public const string CarrierDispatcher = "KvStore.Engine.Dispatch.CarrierDispatcherConfigurator, KvStore.Engine";

    private const string Resolver = "akka.cluster.split-brain-resolver";

    // Read by KvStore's transport or by Akka.NET, but in no package's reference.
    private const string Additional = """
        akka.remote.dot-netty.tcp {
          maximum-message-size = 0b
          ssl { certificate { key-path = "", flags = [] }, trusted-certificates-path = "" }
          ssl.client-certificate { path = "", key-path = "", password = "" }
        }
        """;

    // A membership's actor system has to terminate, and the process to go on.
    private static readonly (string Path, bool Needed)[] ShutdownSwitches =
    [
        ("akka.cluster.run-coordinated-shutdown-when-down", true),
        ("akka.coordinated-shutdown.terminate-actor-system", true),
        ("akka.coordinated-shutdown.exit-clr", false),
    ];

    // Sections whose keys the user chooses.
    private static readonly string[] Open =
    [
        "akka.actor.deployment.", "akka.actor.serializers.", "akka.actor.serialization-", "akka.actor.mailbox.",
        "akka.actor.router.", "akka.coordinated-shutdown.phases.", "akka.remote.adapters.", "akka.discovery.",
    ];

    private const string Phases = "akka.coordinated-shutdown.phases.";

    // Any phase may have these, though the reference shows them for a few only.
    private static readonly HoconObject AnyPhase = HoconDocument.Parse("timeout = 5s, recover = on, enabled = on");

    private static readonly Lazy<HoconObject> Packages = new(static () => HoconDocument.Parse(Additional)
        .WithFallback(Resource(typeof(DistributedPubSub), "Akka.Cluster.Tools.PublishSubscribe.reference.conf"))
        .WithFallback(Resource(typeof(DistributedPubSub), "Akka.Cluster.Tools.Singleton.reference.conf"))
        .WithFallback(Resource(typeof(Cluster), "Akka.Cluster.Configuration.Cluster.conf"))
        .WithFallback(Resource(typeof(RemoteSettings), "Akka.Remote.Configuration.Remote.conf"))
        .WithFallback(Resource(typeof(ActorSystem), "Akka.Configuration.akka.conf")));

    /// <summary>Parses a HOCON resource of the assembly that has that type.</summary>
    public static HoconObject Resource(Type inAssembly, string name)
    {
        using var reader = new StreamReader(inAssembly.Assembly.GetManifestResourceStream(name)!);
        return HoconDocument.Parse(reader.ReadToEnd(), name);
    }

    /// <summary>The settings that the packages know.</summary>
    public static HoconObject Reference => Packages.Value;

    /// <summary>Returns <paramref name="chosen"/> with values that Akka.NET can read.</summary>
    /// <param name="chosen">The user's settings.</param>
    /// <param name="defaults">The engine's own, which add keys to those of the packages.</param>
    /// <exception cref="HoconException">A key is unknown, or a value is wrong.</exception>
    public static HoconObject Translate(HoconObject chosen, HoconObject defaults)
    {
        if (chosen.Find("akka") is not HoconObject akka)
            return chosen;
        var known = Packages.Value.WithFallback(defaults);
        HoconUnknownKeys.ThrowIfAny([.. HoconUnknownKeys.Find(chosen, known, "akka").Where(
            static unknown => !Array.Exists(Open, open => unknown.Path.StartsWith(open, StringComparison.Ordinal)))]);
        CheckChoices(chosen);
        var rewritten = new StringBuilder();
        foreach (var (path, value) in Values(akka, "akka"))
        {
            if (Rewrite(chosen, path, value, Example(known, path)) is { } text)
                rewritten.Append(path).Append(" = \"").Append(JsonEncodedText.Encode(text).Value).Append("\"\n");
        }
        return HoconDocument.Parse(rewritten.ToString()).WithFallback(chosen);
    }

    private static HoconNode? Example(HoconObject known, string path) =>
        known.Find(path) ?? (path.StartsWith(Phases, StringComparison.Ordinal)
            ? AnyPhase.FindKey(path[(path.LastIndexOf('.') + 1)..])
            : null);

    private static string? Rewrite(HoconObject chosen, string path, HoconNode value, HoconNode? example)
    {
        switch (example)
        {
            case null:
                return null;
            case not null when value is HoconScalar { Kind: HoconScalarKind.Null }:
                throw new HoconException(value.Position, $"{path} is null; leave it out to get the default");
            case HoconScalar scalar:
                return AkkaValues.Rewrite(chosen, path, scalar.Text);
            case HoconObject:
                chosen.GetObject(path);
                return null;
            default:
                // Akka.NET takes anything else for an empty list.
                return value is HoconScalar or HoconObject
                    ? throw new HoconException(value.Position, $"{path} must be a list, such as [a, b]")
                    : null;
        }
    }

    // With these a node would fail after it has begun to start, or never serve.
    private static void CheckChoices(HoconObject chosen)
    {
        const string provider = "akka.actor.provider", serialize = "akka.actor.serialize-messages";
        if (!chosen.GetString(provider, "cluster")!.Contains("cluster", StringComparison.OrdinalIgnoreCase))
            throw AkkaValues.Wrong(chosen, provider, "a node needs the cluster provider");
        if (chosen.GetBoolean(serialize, false))
            throw AkkaValues.Wrong(chosen, serialize, "it does not work between a node's two actor systems");
        foreach (var (path, needed) in ShutdownSwitches)
        {
            if (chosen.GetBoolean(path, needed) != needed)
                throw AkkaValues.Wrong(chosen, path, "a downed node could not rejoin with that");
        }
        const string discovery = "akka.discovery.method";
        if (chosen.GetString(discovery, null) is not (null or "system-dns" or "config" or "aggregate") and var method
            && chosen.GetObject("akka.discovery").FindKey(method) is null)
            throw AkkaValues.Wrong(chosen, discovery, "use system-dns, config, aggregate, or a section with a class");
        const string strategy = $"{Resolver}.active-strategy", quorum = $"{Resolver}.static-quorum.quorum-size";
        if (chosen.GetString(strategy, null) == "static-quorum" && chosen.GetInt(quorum, 0) < 1)
            throw AkkaValues.Wrong(chosen, strategy, $"static-quorum needs {quorum} of at least 1");
    }

    private static IEnumerable<(string Path, HoconNode Value)> Values(HoconObject section, string path)
    {
        foreach (var (key, value) in section.Entries)
        {
            // Keys that need quotes, such as actor paths and type names, have no reference to go by.
            if (key.Length == 0 || !key.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-'))
                continue;
            yield return ($"{path}.{key}", value);
            if (value is not HoconObject inner)
                continue;
            foreach (var found in Values(inner, $"{path}.{key}"))
                yield return found;
        }
    }
}
