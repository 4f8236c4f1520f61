using KvStore.Commands;
using KvStore.Commands.Sessions;
using KvStore.Commands.Users;
using KvStore.Commands.Views;
using KvStore.Core.Log;
using KvStore.Core.Replication.Context;
using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Node.Disk;
using KvStore.Protocol.Resp;
using KvStore.Scripting.Sandbox;
using KvStore.Serving.Pipeline.Tracking;

namespace KvStore.Node;

/// <summary>Everything that a node is told. The actor engine's own settings are not here.</summary>
public sealed record NodeSettings
{
    internal const int LeastMemoryBytes = 1 << 20;
    internal const int MostClients = 1_000_000;

    /// <summary>The gateway; null for a node without one, as in a simulation.</summary>
    public GatewaySettings? Gateway { get; init; } = new();

    /// <summary>
    /// Whether the gateway refuses to listen to others where anybody would get in; <c>kv.protected-mode</c>.
    /// </summary>
    public bool IsProtected { get; init; } = true;

    /// <summary>When the certificates of TLS between nodes expire; null without their files.</summary>
    internal FileValue<DateTimeOffset[]>? PeerCertificateEnds { get; init; }

    /// <summary>The separate certificate that the node shows when it connects to a peer; null without one.</summary>
    internal PeerClientCertificate? PeerClient { get; init; }

    /// <summary>What one request may cost; <c>kv.limits</c>.</summary>
    public RequestLimits Limits { get; init; } = RequestLimits.Default.WithValueBytes(WriteLimits.DefaultValueBytes);

    /// <summary>What scripts may cost; <c>kv.scripts</c>.</summary>
    public ScriptSettings Scripts { get; init; } = new();

    /// <summary>The users that the configuration sets, by name; <c>kv.clients</c>.</summary>
    public IReadOnlyDictionary<string, UserRules> Users { get; init; } = ConfiguredUsers.None;

    /// <summary>The lines that set the default user among <see cref="Users"/>; null if unknown.</summary>
    internal UserSource? DefaultSource { get; init; }

    /// <summary>The file of users, also for ACL LOAD and SAVE; <c>kv.clients.acl-file</c>, null for none.</summary>
    public string? UsersFile { get; init; }

    /// <summary>The configured or the ACL file's default user, if protected mode relies on it; else null.</summary>
    internal UserRules? ProtectedDefault { get; init; }

    /// <summary>The schedule of backups, which the host carries out.</summary>
    public BackupSettings Backup { get; init; } = new();

    /// <summary>The continuous backup of the log.</summary>
    public ArchiveSettings Archive { get; init; } = new();

    /// <summary>The files of Redis that the server imports into a new database.</summary>
    public ImportSettings Import { get; init; } = new();

    /// <summary>The replica's bounds; <c>kv.node.name</c> and <c>kv.replication</c>.</summary>
    public ReplicaSettings Replica { get; init; } = new();

    /// <summary>True if <c>kv.group</c> or a role names the group. Otherwise the data folder may.</summary>
    public bool NamesGroup { get; init; }

    /// <summary><c>kv.rdb</c>: the RDB file that the server saves.</summary>
    public RdbSettings Rdb { get; init; } = new();

    /// <summary><c>kv.notify-keyspace-events</c>: which events of keys subscribers of this node get.</summary>
    public KeyspaceEvents KeyspaceEvents { get; init; }

    /// <summary><c>kv.consistency.min-replicas-to-write</c>: the peers that a write needs; 0 for none.</summary>
    public int MinReplicasToWrite { get; init; }

    /// <summary><c>kv.consistency.min-replicas-max-lag</c>: for how long a silent peer still counts.</summary>
    public TimeSpan MinReplicasMaxLag { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary><c>kv.limits.tracked-keys</c>: the size of the table of CLIENT TRACKING.</summary>
    public int TrackedKeys { get; init; } = ClientTracking.DefaultMaxKeys;

    /// <summary><c>kv.gateway.redis-version</c>: the version that INFO and HELLO report.</summary>
    public string RedisVersion { get; init; } = StoreCommands.RedisVersion;

    /// <summary><c>kv.databases</c>: how many databases this node's clients may select.</summary>
    public int Databases { get; init; } = StorageKey.FirstDatabases;

    /// <summary><c>kv.discovery</c>; null if the node uses seed nodes.</summary>
    public DiscoverySettings? Discovery { get; init; }

    /// <summary>The data on disk; null to keep all in memory.</summary>
    public DurabilitySettings? Durability { get; init; } = new();

    /// <summary>True if the user's configuration names <c>kv.durability</c> or <c>kv.data-folder</c>.</summary>
    internal bool NamesDurability { get; init; }

    /// <summary>How often the status is renewed. Metrics are read every few seconds, and a page once a second.</summary>
    internal TimeSpan StatusInterval { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The folder for the set-aside backups of a node without durability; null for none.</summary>
    public string? SetAsideFolder { get; init; }

    /// <summary>Replaces that folder's disk in a simulation.</summary>
    internal IDisk? SetAsideDisk { get; init; }

    /// <summary>Set by the owner if the peer port admits any process, so that the node can warn.</summary>
    public bool IsPeerPortOpen { get; init; }

    /// <summary>The heap, if the node has its process to itself; null for an embedded node.</summary>
    public IProcessHeap? Heap { get; init; }

    /// <summary>The file from which the node has its settings; null without one.</summary>
    public string? ConfigurationFile { get; init; }

    /// <summary>Puts a line of CONFIG REWRITE into the syntax of that file, or drops it. Null for HOCON.</summary>
    public Func<string, string?>? TranslateRewrite { get; init; }

    /// <summary>Sentences about the directives of Redis that would give other data or replies there.</summary>
    public IReadOnlyList<string> RedisDifferences { get; init; } = [];

    /// <summary><c>kv.time-series</c>, <c>kv.bloom</c> and <c>kv.cuckoo</c>, under Redis's names.</summary>
    public ModuleSettings Modules { get; init; } = ModuleSettings.Of(new());

    /// <summary><c>kv.config-set</c>: initial values of settings, under Redis's names.</summary>
    public IReadOnlyList<(string Name, string Value)> InitialValues { get; init; } = [];

    /// <summary>
    /// The configuration that every node needs: defaults of <c>kv</c>, and the serializer of the replication messages.
    /// </summary>
    public static string Reference { get; } = ReadReference();

    /// <summary>Reads the settings.</summary>
    /// <param name="config">A configuration with <see cref="Reference"/> behind it.</param>
    /// <exception cref="NodeSettingsException">A value is out of its range; the message names the setting.</exception>
    public static NodeSettings From(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return NodeSettingsReader.Read(config);
    }

    /// <summary>The limits within which a value or a transaction fits into one frame between nodes.</summary>
    internal RequestLimits FramedLimits()
    {
        var replica = Replica with { LongestBytes = (Limits.MaxKeyBytes, Limits.MaxValueBytes) };
        return Limits with
        {
            MaxValueBytes = replica.FramedValueBytes(),
            MaxArguments = Math.Min(Limits.MaxArguments, RequestLimits.Default.MaxArguments),
            // What was written before may take half of a usual message.
            MaxTransactionBytes =
                Math.Min(Limits.MaxTransactionBytes, replica.LongestMessageBytes - (replica.MessageBytes / 2)),
        };
    }

    private static string ReadReference()
    {
        using var stream = typeof(NodeSettings).Assembly.GetManifestResourceStream("KvStore.Node.reference.conf")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd();
    }
}
