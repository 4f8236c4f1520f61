using System.Net.Sockets;
using KvStore.Core.Log;
using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Engine.Seam;
using KvStore.Hosting.Backups;
using KvStore.Hosting.Configuration;
using KvStore.Hosting.Web;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Log;

namespace KvStore.Hosting.Startup;

/// <summary>The parts of a node in one group: its disk, actor systems, store, backups and web port.</summary>
internal sealed class RunningNode : IAsyncDisposable
{
    private readonly NodePlan _plan;
    private readonly TaskCompletionSource _outOfTime = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IDisk? _disk;
    private EarlyRecovery? _recovery;
    private INodeRuntime? _runtime;
    private StoreNode? _store;
    private BackupSchedule? _backups;
    private ArchiveSchedule? _archive;
    private Takeover? _takeover;
    private RdbSaves? _saves;

    private RunningNode(NodePlan plan) => _plan = plan;

    public Config Config => _plan.Config;

    public INodeRuntime Runtime => _runtime!;

    public StoreNode Store => _store!;

    public WebServer? Web { get; private set; }

    /// <summary>True for a node without seeds or discovery, which founds a cluster of its own.</summary>
    public bool StartsAlone => Config.GetStringList("akka.cluster.seed-nodes").Count == 0
        && Config.ReadSwitch("kv.cluster.start-alone") && DiscoverySettings.From(Config) is null;

