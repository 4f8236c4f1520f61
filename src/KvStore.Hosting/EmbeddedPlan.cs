using System.Text.Json;
using KvStore.Hocon;
using KvStore.Hosting.Configuration;
using KvStore.Hosting.Startup;
using KvStore.Node;

namespace KvStore.Hosting;

/// <summary>Turns <see cref="KvNodeOptions"/> into the plan of a node that shares its process.</summary>
internal static class EmbeddedPlan
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string SeedsSetting = "akka.cluster.seed-nodes";

    /// <summary>Reads and checks the options, and starts nothing.</summary>
    /// <exception cref="HoconException">An option is wrong; the message names it.</exception>
    public static NodePlan Of(KvNodeOptions options)
    {
        var configFile = EmbeddedPaths.Locate(options.ConfigFile, options.ContentRoot);
        var chosen = Choose(options, configFile);
        var dataFolders = EmbeddedPaths.DataFolders(chosen, options.ContentRoot);
        foreach (var (setting, located) in EmbeddedPaths.Relocate(chosen, options.ContentRoot))
            chosen = HoconDocument.Parse($"{setting} = {Literal(located)}", "KvNodeOptions").WithFallback(chosen);
        var hasSeeds = chosen.GetStringList(SeedsSetting, []).Count > 0;
        // Nodes of one name take each other for a predecessor with a lost disk.
        if (hasSeeds && !chosen.Has("kv.node.name"))
            throw new NodeSettingsException("a node with seeds needs a name that no other has: set KvNodeOptions.Name");
        var isAlone = !hasSeeds && chosen.GetString(DiscoverySettings.NameSetting, "") == "";
        var defaults = HoconDocument.Parse($"""
            kv.gateway.port = 0
            kv.web.enabled = {(chosen.Has("kv.web.port") ? "on" : "off")}
            # The owner limits the start, so Akka's own limits must not end a slow one.
            akka.remote.startup-timeout = 600s
            akka.actor.creation-timeout = 600s
            akka.loglevel = {(options.LoggerFactory is null ? "WARNING" : "INFO")}
            {(isAlone ? $"{Tcp}.port = 0" : "")}
            """);
        var config = ConfigurationFactory.ParseString(
            NodeConfiguration.Resolve(chosen.WithFallback(defaults), HoconObject.Empty));
        var logger = options.LoggerFactory?.CreateLogger(LoggerSink.Category);
        var file = configFile is { } path ? Path.GetFullPath(path) : null;
        return new NodePlan(config)
        {
            Time = options.Time,
            DataFolders = dataFolders,
            Log = logger is null ? null : new LoggerSink(logger, config.GetString("kv.node.name")).Write,
            Admission = PeerAdmission.Of(chosen),
            Adjust = settings => settings with
            {
                ConfigurationFile = file,
                Gateway = settings.Gateway! with
                {
                    CollectsAfterBursts = false,
                    Listens = options.GatewayEnabled && settings.Gateway.Listens,
                },
                Replica = settings.Replica with { PublishesAlone = false },
            },
        };
    }

    private static HoconObject Choose(KvNodeOptions options, string? configFile)
    {
        var chosen = HoconDocument.Parse(options.Hocon ?? "", "KvNodeOptions.Hocon")
            .WithFallback(configFile is null ? HoconObject.Empty : HoconDocument.Load(configFile))
            .WithFallback(HoconDocument.Parse(options.Defaults))
            .WithNumberedLists();
        var protocol = chosen.GetBoolean($"{Tcp}.enable-ssl", false) ? "akka.ssl.tcp" : "akka.tcp";
        // Akka compares hosts as text, and a node calls itself 127.0.0.1 by default.
        var local = (options.PeerHost ?? chosen.GetString($"{Tcp}.hostname", "")) == "localhost"
            ? "@localhost:"
            : "@127.0.0.1:";
        string[] seeds =
        [
            .. options.Seeds.Select(seed => SeedAddress(protocol, seed))
                .Select(address => address.Replace("@localhost:", local, StringComparison.OrdinalIgnoreCase)),
        ];
        (string Property, string Path, object? Value)[] properties =
        [
            (nameof(options.Name), "kv.node.name", options.Name),
            (nameof(options.DataFolder), "kv.data-folder", options.DataFolder),
            (nameof(options.InMemory), "kv.durability", !options.InMemory),
            (nameof(options.Seeds), SeedsSetting, seeds.Length > 0 ? seeds : null),
            (nameof(options.PeerHost), $"{Tcp}.hostname", options.PeerHost),
            (nameof(options.PeerPort), $"{Tcp}.port", options.PeerPort),
            (nameof(options.Secret), PeerPort.Secret, options.Secret),
            (nameof(options.Voters), "kv.consistency.voters", options.Voters),
            (nameof(options.WaitForMajority), "kv.cluster.wait-for-majority", options.WaitForMajority),
            (nameof(options.Consistency), "kv.consistency.level", options.Consistency?.ToString().ToLowerInvariant()),
            (nameof(options.WaitForCopy), "kv.consistency.wait-for-copy", options.WaitForCopy),
            (nameof(options.GatewayHost), "kv.gateway.host", options.GatewayHost),
            (nameof(options.GatewayPort), "kv.gateway.port", options.GatewayEnabled ? options.GatewayPort : 0),
            (nameof(options.Password), "kv.clients.password", options.Password),
            (nameof(options.ConsolePort), "kv.web.port", options.ConsolePort),
            (nameof(options.ConsolePort), "kv.web.enabled", options.ConsolePort is null ? null : true),
            (nameof(options.MemoryLimitBytes), "kv.limits.memory", options.MemoryLimitBytes),
            (nameof(options.Eviction), "kv.limits.eviction", options.Eviction),
            (nameof(options.ValuesInMemoryBytes), "kv.limits.values-in-memory", options.ValuesInMemoryBytes),
            (nameof(options.BackupFolder), "kv.backup.folder", options.BackupFolder),
        ];
        foreach (var (property, path, value) in properties.Where(static p => p.Value is not null))
            chosen = HoconDocument.Parse($"{path} = {Literal(value!)}", $"KvNodeOptions.{property}")
                .WithFallback(chosen);
        return chosen;
    }

    private static string SeedAddress(string protocol, string seed) =>
        $"{protocol}://{NodeConfiguration.SystemName}@{seed?.Trim()}" is var text
        && Address.TryParse(text, out Address? address) && address.Port > 0
            ? text
            : throw new NodeSettingsException(
                $"KvNodeOptions.Seeds has '{seed}'; write host:port, such as 10.0.0.1:4053");

    private static string Literal(object value) => value switch
    {
        string text => $"\"{JsonEncodedText.Encode(text)}\"",
        string[] texts => $"[{string.Join(", ", texts.Select(Literal))}]",
        bool isOn => isOn ? "on" : "off",
        _ => FormattableString.Invariant($"{value}"),
    };
}
