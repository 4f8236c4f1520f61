using System.Collections;
using KvStore.Engine;
using KvStore.Hocon;
using KvStore.Host.Configuration;
using KvStore.Host.Lifetime;
using KvStore.Host.Metrics;
using KvStore.Host.RedisConf;
using KvStore.Hosting.Configuration;
using KvStore.Hosting.Web;
using KvStore.Node;
using KvStore.Node.Observation;
using KvStore.Serving.Views.Settings;

namespace KvStore.Host;

/// <summary><c>check</c>: the settings that a node would start with, and where each of them was chosen.</summary>
internal static class SettingsReport
{
    private const string Reference = "reference.conf";
    private const string Default = "default";

    /// <summary>Prints a line for each setting, or the line with which a node would refuse to start.</summary>
    public static async Task<int> RunAsync(NodeArguments arguments)
    {
        try
        {
            var environment = Environment.GetEnvironmentVariables();
            // At a terminal, the many defaults would bury the chosen settings and the warnings.
            foreach (var line in Lines(arguments, environment, showsDefaults: Console.IsOutputRedirected))
                await Console.Out.WriteLineAsync(line);
            var config = ConfigurationFactory.ParseString(HostConfiguration.Load(arguments, environment, out var own));
            var ofCapacity = CapacityCheck.Warnings(config);
            foreach (var warning in own.Warnings.Concat(NodeConfiguration.Warnings(config)).Concat(ofCapacity))
                await Console.Error.WriteLineAsync("warning: " + Messages.WithoutPasswords(warning));
            return ExitCodes.Ok;
        }
        catch (Exception error) when (ExitReason.Explain(error, arguments) is { } explanation)
        {
            return await ExitReason.PrintAsync(explanation);
        }
    }

    /// <summary>The lines: <c>path = value  # where</c>. Passwords and secrets are not shown.</summary>
    /// <exception cref="HoconException">A setting is wrong.</exception>
    /// <exception cref="NodeSettingsException">The settings do not go together.</exception>
    public static IReadOnlyList<string> Lines(
        NodeArguments arguments, IDictionary environment, bool showsDefaults = true)
    {
        // All that a start reads, before anything is shown.
        var config = ConfigurationFactory.ParseString(HostConfiguration.Load(arguments, environment, out var own));
        var node = NodeSettings.From(config);
        ClientAccess.CheckUsersFile(node);
        _ = PeerAdmission.Of(own.Settings, own.IsRedis).Apply(config, node);
        _ = (WebSettings.From(config), MetricsExport.Collector(config), LogFormat.IsJson(config));
        var settings = new List<(string Path, string Value, string Origin)>();
        var known = NodeConfiguration.Reference.WithFallback(NodeConfiguration.Defaults(own.Settings))
            .WithFallback(ActorEngine.Reference);
        Add(settings, HostConfiguration.Effective(arguments, environment), known, "");
        var hidden = showsDefaults ? 0 : settings.RemoveAll(static s => s.Origin == Default);
        var longest = settings.Select(static s => s.Path.Length + s.Value.Length).DefaultIfEmpty().Max();
        var width = Math.Min(longest, 60) + 3;
        var lines = settings.ConvertAll(s => $"{s.Path} = {s.Value}".PadRight(width) + "  # " + s.Origin);
        if (hidden > 0)
            lines.Add($"# {hidden} settings have their defaults; to list them too, pipe this into another command");
        return lines;
    }

    private static void Add(
        List<(string Path, string Value, string Origin)> settings, HoconObject parent, HoconNode? known, string prefix)
    {
        foreach (var (key, value) in parent.Entries)
        {
            var (path, example) = (prefix + key, (known as HoconObject)?.FindKey(key));
            if (value is HoconObject { Keys.Count: > 0 } child)
                Add(settings, child, example, path + ".");
            else
                settings.Add((path, Shown(path, Text(value), isKnown: example is not null), Origin(value.Position)));
        }
    }

    // A key of the user's own may hold a password for a substitution, and a collector's address may have its token.
    private static string Shown(string path, string text, bool isKnown)
    {
        var hasToken = path == "kv.metrics.otlp" && text.AsSpan().ContainsAny('@', '?');
        var isSecret = !isKnown || hasToken || RedisDirectives.SecretPaths.Contains(path, StringComparer.Ordinal);
        return isSecret && text is not ("\"\"" or "[]") ? "(not shown)" : Messages.WithoutPasswords(text);
    }

    private static string Text(HoconNode value) => value switch
    {
        HoconArray array => $"[{string.Join(", ", array.Items.Select(Text))}]",
        HoconScalar { Kind: HoconScalarKind.Text } text => $"\"{NodeConfiguration.Escape(text.Text)}\"",
        HoconScalar scalar => scalar.Text,
        _ => "{}",
    };

    private static string Origin(SourcePosition position) =>
        position.Source == Reference || position.Source.StartsWith("engine.", StringComparison.Ordinal)
            ? Default
            : position.Source == Translation.RedisDefault ? position.Source : position.ToString();
}
