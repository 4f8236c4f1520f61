using KvStore.Commands;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Node.Clients;
using KvStore.Node.Disk;
using KvStore.Node.Log;
using KvStore.Node.PubSub;
using KvStore.Node.Reporting;
using KvStore.Node.Search;
using KvStore.Node.Shards;
using KvStore.Scripting;
using KvStore.Serving.Messaging;
using KvStore.Serving.Pipeline;
using KvStore.Serving.Views;
using KvStore.Serving.Views.Settings;
using KvStore.Serving.Views.Statistics;

namespace KvStore.Node.Services;

/// <summary>
/// The services that a node has once, whichever data it stores: the command executor, users, scripts,
/// publish/subscribe and the status report. Used on the store's turn.
/// </summary>
internal sealed class NodeServices : IDisposable
{
    private readonly NodeEnvironment _node;
    private readonly Replica _replica;
    private readonly ClusterServices _cluster;
    private readonly NodeInfo _info;
    private readonly NodeUsers _users;
    private readonly LinkDriver _links;
    private readonly LuaScripts _scripts;
    private readonly KeyspaceNotifier _notifier;
    private readonly SharedSettings _settings;
    private readonly StatusReporter _reporter;
    private readonly SentinelEvents _sentinel;
    private readonly TopologyHints _hints;
    private readonly StoreDisk? _disk;
    private readonly bool _hadSavedGraphs;
    private long? _tickedAtMs;
    private SearchDriver? _search;

    public NodeServices(NodeEnvironment node, Shard shard, ClusterServices cluster, OperatorLog log, IActorRef store)
    {
        var settings = node.Settings;
        (_node, _replica, _cluster) = (node, shard.Replica, cluster);
        _info = new NodeInfo(
            settings, node.Identity, node.Time, node.Clients, node.Endpoints, _replica, shard.Peers, log,
            cluster.Administration, node.Runtime, shard.Log, shard.Gate);
        Messages = new MessageRelay(store, shard, log, _info.IsClusterMode);
        Messages.Subscriptions.Memory = new(node.Clients.Memory, () => node.Clients.Sessions);
        _links = Messages.Driver;
        SharedSubscriptions.Connect(Messages.Subscriptions, Links);
        // A program that embeds the node may subscribe to the mutations.
        var keyEvents = new SharedKeyEvents(Links, _replica, alwaysPublishes: settings.Replica.PublishesAlone);
        shard.AttachEvents = keyEvents.Attach;
        _scripts = new LuaScripts(settings.Scripts, node.Time, node.Identity.ScriptSeed, log.Script);
        _users = new(settings, node.Identity, _replica, _info, log);
        var views = CreateViews(shard);
        Commands = new CommandParts(settings.Gateway?.Commands ?? StoreCommands.Table, views, settings.FramedLimits())
        {
            Limits = settings.Limits,
            Memory = node.Clients.Memory,
            Messages = Links.Window,
        };
        Messages.Subscriptions.Pushed = Commands.Ready.Wake;
        Commands.Memory.Replies.Freed = () => store.Tell(RoomGranted.Instance, ActorRefs.NoSender);
        Commands.Tracking.MaxKeys = settings.TrackedKeys;
        Commands.RedisVersion = settings.RedisVersion;
        var disk = node.Disk as FileDisk;
        _hadSavedGraphs = Directory.Exists(disk?.PathOf(GraphFolder.Name));
        Commands.Search = new(() => (_search = new(Commands, store, disk, log.Graphs)).Service, isThreadSafe: false);
        _disk = shard.Log as StoreDisk;
        _disk?.Log.Latency = Commands.Statistics.Latency;
        // Clients wait for a script unless an operator lowers this.
        Commands.LongScripts.ThresholdMs = (long)settings.Scripts.TimeLimit.TotalMilliseconds;
        shard.Gate.Failed = Commands.Statistics.CountLateError;
        _notifier = new(Commands, Messages.Subscriptions, _replica, keyEvents) { Events = settings.KeyspaceEvents };
        _notifier.OtherGroups = Messages.OtherGroups;
        RuntimeSettings.Apply(settings, Commands.ReplicaMinimum);
        RuntimeSettings.Apply(settings, Commands.Defaults);
        StartSettings.Apply(Commands, settings.InitialValues);
        _settings = Commands.ShareSettings();
        _settings.Overridden = setting => log.Overridden(setting.Name, setting.Value);
        if (settings.Gateway is { SentinelOffset: > 0 } gateway)
            (Commands.Sentinel.IsEnabled, Commands.Sentinel.MasterName) = (true, gateway.SentinelMaster);
        _sentinel = new(Commands.Sentinel, Messages.Subscriptions);
        _hints = new(_replica, Messages.Subscriptions, _info);
        _ = new MonitorFeed(Commands.Executor, Messages.Subscriptions);
        _reporter = new(
            settings, node.Endpoints, Commands, views, _replica, node.Clients, new(node, _replica, _info, _users),
            cluster.Events, cluster.Healing, _info.Slowed = new(node.Clients, Commands.Ready));
        _info.AppendDoctor = _reporter.AppendDoctor;
        JitWarmUp.RunOnce(settings, _info, views);
    }

