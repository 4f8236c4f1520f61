using KvStore.Core.Replication.Messages;
using KvStore.Engine;
using KvStore.Host.Backups;
using KvStore.Host.Configuration;
using KvStore.Host.Lifetime;
using KvStore.Host.Memory;
using KvStore.Host.Web;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Log;

namespace KvStore.Host;

/// <summary>One node, from its start to its end.</summary>
/// <param name="settings">The whole configuration.</param>
/// <param name="arguments">Where it comes from, to be read again.</param>
/// <param name="signal">When it is read again.</param>
internal sealed class NodeLife(string settings, NodeArguments arguments, ReloadSignal signal)
{
    // The configuration with which a spare that was placed starts again.
    private Config? _placed;

    /// <summary>Runs it to its end. The data folder and the ports are free when this returns or throws.</summary>
    /// <returns>The exit code, and what there is to say about it.</returns>
    public async Task<(string? Text, int ExitCode)> RunAsync(Task stopRequested)
    {
        var config = ConfigurationFactory.ParseString(settings);
        var isUnnamed = DiscoverySettings.From(config) is not null
            && config.GetString("kv.node.name") == NameClaim.DefaultName;
        using var claim = isUnnamed && NodeSettings.From(config).Durability is not null
            ? NameClaim.Take(config.GetString("kv.data-folder"))
            : null;
        if (isUnnamed)
        {
            var name = NodeArguments.Escape(claim?.Name ?? Environment.MachineName);
            config = ConfigurationFactory.ParseString($"kv.node.name = \"{name}\"").WithFallback(config);
        }
        var end = await RunNodeAsync(config, stopRequested);
        return _placed is null || end.ExitCode != ExitCodes.Ok || stopRequested.IsCompleted
            ? end
            : await RunNodeAsync(_placed, stopRequested);
    }

    private async Task<(string? Text, int ExitCode)> RunNodeAsync(Config config, Task stopRequested)
    {
        ActorSystem? system = null;
        FileDisk? disk = null;
        EarlyRecovery? recovery = null;
        try
        {
            var file = arguments.ConfigFile is { } path ? Path.GetFullPath(path) : null;
            var nodeSettings = SettingsOf(config) with { ConfigurationFile = file };
            var (webSettings, collector) = (WebSettings.From(config), MetricsExport.Collector(config));
            var logsJson = LogFormat.IsJson(config);
            Ports.ThrowIfTaken(config);
            var identity = NodeIdentity.Create();
            disk = nodeSettings.Durability is { } durability ? new FileDisk(durability.Folder) : null;
            var group = NodeGroup.Choose(nodeSettings, disk is null ? null : FolderIdentity.Find(disk.Folder));
            // A spare only locks its folder, which stays new until the node has a group.
            var storage = group == SlotMap.SpareGroup ? null : disk;
            if (storage is not null)
            {
                identity = identity with { ReplicaId = storage.Identify(identity.ReplicaId, group).Replica };
                recovery = StoreNode.BeginRecovery(nodeSettings, group, identity, TimeProvider.System, storage);
            }
            var runtime = await ActorEngine.StartAsync(
                NodeArguments.SystemName, NodeGroup.WithRole(config, group), logsJson);
            system = runtime.System;
            foreach (var warning in ActorEngine.Warnings(config).Concat(PeerPort.Warnings(config)))
                system.Log.Warning("{0}", warning);
            var node = recovery is null
                ? new StoreNode(runtime, nodeSettings, identity, TimeProvider.System)
                : new StoreNode(recovery, runtime, nodeSettings, identity, TimeProvider.System);
            var shutdown = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            node.ShutdownRequested = () => shutdown.TrySetResult();
            stopRequested = Task.WhenAny(stopRequested, shutdown.Task);
            await using var backups = nodeSettings.Backup.Folder.Length == 0 || group == SlotMap.SpareGroup
                ? null
                : new BackupSchedule(nodeSettings.Backup, node.Endpoints, system.Log, TimeProvider.System);
            backups?.Start();
            await ServeAsync(node, config, webSettings, collector, stopRequested);
            if (node.Failure is { } failure)
                return (failure.Message, failure is DataFolderException ? ExitCodes.Data : ExitCodes.Failed);
            if (node.HasFailed)
                return (null, ExitCodes.Failed);
            return stopRequested.IsCompleted || !node.WasExcluded
                ? (null, ExitCodes.Ok)
                : ("the cluster has excluded this node, and it can't rejoin", ExitCodes.Excluded);
        }
        catch when (system is not null)
        {
            await system.Terminate();
            throw;
        }
        finally
        {
            // The store gives the folder back when it stops; this is for a start that did not come as far as a store.
            recovery?.Dispose();
            disk?.Dispose();
        }
    }

    private async Task ServeAsync(
        StoreNode node, Config config, WebSettings? webSettings, Uri? collector, Task stopRequested)
    {
        await node.StartAsync();
        signal.Reload = () => Reload(node);
        using var instruments = new NodeInstruments(() => node.Endpoints.Status);
        using var trimmer = new MemoryTrimmer(() => node.Endpoints.Status, TimeProvider.System);
        using var durations =
            collector is null ? null : new DurationSamples(() => node.Endpoints.Status, TimeProvider.System);
        using var export = collector is null ? null : MetricsExport.Start(collector, config.GetString("kv.node.name"));
        await using var web = webSettings is null || node.HasFailed
            ? null
            : await WebServer.TryStartAsync(webSettings, node.Endpoints, instruments, TimeProvider.System);
        // The node that replaces a spare has its ports, and has seeds.
        if (!node.HasFailed && _placed is null)
        {
            JoinItselfWithoutSeeds(node.Cluster, config);
            await Console.Out.WriteLineAsync(
                $"listening gateway={node.Endpoints.Gateway} remoting={node.Endpoints.Remoting} "
                    + $"web={web?.EndPoint.ToString() ?? "none"}"
                    + (node.Endpoints.Encrypted is { } encrypted ? $" tls={encrypted}" : ""));
        }
        using (new ProgressBar(node.Endpoints))
            await Task.WhenAny(stopRequested, node.System.WhenTerminated, node.Ended, node.Placed);
        signal.Reload = null;
        await node.StopAsync();
        await node.System.WhenTerminated;
        if (node.Placed.IsCompleted && !stopRequested.IsCompleted)
            _placed = NodeGroup.AfterPlacement(config, await node.Placed, node, web?.EndPoint.Port);
    }

    private static NodeSettings SettingsOf(Config config)
    {
        var read = DescriptorLimit.Fit(NodeSettings.From(config), Console.Out);
        // This process has no actors of a user that could subscribe to the mutations.
        return read with { Replica = read.Replica with { PublishesAlone = false } };
    }

    private string Reload(StoreNode node)
    {
        try
        {
            var read = HostConfiguration.Load(arguments, Environment.GetEnvironmentVariables());
            node.Apply(SettingsOf(ConfigurationFactory.ParseString(read)));
            return "configuration reloaded; settings that can change at run time were applied";
        }
        catch (Exception error)
        {
            var why = ExitReason.Explain(error, arguments)?.Text ?? error.Message;
            return $"configuration not reloaded: {why}";
        }
    }

    private static void JoinItselfWithoutSeeds(Cluster cluster, Config config)
    {
        if (config.GetStringList("akka.cluster.seed-nodes").Count == 0 && config.ReadSwitch("kv.cluster.start-alone")
            && DiscoverySettings.From(config) is null)
            cluster.Join(cluster.SelfAddress);
    }
}
