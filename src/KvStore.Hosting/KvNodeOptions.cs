using KvStore.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace KvStore.Hosting;

/// <summary>
/// The settings of an embedded node. A property that is set overrides <see cref="Hocon"/>, which overrides
/// <see cref="ConfigFile"/>. Those two take every setting of the server.
/// </summary>
public sealed class KvNodeOptions
{
    /// <summary>The section of an application's configuration that has these properties.</summary>
    public const string Section = "KvStore";

    /// <summary>Unique in the cluster, and the same at every start. Required with <see cref="Seeds"/>.</summary>
    public string? Name { get; set; }

    /// <summary>The data is in the subfolder <see cref="Name"/> of this folder. The default is <c>./data</c>.</summary>
    public string? DataFolder { get; set; }

    /// <summary>True to keep no log on disk. A restarted node then loads from its peers.</summary>
    public bool? InMemory { get; set; }

    /// <summary>
    /// The <c>host:port</c> of some nodes' peer ports, in the same order on all nodes. The first one founds the
    /// database. Without seeds, the node is a cluster of its own.
    /// </summary>
    public IList<string> Seeds { get; set; } = [];

    /// <summary>This node's address for other nodes. Any but the default, 127.0.0.1, needs a secret or TLS.</summary>
    public string? PeerHost { get; set; }

    /// <summary>The port for other nodes. The default is 4053 in a cluster, and otherwise a free port.</summary>
    public int? PeerPort { get; set; }

    /// <summary>At least 32 random characters that all nodes of the cluster share.</summary>
    public string? Secret { get; set; }

    /// <summary>The number of nodes that vote. Set it on all of them, unless they are the seeds.</summary>
    public int? Voters { get; set; }

    /// <summary>
    /// True keeps a node that starts in isolation from serving until it sees a majority of voters. The default is
    /// true with several <see cref="Seeds"/> or with discovery, and a new database then also waits for all seeds.
    /// False lets the first seed start alone, and found a second database if it is empty.
    /// </summary>
    public bool? WaitForMajority { get; set; }

    /// <summary>
    /// True makes the start, and so the application's, wait until the node is ready. Otherwise the node loads in the
    /// background, and a command waits up to 10 s before it fails with the node's <see cref="KvNode.Problems"/>.
    /// </summary>
    public bool WaitUntilReady { get; set; }

    /// <summary>The node's level of all commands. Here, <c>One</c> means the same as <c>Default</c>.</summary>
    public KvConsistency? Consistency { get; set; }

    /// <summary>
    /// True makes each reply wait until a second node has logged what it shows, and false makes none wait. By default,
    /// all do but those at level one.
    /// </summary>
    public bool? WaitForCopy { get; set; }

    /// <summary>
    /// False to open no port for Redis clients and <c>kv</c>, so <c>kv verify</c> and redirected clients cannot reach
    /// the node. Its own client, console and scheduled backups still work.
    /// </summary>
    public bool GatewayEnabled { get; set; } = true;

    /// <summary>The interface for Redis clients. Any but the default, 127.0.0.1, needs a password.</summary>
    public string? GatewayHost { get; set; }

    /// <summary>The port for Redis clients and <c>kv</c>. The default is a free port.</summary>
    public int? GatewayPort { get; set; }

    /// <summary>The password of the default user, with which <see cref="KvNode.Client"/> logs in.</summary>
    public string? Password { get; set; }

    /// <summary>Opens the web console, with metrics and health routes, on this port; 0 picks a free one.</summary>
    public int? ConsolePort { get; set; }

    /// <summary>The limit of the data's size. By default there is none.</summary>
    public long? MemoryLimitBytes { get; set; }

    /// <summary>The policy at that limit, by its name in Redis, such as <c>allkeys-lru</c>.</summary>
    public string? Eviction { get; set; }

    /// <summary>The memory for values of 1 KiB or more; the others are read from disk. By default all stay.</summary>
    public long? ValuesInMemoryBytes { get; set; }

    /// <summary>Turns on daily backups into this folder.</summary>
    public string? BackupFolder { get; set; }

    /// <summary>Further settings, such as <c>kv.log.fsync = always</c>.</summary>
    public string? Hocon { get; set; }

    /// <summary>The path of a HOCON file.</summary>
    public string? ConfigFile { get; set; }

    /// <summary>Gets the log, in the category <c>KvStore</c>. Without it, warnings go to the standard error.</summary>
    public ILoggerFactory? LoggerFactory { get; set; }

    /// <summary>Changes the options of <see cref="KvNode.Client"/>, such as its user or database.</summary>
    public Action<KvClientOptions>? ConfigureClient { get; set; }

    internal TimeProvider Time { get; set; } = TimeProvider.System;

    /// <summary>The base of relative paths; null for the working directory.</summary>
    internal string? ContentRoot { get; set; }

    internal TimeSpan StartupTimeout { get; set; } = Timeout.InfiniteTimeSpan;

    /// <summary>HOCON that all other sources override.</summary>
    internal string Defaults { get; set; } = "";

    /// <summary>Sets the properties that a section of a configuration has.</summary>
    /// <exception cref="KvNodeException">It has an unknown key or a wrong value.</exception>
    public void Read(IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        // One variable or argument is easier to write than a list.
        var seeds = section[nameof(Seeds)];
        var others = section.AsEnumerable(makePathsRelative: true)
            .Where(static pair => !pair.Key.Equals(nameof(Seeds), StringComparison.OrdinalIgnoreCase));
        if (section.GetSection(nameof(Seeds)).GetChildren().Any())
            Seeds = [];
        try
        {
            new ConfigurationBuilder().AddInMemoryCollection(others).Build()
                .Bind(this, static binder => binder.ErrorOnUnknownConfiguration = true);
        }
        catch (InvalidOperationException error)
        {
            throw new KvNodeException($"The KvStore node cannot start: {error.Message}", error);
        }
        if (!string.IsNullOrWhiteSpace(seeds))
            Seeds = [.. seeds.Split(',')];
    }
}