    /// <summary>Returns once the ports are open. If it throws, they and the folder are free again.</summary>
    public static async Task<RunningNode> StartAsync(
        NodePlan plan, NodeInstruments instruments, Action requestStop, CancellationToken abandoned = default)
    {
        var node = new RunningNode(plan);
        try
        {
            await node.StartPartsAsync(instruments, requestStop, abandoned);
            return node;
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Makes the stop skip its waits for clients and peers.</summary>
    public void Hurry()
    {
        Store.Hurry();
        _outOfTime.TrySetResult();
    }

    /// <summary>Stops the node in order. The web port answers until the store has stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        try
        {
            if (_saves is not null)
                await _saves.StopAsync(isHealthy: !Store.HasFailed && !Store.Ended.IsCompleted, _outOfTime.Task);
            if (_runtime is not null)
            {
                await (_store?.StopAsync() ?? _runtime.System.Terminate());
                await _runtime.System.WhenTerminated;
            }
        }
        finally
        {
            await (Web?.DisposeAsync() ?? default);
            await (_backups?.DisposeAsync() ?? default);
            await (_archive?.DisposeAsync() ?? default);
            _saves?.Dispose();
            _recovery?.Dispose();
            _disk?.Dispose();
        }
    }

    private async Task StartPartsAsync(NodeInstruments instruments, Action requestStop, CancellationToken abandoned)
    {
        var (settings, web) = (_plan.Adjust(NodeSettings.From(Config)), WebSettings.From(Config));
        Ports.ThrowIfTaken(Config);
        _disk = _plan.Disk ?? (settings.Durability is { } durability ? new FileDisk(durability.Folder) : null);
        if (_disk is FileDisk staged)
            StagedFolder.Settle(staged);
        var group = NodeGroup.Choose(settings, _disk is FileDisk files ? FolderIdentity.Find(files.Folder) : null);
        var store = _store = await CreateStoreAsync(settings, group);
        store.ShutdownRequested = _plan.AllowsShutdown ? requestStop : null;
        if (_plan.Export is { } export)
            OfferRdb(export, settings.Rdb);
        CoordinatedShutdown.Get(store.System).AddTask(CoordinatedShutdown.PhaseClusterLeave, "limit", LimitLeaveAsync);
        if (settings.Backup.Folder.Length > 0 && group != SlotMap.SpareGroup)
            _backups = new BackupSchedule(settings.Backup, store.Endpoints, store.System.Log, _plan.Time);
        _backups?.Start();
        if (settings.Archive.Folder.Length > 0 && group != SlotMap.SpareGroup)
            _archive = new ArchiveSchedule(settings.Archive, store.Endpoints, store.System.Log, _plan.Time);
        _archive?.Start();
        await store.StartAsync().WaitAsync(abandoned);
        if (store.HasFailed)
            return;
        _saves?.Start();
        if (web is not null)
            await StartWebAsync(web, instruments);
        if (StartsAlone && !store.HasFailed)
            Found(store.Cluster);

        static void Found(Cluster cluster) => cluster.Join(cluster.SelfAddress);
    }

    private void OfferRdb(RdbEncoder export, RdbSettings settings)
    {
        var (endpoints, log, folder) = (Store.Endpoints, Store.System.Log, _takeover!.Folder);
        var source = new RdbSource(export, endpoints, _plan.Time, _takeover.IsForValkey)
        {
            FreeBytes = _plan.FreeBytes,
        };
        endpoints.SendRdb = new RdbSender(source, endpoints.DataFolder ?? Path.GetTempPath(), log).SendAsync;
        if (folder is not null)
            _saves = new(folder, source, endpoints, log, _plan.Time) { SavePoints = settings.SavePoints };
        endpoints.Rdb = _saves;
    }

    // A leave needs the peers' answers. Without it they treat the node as crashed, but its log is closed in order.
    private async Task<Done> LimitLeaveAsync()
    {
        var member = (ExtendedActorSystem)Runtime.Membership.System;
        if (await Task.WhenAny(member.WhenTerminated, _outOfTime.Task) != member.WhenTerminated)
        {
            Store.System.Log.Warning("out of time: stopping without waiting for the cluster to confirm the leave");
            member.Abort();
        }
        return Done.Instance;
    }

    // The folder is read while the actor systems start.
    private async Task<StoreNode> CreateStoreAsync(NodeSettings settings, string group)
    {
        var config = NodeGroup.WithRole(Config, group);
        if (_plan.Admission is { } admission)
        {
            (config, var isOpen) = admission.Apply(config, settings);
            settings = settings with { IsPeerPortOpen = isOpen };
        }
        var identity = _plan.Identity ?? NodeIdentity.Create();
        // A spare only locks its folder, which stays new until the node has a group.
        var disk = group == SlotMap.SpareGroup ? null : _disk;
        var isNew = !_plan.IsStaging && (_disk is not FileDisk used || FolderIdentity.Find(used.Folder) is null);
        var unimported =
            isNew ? await FirstImport.RunAsync(_plan, settings, StartsAlone ? disk as FileDisk : null) : null;
        var saves = _plan is { IsStaging: false, Export: not null } && group != SlotMap.SpareGroup;
        _takeover = Takeover.Run(
            saves ? settings : settings with { Rdb = new() }, (_disk as FileDisk)?.Folder, isNew, unimported);
        if (disk is FileDisk files)
        {
            identity = identity with { ReplicaId = files.Identify(identity.ReplicaId, group).Replica };
            _recovery = StoreNode.BeginRecovery(settings, group, identity, _plan.Time, files);
        }
        _runtime = await (_plan.Log is { } log
            ? ActorEngine.StartAsync(NodeConfiguration.SystemName, config, log)
            : ActorEngine.StartAsync(NodeConfiguration.SystemName, config, _plan.LogsJson));
        foreach (var warning in _plan.IsStaging ? [] : _plan.Warnings.Concat(NodeConfiguration.Warnings(Config)))
            _runtime.System.Log.Warning("{0}", warning);
        foreach (var warning in _takeover.Warnings)
            _runtime.System.Log.Warning("{0}", warning);
        return _recovery is null
            ? new StoreNode(_runtime, settings, identity, _plan.Time, disk)
            : new StoreNode(_recovery, _runtime, settings, identity, _plan.Time);
    }

    private async Task StartWebAsync(WebSettings settings, NodeInstruments instruments)
    {
        try
        {
            Web = await WebServer.StartAsync(
                settings, Store.Endpoints, instruments, _plan.WebTime ?? _plan.Time, Store.System.Log);
        }
        catch (Exception error) when (error is IOException or SocketException && _plan.OnWebFailure is { } report)
        {
            report(error);
        }
    }
}
