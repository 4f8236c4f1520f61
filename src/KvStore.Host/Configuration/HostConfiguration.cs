using System.Collections;
using System.Text.RegularExpressions;
using KvStore.Hocon;
using KvStore.Host.RedisConf;
using KvStore.Hosting.Configuration;

namespace KvStore.Host.Configuration;

/// <summary>
/// Puts the server's configuration together: command line over environment over file over the defaults.
/// </summary>
internal static partial class HostConfiguration
{
    private static HoconObject Reference => NodeConfiguration.Reference;

    /// <summary>Loads everything and returns the flat text.</summary>
    /// <exception cref="HoconException">A file, variable or argument is wrong: the message says where.</exception>
    /// <exception cref="IOException">The file can't be read.</exception>
    public static string Load(NodeArguments arguments, IDictionary environment) => Load(arguments, environment, out _);

    /// <summary>Also returns the user's own settings, without the defaults.</summary>
    public static string Load(NodeArguments arguments, IDictionary environment, out UserSettings chosen)
    {
        chosen = Choose(arguments, environment);
        return NodeConfiguration.Resolve(chosen.Settings, FromArguments(arguments.Set));
    }

    /// <summary>
    /// What <c>Load</c> puts together, with the place where each setting was chosen. It checks nothing.
    /// </summary>
    public static HoconObject Effective(NodeArguments arguments, IDictionary environment)
    {
        var chosen = Choose(arguments, environment).Settings;
        return chosen.WithFallback(NodeConfiguration.Defaults(chosen)).WithFallback(Reference);
    }

    /// <summary>
    /// A sentence about a setting with the place where that was chosen in front of it. What reads the flat text knows
    /// only the path.
    /// </summary>
    public static string Locate(string sentence, NodeArguments arguments, IDictionary environment)
    {
        var chosen = Choose(arguments, environment).Settings;
        return SettingPath()
            .Matches(sentence)
            .Select(path => chosen.Find(path.Value))
            .FirstOrDefault(static setting => setting is not null) is { } found
            ? $"{found.Position}: {sentence}"
            : sentence;
    }