    public CommandParts Commands { get; }

    public MessageRelay Messages { get; }

    /// <summary>Shares subscriptions, scripts and the notification setting with peers.</summary>
    public PeerLinks Links => _links.Links;

    /// <summary>
    /// Includes the wait for workers. A leader hands over during that, so that a load balancer knows its successor
    /// before the clients reconnect, and does not spread the connections of one worker over several nodes.
    /// </summary>
    public bool IsStopping => _node.Endpoints.IsStopping || _node.Endpoints.IsDraining;

    /// <summary>Passes the gateway's address, which is known only once it is bound, to the replica's status.</summary>
    public void AnnounceGateway() => _replica.Administration.Gateway =
        _node.Endpoints.Gateway is { } bound ? _node.Settings.Gateway!.AddressOf(bound) : "";

    /// <summary>Handles a message for one of the services; false for any other.</summary>
    public bool Receive(object message) => Messages.Receive(message) || _links.Receive(message);

    /// <inheritdoc cref="KeyspaceNotifier.Receive"/>
    public void Receive(NamedMutations named, Action<Mutations> apply) => _notifier.Receive(named, apply);

    /// <summary>Reacts to the mutations or the peers that a message may have brought to the replica.</summary>
    public void AfterMessage(object message)
    {
        Messages.Release();
        _users.AfterMessage();
        // Without waiting for a tick, so that a node that joins has the scripts by the time it serves.
        if (message is ReplicaStatus or MapUpdate or ClusterEvent.IClusterDomainEvent
            or ClusterEvent.CurrentClusterState)
            _links.Refresh();
        else if (message is NodeHeartbeat heartbeat)
            _links.OnHeartbeat(heartbeat);
    }

    /// <summary>Does the periodic work, and publishes the node's status.</summary>
    /// <param name="interval">The longest time between two calls while nothing holds the store.</param>
    public void Tick(TimeSpan interval)
    {
        var lateMs = _replica.ElapsedMs - _tickedAtMs - interval.TotalMilliseconds;
        Commands.Statistics.Latency.Record(LatencyMonitor.Pause, lateMs ?? 0);
        _tickedAtMs = _replica.ElapsedMs;
        _notifier.Tick();
        Messages.Tick();
        _sentinel.Tick();
        _hints.Tick();
        Commands.Replicas.Tick();
        // Search also deletes the graphs of indexes that were dropped while the node was down.
        if (_replica.Definitions.Current.HasIndexes || _hadSavedGraphs)
            _ = Commands.Search!.Value;
        _search?.Tick();
        Commands.ObserveIndexes();
        _links.Refresh();
        Commands.Statistics.SampleRate(_cluster.ElapsedMs);
        _info.Sample(_cluster.ElapsedMs);
        var endpoints = _node.Endpoints;
        endpoints.Rdb?.Changes = _replica.Status.Changes;
        if (endpoints.IsSyncWanted && _disk is { Log.Writer: not null })
            _disk.Log.RequestSync();
        (var last, endpoints.IsStatusWanted) = (endpoints.IsStatusWanted ? null : endpoints.Status, false);
        endpoints.Status = _reporter.Report(last);
    }

    /// <summary>Applies those settings that can change while the node runs.</summary>
    public void Apply(NodeSettings settings)
    {
        _settings.Reload(() =>
        {
            RuntimeSettings.Apply(settings, _node.Clients, _replica, _notifier);
            RuntimeSettings.Apply(settings, Commands.ReplicaMinimum);
            RuntimeSettings.Apply(settings, Commands.Defaults);
        });
        Commands.Tracking.MaxKeys = settings.TrackedKeys;
    }

    public void RunSearch() => _search?.RunTurn();

    /// <inheritdoc cref="GraphFolder.Close"/>
    public void CloseFiles() => _search?.CloseFiles();

    public void Dispose()
    {
        _search?.Dispose();
        _scripts.Dispose();
    }

    private CommandViews CreateViews(Shard shard)
    {
        var (settings, endpoints) = (_node.Settings, _node.Endpoints);
        var accounts = _users.Accounts;
        _node.Clients.NeedsLogin = () => accounts.NeedsLogin;
        var data = new ReplicaViews(_replica, settings.Databases);
        return new CommandViews
        {
            Databases = data.Databases,
            Replica = _replica,
            WatchLog = (shard.Log as Log.StoreDisk)?.Watches,
            Time = _node.Time,
            Server = _info,
            Settings =
            [
                .. RuntimeSettings.Of(settings, endpoints, _node.Clients, _replica, () => _notifier),
                LogLevelSetting.Of(_node.Runtime),
            ],
            Diagnostics = new NodeDiagnostics(_node.Runtime, _cluster.Administration),
            Cluster = _cluster.Administration,
            Data = new DataAdministration(settings, endpoints, _replica, shard.Peers),
            Snapshots = new StoreSnapshots(_info, shard.Log, endpoints),
            Scripts = new SharedScripts(_scripts, Links, () => _replica.NowMs),
            Users = accounts,
            Subscriptions = Messages.Subscriptions,
        };
    }
}
