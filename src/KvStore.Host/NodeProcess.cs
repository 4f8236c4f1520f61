using KvStore.Host.Configuration;
using KvStore.Host.Lifetime;
using KvStore.Host.Memory;
using KvStore.Host.Metrics;
using KvStore.Host.RedisConf;
using KvStore.Hosting.Configuration;
using KvStore.Hosting.Startup;
using KvStore.Migration;
using KvStore.Node;
using KvStore.Node.Disk;
using KvStore.Node.Observation;

namespace KvStore.Host;

/// <summary>A node process: its configuration, its signals, and its exit code.</summary>
internal static class NodeProcess
{
    public static async Task<int> RunAsync(NodeArguments arguments, bool isChild, Task? serviceStop = null)
    {
        Task? stopRequested = null;
        try
        {
            using var reload = new ReloadSignal();
            using var stop = new StopSignal(isChild);
            using var memory = new MemoryWatch();
            var plan = PlanOf(arguments);
            var collector = MetricsExport.Collector(plan.Config);
            stopRequested = Task.WhenAny(stop.Requested, serviceStop ?? stop.Requested);
            var node = await NodeLife.StartAsync(plan, stopRequested);
            reload.Reload = () => Reload(node.Store, arguments);
            try
            {
                await ServeAsync(node, collector, stopRequested);
            }
            finally
            {
                await node.StopAsync();
            }
            return node.Failure is { } reason
                ? await ExitReason.PrintAsync((reason, ExitCodeOf(node.Store)))
                : ExitCodes.Ok;
        }
        catch (OperationCanceledException) when (stopRequested is { IsCompleted: true })
        {
            return await ExitReason.PrintAsync(("stopped before the start had finished", ExitCodes.Ok));
        }
        catch (Exception error) when (ExitReason.Explain(error, arguments) is { } explanation)
        {
            return await ExitReason.PrintAsync(explanation);
        }
    }

    private static NodePlan PlanOf(NodeArguments arguments)
    {
        var config = ConfigurationFactory.ParseString(
            HostConfiguration.Load(arguments, Environment.GetEnvironmentVariables(), out var chosen));
        return new NodePlan(config)
        {
            Admission = PeerAdmission.Of(chosen.Settings, chosen.IsRedis),
            Warnings = [.. chosen.Warnings.Select(Messages.WithoutPasswords)],
            LogsJson = LogFormat.IsJson(config),
            AllowsShutdown = true,
            Import = RedisFiles.ImportAsync,
            Export = RedisFiles.Write,
            OnWebFailure = static error => Console.Out.WriteLine(Messages.WithoutPasswords(
                $"no web page, metrics or health checks: {error.Message} Set kv.web.port to another port.")),
            Adjust = settings => DescriptorLimit.Fit(settings, Console.Out) with
            {
                ConfigurationFile = arguments.ConfigFile is { } path ? Path.GetFullPath(path) : null,
                TranslateRewrite = chosen.IsRedis ? TuningDirectives.ToDirective : null,
                RedisDifferences = chosen.Differences,
                Heap = ProcessHeap.Current,
                // This process has no actors of a user that could subscribe to the mutations.
                Replica = settings.Replica with { PublishesAlone = false },
            },
        };
    }

    // These parts act on the whole process, so an embedded node has none of them.
    private static async Task ServeAsync(NodeLife node, Uri? collector, Task stopRequested)
    {
        NodeStatus? Status() => node.Store.Endpoints.Status;
        var (endpoints, name) = (node.Store.Endpoints, node.Current.Config.GetString("kv.node.name"));
        using var trimmer = new MemoryTrimmer(Status, TimeProvider.System);
        using var durations = collector is null ? null : new DurationSamples(Status, TimeProvider.System);
        using var export = collector is null ? null : MetricsExport.Start(collector, name);
        if (export is not null)
            node.BeforeInstrumentsEnd = export.Dispose;
        if (!node.Store.HasFailed)
        {
            await Console.Out.WriteLineAsync(
                $"listening gateway={endpoints.Gateway?.ToString() ?? "none"} remoting={endpoints.Remoting} "
                    + $"web={node.Current.Web?.EndPoint.ToString() ?? "none"}"
                    + (endpoints.Encrypted is { } encrypted ? $" tls={encrypted}" : "")
                    + (endpoints.UnixSocket is { } path ? $" socket={path}" : ""));
        }
        using (new ProgressBar(endpoints))
            await Task.WhenAny(stopRequested, node.Ended);
        await node.StopAsync();
    }

    private static int ExitCodeOf(StoreNode failed) =>
        failed.Failure is DataFolderException ? ExitCodes.Data
        : failed.Failure is NodeSettingsException ? ExitCodes.Configuration
        : failed.HasFailed ? ExitCodes.Failed
        : ExitCodes.Excluded;

    private static string Reload(StoreNode node, NodeArguments arguments)
    {
        if (node.Endpoints.IsStopping)
            return "configuration not reloaded: the node is stopping";
        try
        {
            var plan = PlanOf(arguments);
            node.Apply(plan.Adjust(NodeSettings.From(plan.Config)));
            return "configuration reloaded; settings that can change at run time were applied";
        }
        catch (Exception error)
        {
            var why = ExitReason.Explain(error, arguments)?.Text ?? error.Message;
            return $"configuration not reloaded: {why}";
        }
    }
}
