using System.Globalization;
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
    private const string Resolver = "akka.cluster.split-brain-resolver";

    // Read by KvStore's transport or by Akka.NET, but in no package's reference. The last is the embedded engine's.
    private const string Additional = """
        akka.remote.dot-netty.tcp {
          maximum-message-size = 0b
          ssl { certificate { key-path = "", flags = [] }, trusted-certificates-path = "" }
        }
        akka.cluster.pub-sub.deliver-to-publisher = off
        """;

    // Sections whose keys the user chooses.
    private static readonly string[] Open =
    [
        "akka.actor.deployment.", "akka.actor.serializers.", "akka.actor.serialization-", "akka.actor.mailbox.",
        "akka.actor.router.", "akka.coordinated-shutdown.phases.", "akka.remote.adapters.",
    ];

    // Values of hocon/engine.embedded.conf, and their counterparts here.
    private static readonly Dictionary<(string Path, string Value), string> Aliases = new()
    {
        [("akka.actor.store-dispatcher.type", "LoopDispatcher")] =
            "KvStore.Engine.Dispatch.LoopDispatcherConfigurator, KvStore.Engine",
        [("akka.actor.store-dispatcher.type", "CallingThreadDispatcher")] = "Dispatcher",
        [("akka.remote.use-dispatcher", "akka.actor.store-dispatcher")] = "akka.actor.carrier-dispatcher",
        [("akka.cluster.pub-sub.use-dispatcher", "akka.actor.store-dispatcher")] = "akka.actor.carrier-dispatcher",
    };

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
        foreach (var (path, value) in Scalars(akka, "akka"))
        {
            var text = Aliases.GetValueOrDefault((path, value.Text))
                ?? (known.Find(path) is HoconScalar example ? Rewrite(chosen, path, value.Text, example.Text) : null);
            if (text is not null)
                rewritten.Append(path).Append(" = ").Append(JsonSerializer.Serialize(text)).Append('\n');
        }
        return HoconDocument.Parse(rewritten.ToString()).WithFallback(chosen);
    }

    // The default shows the kind of a setting. Many take a duration or a size, or else "off".
    private static string? Rewrite(HoconObject chosen, string path, string value, string example)
    {
        var isSize = path.EndsWith("-size", StringComparison.Ordinal)
            || path.EndsWith("-size-exceeding", StringComparison.Ordinal);
        var hasUnit = !IsNumber(example)
            && (HoconUnits.ParseDuration(example) is not null || HoconUnits.ParseByteSize(example) is not null);
        if (HoconUnits.ParseBoolean(example) is null && !hasUnit)
        {
            if (IsNumber(example) && !IsNumber(value) && HoconUnits.ParseDuration(value) is null)
                chosen.GetDouble(path);
            return null;
        }
        if (HoconUnits.ParseBoolean(value) is { } isOn && !(hasUnit && isSize))
            return isOn ? "on" : "off";
        if (!hasUnit && HoconUnits.ParseDuration(value) is null && HoconUnits.ParseByteSize(value) is null)
            chosen.GetBoolean(path);
        if (isSize || (hasUnit && HoconUnits.ParseDuration(example) is null))
            return $"{chosen.GetByteSize(path)}b";
        var duration = chosen.GetDuration(path);
        return duration == Timeout.InfiniteTimeSpan
            ? "infinite"
            : $"{(long)Math.Ceiling(duration.TotalMilliseconds)}ms";
    }

    private static bool IsNumber(string text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _);

    // Akka.NET reports these with a stack trace, or when the cluster has started already.
    private static void CheckChoices(HoconObject chosen)
    {
        foreach (var path in (string[])["akka.loglevel", "akka.stdout-loglevel"])
        {
            var level = chosen.GetString(path, null)?.ToUpperInvariant();
            if (level is not (null or "DEBUG" or "INFO" or "WARNING" or "ERROR" or "OFF"))
                throw Wrong(chosen, path, "it may be DEBUG, INFO, WARNING, ERROR or OFF");
        }
        const string strategy = $"{Resolver}.active-strategy", quorum = $"{Resolver}.static-quorum.quorum-size";
        if (chosen.GetString(strategy, null) == "static-quorum" && chosen.GetInt(quorum, 0) < 1)
            throw Wrong(chosen, strategy, $"static-quorum needs {quorum} of at least 1");
    }

    private static HoconException Wrong(HoconObject chosen, string path, string reason) =>
        new(chosen.Find(path)!.Position, $"{path} is '{chosen.GetString(path)}'; {reason}");

    private static IEnumerable<(string Path, HoconScalar Value)> Scalars(HoconObject section, string path)
    {
        foreach (var (key, value) in section.Entries)
        {
            // Keys that need quotes, such as actor paths and type names, have no reference to go by.
            if (key.Length == 0 || !key.All(static c => char.IsAsciiLetterOrDigit(c) || c == '-'))
                continue;
            if (value is HoconScalar { Kind: not HoconScalarKind.Null } scalar)
                yield return ($"{path}.{key}", scalar);
            if (value is not HoconObject inner)
                continue;
            foreach (var found in Scalars(inner, $"{path}.{key}"))
                yield return found;
        }
    }
}
