using KvStore.Commands.Execution;
using KvStore.Commands.Views;
using KvStore.Commands.Views.Settings;
using KvStore.Core.Flow;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Functions;
using KvStore.Serving.Pipeline.Resuming;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Pipeline.Slices;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Settings;

namespace KvStore.Serving.Pipeline;

/// <summary>
/// Composes the parts that execute the commands of one store. Only constructors take it, to pick the parts that they
/// need; commands get theirs from <see cref="CommandContext"/>.
/// </summary>
public sealed class CommandParts
{
    /// <summary>No query keeps a thread and its hits for longer.</summary>
    internal const long MaxSearchTimeoutMs = 600_000;

    private bool _hasBuiltIndexes;

    /// <summary>Creates the parts.</summary>
    /// <param name="table">
    /// The commands, which may be a view with some renamed. Batches come from parsers that look names up in it.
    /// </param>
    /// <param name="views">The process as commands see it.</param>
    /// <param name="limits">The bounds on requests and replies.</param>
    public CommandParts(CommandTable table, CommandViews views, RequestLimits limits)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentNullException.ThrowIfNull(views);
        ArgumentNullException.ThrowIfNull(limits);
        (Names, table) = (table, table.Whole);
        (Table, Views, InitialLimits) = (table, views, limits);
        Statistics = new(table, views.Time);
        Host = new(this)
        {
            Replica = views.Replica,
            Time = views.Time,
            Table = table,
            Lookups = Statistics.Counters,
            Encodings = new(),
            CheckedStreams = new(views.Replica.Changes),
            Caches = new(views.Replica),
            Limits = limits,
        };
        Running = new(views.Replica.Scope, Host.CheckedStreams.Clear);
        Watched = new(views.Replica.Changes, Running);
        Waiters = new(views.Replica.Changes, table.Types);
        Blocked = new(views.Replica, views.Server, Waiters, Ready);
        Tracking = new(views);
        Bindings = new(views.Replica);
        Connections = new(views, Watched, Tracking, Bindings);
        Libraries = new(views.Replica.Definitions, views.Scripts);
        Pause = new(views, Libraries);
        Placement = new(views.Replica, views.Databases, views.Server);
        Budget = new(views.Replica);
        Removals = new(views.Replica.Groups);
        FollowerReads = new(views, table, Statistics);
        Routes = new(views, Placement, FollowerReads, Removals, Waiters, Budget, () => IsRebuildingIndexes);
        Waits = new(views, Pause, Placement.Moves, Removals, Waiters, FollowerReads);
        ReplicaMinimum = new(views.Replica.Health, views.Replica.CopyWait);
        Authorization = new(
            views, () => Limits, Placement, Removals, Waits.Eviction, ReplicaMinimum, Statistics.Counters, Running);
        Admission = new(
            views, Authorization, Routes, Waits, Pause, ReplicaMinimum, Removals, Waiters, Placement,
            Statistics.Counters, FollowerReads);
        BatchLimits = new(this);
        Sentinel = new(views.Replica);
        Replicas = new(views.Replica, Sentinel);
        LongScripts = new(views.Replica);
        Settings = new(
        [
            .. CommonSettings.Of(
                Statistics.SlowLog, Statistics.LargeRequests, Statistics.LargeReplies, Statistics.Latency),
            .. Host.Encodings.Settings, .. Defaults.Settings, Tracking.Setting, .. views.Settings,
            .. LongScripts.Settings, .. ReplicaMinimum.Settings,
            new("databases", () => $"{views.Databases.Recount()}"),
            Setting.Number("search-timeout", 1, MaxSearchTimeoutMs, () => SearchTimeoutMs, v => SearchTimeoutMs = v)
                .Shared(),
            Setting.Number(
                "acllog-max-len", 0, IUsers.MaxLogLength, () => views.Users.LogLength, v => views.Users.LogLength = v),
        ]);
        Executor = new(this);
        ScriptCaller = new(
            Executor, Authorization, Running, Names, views.Users, limits, LongScripts, views.Replica.Writes.Account);
        Slices = new(Executor, Removals, views.Replica, views.Server, limits);
    }

    /// <summary>Runs one admitted command.</summary>
    public CommandExecutor Executor { get; }

    /// <summary>The node's budget for its clients' bytes.</summary>
    public MemoryBudget Memory
    {
        get;
        init
        {
            (field = value).AddGauge(() => Waiters.Bytes + Tracking.Table.Bytes + Connections.Stages.Bytes);
            value.RoomBytes = () => Views.Replica.Writes.Account.RoomBytes;
            value.HasColdValues = () => Views.Replica.Data.StoredBytes > Views.Replica.Data.MemoryBytes;
            value.LongestRequestBytes = () => Views.Replica.Writes.Account.LongestRequestBytes;
        }
    } = new();

    /// <summary>The window of published messages.</summary>
    public BacklogCredit Messages { get; init; } = new("messages", long.MaxValue);

    /// <summary>The batches that wait, and those that can go on.</summary>
    public ReadyQueue Ready { get; } = new();

    /// <summary>The counts and times of commands.</summary>
    public CallStatistics Statistics { get; }

    /// <summary>Releases the state of connections.</summary>
    public Connections Connections { get; }

    /// <summary>The connections that cache what they read.</summary>
    public ClientTracking Tracking { get; }

    /// <summary>The connections that are in a blocking command.</summary>
    public BlockedClients Blocked { get; }

    /// <summary>The version that INFO and HELLO report. Clients choose their commands by it.</summary>
    public string RedisVersion { get; set; } = BuiltInCommands.RedisVersion;

    /// <summary>The group as Sentinel clients see it.</summary>
    public SentinelView Sentinel { get; }

    /// <summary>The peers as INFO and ROLE list them.</summary>
    public ReplicaList Replicas { get; }

    /// <summary>The scripts for which clients get BUSY.</summary>
    public LongScripts LongScripts { get; }

    /// <summary>The peers that a write needs.</summary>
    public ReplicaMinimum ReplicaMinimum { get; }

    /// <summary>The parameters of new series and filters.</summary>
    public ModuleDefaults Defaults => Host.Defaults;

    /// <summary>The indexes, whose code is loaded with the first one; null for a store without a node.</summary>
    public Lazy<ISearch>? Search { get; set; }

    /// <summary>The totals of the indexes.</summary>
    public SearchFigures SearchFigures => Search is { IsValueCreated: true } ? Search.Value.Figures : default;

    /// <summary>True until the node has built the indexes for the data that it loaded.</summary>
    public bool IsRebuildingIndexes => !_hasBuiltIndexes && Views.Replica.Definitions.Current.HasIndexes;

    /// <summary>Writes the slices of large removals.</summary>
    public RemovalRunner Slices { get; }

    /// <summary>Null until <see cref="ShareSettings"/>: CONFIG SET then changes only this node.</summary>
    internal SharedSettings? SharedSettings { get; private set; }

    /// <summary>The time limit of a query that gives none.</summary>
    internal long SearchTimeoutMs { get; private set; } = 10_000;

    internal CommandTable Table { get; }

    /// <summary>The commands as clients know them.</summary>
    internal CommandTable Names { get; }

    internal CommandViews Views { get; }

    /// <summary>The bounds on requests.</summary>
    public RequestLimits Limits { get => Host.Limits; set => Host.Limits = value; }

    /// <summary>The lower bounds for memory that clients do not take turns for.</summary>
    internal RequestLimits InitialLimits { get; }

    internal SettingTable Settings { get; }

    internal ServerHost Host { get; }

    internal Admission Admission { get; }

    internal Authorization Authorization { get; }

    internal RouteFinder Routes { get; }

    internal CommandWaits Waits { get; }

    internal FollowerReads FollowerReads { get; }

    internal BatchLimits BatchLimits { get; }

    internal BatchBudget Budget { get; }

    internal Placement Placement { get; }

    internal ClientPause Pause { get; }

    internal WaitQueues Waiters { get; }

    internal RemovalQueue Removals { get; }

    internal Bindings Bindings { get; }

    internal WatchedKeys Watched { get; }

    internal RunningTransaction Running { get; }

    internal ScriptCaller ScriptCaller { get; }

    internal FunctionLibraries Libraries { get; }

    /// <summary>Updates <see cref="IsRebuildingIndexes"/>. Call it after each tick of search.</summary>
    public void ObserveIndexes() => _hasBuiltIndexes = !Views.Server.Loading
        && (_hasBuiltIndexes || Search is not { IsValueCreated: true, Value.IsBuilding: true });

    /// <summary>Evicts keys outside a command. Only the leader does, since each replica would choose others.</summary>
    internal void EvictSlice()
    {
        if (Views.Replica.Data.Writes is { HasRoom: false, IsEvictionPaused: false } writes
            && Views.Replica.Leadership.IsLeading && Pause.IsOver
            && Authorization.ReadState(hasStarted: false) is { Closed: null, WriteRefusal: null })
            writes.MakeRoom();
    }

    /// <summary>Has CONFIG SET apply to the cluster. Call it once every setting can be read.</summary>
    public SharedSettings ShareSettings() => SharedSettings = new(Settings, Views.Replica.Definitions);
}