    [GeneratedRegex(@"\b(?:kv|akka)(?:\.[a-z0-9-]+)+", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex SettingPath();

    // What the file, the environment and the command line say.
    private static UserSettings Choose(NodeArguments arguments, IDictionary environment)
    {
        var image = ReadsImageVariables(arguments, environment) ? new ImageDirectives(new(environment)) : null;
        var replacesServer = arguments.IsRedisServer
            || (image is not null && !ConfiguresClients(arguments, environment) && image.IsUsed);
        var volume = replacesServer ? FindVolume(arguments, environment) : null;
        var directives = new DirectiveReader(volume)
        {
            IsOpenImage = volume is not null && (image?.AllowsEmptyPassword ?? arguments.IsRedisServer),
        };
        var hocon = arguments.ConfigFile is { } path
            ? ReadFile(Path.Combine(volume ?? "", path), arguments, directives)
            : null;
        var outside = HoconOverrides.FromEnvironment(Variables(environment), Reference)
            .WithFallback(hocon ?? HoconObject.Empty);
        // Beside KvStore's own logins, such variables may be meant for an application that shares the environment.
        var ignoresVariables = !replacesServer && FromArguments(arguments.Set).WithFallback(outside).Has("kv.clients");
        AddFlags(directives, arguments, ignoresVariables ? null : image, replacesServer);
        var isTls = FromArguments(arguments.Set)
            .WithFallback(outside)
            .GetBoolean("akka.remote.dot-netty.tcp.enable-ssl", false);
        var line = FromArguments(arguments.Overrides(isTls ? "akka.ssl.tcp" : "akka.tcp"));
        var isRedis = hocon is null
            && (arguments.ConfigFile is not null || arguments.RedisFlags.Count > 0 || replacesServer);
        var native = line.WithFallback(outside).WithNumberedLists();
        if (isRedis || IsLoneContainer(native, environment))
        {
            var isLone = PeerAdmission.IsLone(native);
            var hasBind = isRedis && directives.Directives.Any(static d => d.Name == "bind");
            var wanted = Variables(environment).Where(v => !IsUnwantedWildcard(v, hasBind, isLone));
            outside = HoconOverrides.FromEnvironment(wanted, Reference).WithFallback(hocon ?? HoconObject.Empty);
        }
        var redis = RedisConfiguration.Translate(directives, line.WithFallback(outside).WithNumberedLists(), isRedis);
        redis.CheckRestrictions(line);
        if (ignoresVariables && image?.NamesOfRestrictions is [_, ..] names)
            redis.Warnings.Add($"these variables are ignored, because kv.clients is set: {string.Join(", ", names)}");
        var all = line.WithFallback(redis.OfFlags).WithFallback(outside).WithFallback(redis.OfFile);
        return new UserSettings(all.WithNumberedLists(), redis.Warnings, isRedis) { Differences = redis.Differences };
    }

    private static void AddFlags(
        DirectiveReader directives, NodeArguments arguments, ImageDirectives? image, bool replacesServer)
    {
        if (image is null)
        {
            foreach (var flag in arguments.RedisFlags)
                directives.Add(flag);
            return;
        }
        image.AddTo(directives, new(arguments.RedisFlags, directives.Folder)
        {
            HasFile = arguments.ConfigFile is not null,
            NamesServer = arguments.IsRedisServer,
            ReplacesServer = replacesServer,
        });
    }

    // An image without the marker gets Redis's open defaults too, so it must not drop a password either.
    private static bool ReadsImageVariables(NodeArguments arguments, IDictionary environment)
    {
        if (ImageVariables.AreInImage(environment))
            return true;
        var startsLikeImage = FindVolume(arguments, environment) is not null;
        return startsLikeImage && (arguments.IsRedisServer || !ConfiguresClients(arguments, environment));
    }

    // Whether the container is set up for KvStore. Without any of these, the image refuses to open its client port.
    private static bool ConfiguresClients(NodeArguments arguments, IDictionary environment)
    {
        var own = FromArguments(arguments.Set)
            .WithFallback(HoconOverrides.FromEnvironment(Variables(environment), Reference));
        string[] paths = ["kv.clients", "kv.protected-mode", "kv.gateway.protected-mode", "kv.gateway.tls"];
        return arguments.ConfigFile is not null || paths.Any(own.Has)
            || own.GetString("kv.gateway.host", "") is not ("0.0.0.0" or "::");
    }

    // The data folder that the image's entry point names; null outside the image.
    private static string? FindVolume(NodeArguments arguments, IDictionary environment) =>
        environment["KV__GATEWAY__HOST"] is "0.0.0.0" or "::"
        && FromArguments(arguments.Set).GetString("kv.data-folder", "") is { Length: > 0 } folder
            ? Path.GetFullPath(folder)
            : null;

    // Such a node needs no cluster secret, because its peer port stays on loopback. One with a public name expects
    // peers, so it is still told to set the secret.
    private static bool IsLoneContainer(HoconObject native, IDictionary environment) =>
        ImageVariables.AreInImage(environment)
        && PeerAdmission.IsLone(native)
        && !native.Has("akka.remote.dot-netty.tcp.public-hostname");

    // The image sets these variables for every container, so they are not the user's choice.
    private static bool IsUnwantedWildcard(KeyValuePair<string, string> variable, bool hasBind, bool isLone) =>
        variable.Value is "0.0.0.0" or "::" && variable.Key switch
        {
            "KV__GATEWAY__HOST" => hasBind,
            "AKKA__REMOTE__DOT_NETTY__TCP__HOSTNAME" => isLone,
            _ => false,
        };

    // A redis.conf goes to the directives, and gives null.
    private static HoconObject? ReadFile(string path, NodeArguments arguments, DirectiveReader directives)
    {
        var text = DirectiveReader.ReadFile(path, new SourcePosition(path, 1, 1));
        if ((arguments.RedisFlags.Count > 0 || arguments.IsRedisServer) && !DirectiveReader.Statements(text).Any())
            return null;
        var hocon = ConfigSyntax.ParseHocon(path, text);
        if (hocon is null)
            directives.AddFile(path, text);
        return hocon;
    }

    private static HoconObject FromArguments(IEnumerable<string> settings) =>
        HoconOverrides.FromArguments(settings, defaults: Reference);

    private static IEnumerable<KeyValuePair<string, string>> Variables(IDictionary environment)
    {
        foreach (DictionaryEntry variable in environment)
            yield return new((string)variable.Key, (string?)variable.Value ?? "");
    }
}
