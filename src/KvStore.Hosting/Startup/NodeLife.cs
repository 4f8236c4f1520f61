using KvStore.Hosting.Configuration;
using KvStore.Hosting.Web;
using KvStore.Node;
using KvStore.Node.Disk;

namespace KvStore.Hosting.Startup;

/// <summary>
/// A node from its start to its end, in the server, an application or a test. A spare that is placed in a group starts
/// again there, at the same ports.
/// </summary>
internal sealed class NodeLife
{
    // Lets a start that is merely slow finish, so that the stop frees its ports and its folder before it returns.
    private static readonly TimeSpan StartGrace = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly NodeInstruments _instruments;
    private volatile RunningNode? _current;

    private NodeLife() => _instruments = new NodeInstruments(() => _current?.Store.Endpoints.Status);

    public RunningNode Current => _current!;

    public StoreNode Store => Current.Store;

    /// <summary>Called when the node has stopped, for a last reading of its metrics.</summary>
    public Action? BeforeInstrumentsEnd { get; set; }

    /// <summary>Completes when the node has stopped, and its ports and its folder are free.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Why the node has ended unasked; otherwise null. Valid after <see cref="Ended"/>.</summary>
    public string? Failure => Store.HasFailed ? Store.Failure?.Message ?? "a part of the node has failed"
        : Store.WasExcluded && !_stop.Task.IsCompleted ? "the cluster has excluded this node, and it can't rejoin"
        : null;

    /// <summary>Returns once the ports are open. The node may still be loading, or may have failed to.</summary>
    /// <exception cref="OperationCanceledException">The start was cancelled and has stalled.</exception>
    public static async Task<NodeLife> StartAsync(NodePlan plan, Task? cancelled = null)
    {
        var config = plan.Config;
        var isUnnamed = DiscoverySettings.From(config) is not null
            && config.GetString("kv.node.name") == NameClaim.DefaultName;
        var claim = isUnnamed && NodeSettings.From(config).Durability is not null
            ? NameClaim.Take(config.GetString("kv.data-folder"))
            : null;
        var life = new NodeLife();
        try
        {
            if (isUnnamed)
            {
                var name = NodeConfiguration.Escape(claim?.Name ?? Environment.MachineName);
                config = ConfigurationFactory.ParseString($"kv.node.name = \"{name}\"").WithFallback(config);
            }
            await life.StartPartsAsync(plan with { Config = config }, cancelled ?? life._stop.Task);
            life.Ended = life.RunAsync(plan, claim);
            return life;
        }
        catch
        {
            life._instruments.Dispose();
            claim?.Dispose();
            throw;
        }
    }

    public Task StopAsync()
    {
        RequestStop();
        return Ended;
    }

    private void RequestStop() => _stop.TrySetResult();

    private async Task StartPartsAsync(NodePlan plan, Task cancelled)
    {
        using var abandon = new CancellationTokenSource();
        var abandoned = abandon.Token;
        // On another thread, because a call that blocks on the disk cannot be cancelled.
        var starting = Task.Run(
            () => RunningNode.StartAsync(plan, _instruments, RequestStop, abandoned), CancellationToken.None);
        if (await Task.WhenAny(starting, cancelled) != starting)
            abandon.CancelAfter(StartGrace);
        try
        {
            _current = await starting.WaitAsync(abandoned);
        }
        catch (OperationCanceledException)
        {
            _ = DiscardAsync(starting);
            throw;
        }
    }

    private static async Task DiscardAsync(Task<RunningNode> starting)
    {
        await ((Task)starting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (starting.IsCompletedSuccessfully)
            await (await starting).DisposeAsync();
    }

    private async Task RunAsync(NodePlan plan, NameClaim? claim)
    {
        using var name = claim;
        using var instruments = _instruments;
        await ServeAsync();
        if (Store.Placed.IsCompleted && !_stop.Task.IsCompleted && Failure is null)
        {
            var webPort = Current.Web?.EndPoint.Port;
            var placed = NodeGroup.AfterPlacement(Current.Config, await Store.Placed, Store, webPort);
            await StartPartsAsync(plan with { Config = placed }, _stop.Task);
            await ServeAsync();
        }
        BeforeInstrumentsEnd?.Invoke();
    }

    private async Task ServeAsync()
    {
        await Task.WhenAny(_stop.Task, Store.System.WhenTerminated, Store.Ended, Store.Placed);
        await Current.DisposeAsync();
    }
}
