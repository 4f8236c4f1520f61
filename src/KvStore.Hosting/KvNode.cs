using System.Diagnostics.CodeAnalysis;
using System.Net;
using KvStore.Client;
using KvStore.Hosting.Startup;
using KvStore.Hosting.Web;
using KvStore.Node;
using KvStore.Node.Observation;

namespace KvStore.Hosting;

/// <summary>
/// A complete node in this process. It has actor systems of its own, changes no setting of the process, and handles no
/// signal. Several may run side by side. Thread-safe.
/// </summary>
/// <remarks>
/// Unlike the server, it refuses <c>SHUTDOWN</c>, and ignores <c>KV__</c> variables, <c>kv.logging.format</c> and
/// <c>kv.metrics.otlp</c>. Its meter is named <c>KvStore</c>. <c>used_memory</c> omits the application's heap.
/// </remarks>
public sealed partial class KvNode : IAsyncDisposable, IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    private readonly NodePlan _plan;
    private readonly Action<KvClientOptions>? _configureClient;
    private readonly Lazy<KvClient> _client;
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile NodeLife? _life;

    // Dependency injection hands out the node and its client before the application starts.
    [SuppressMessage("Usage", "VSTHRD011", Justification = "The factory only queues the start, and nobody blocks.")]
    internal KvNode(KvNodeOptions options)
    {
        try
        {
            _plan = EmbeddedPlan.Of(options);
        }
        catch (Exception error)
        {
            throw CannotStart(error);
        }
        _configureClient = options.ConfigureClient;
        _client = new(() => CreateClient());
        var (timeout, waitsUntilReady) = (options.StartupTimeout, options.WaitUntilReady);
        _opening = new(() => BeginOpenAsync(timeout, waitsUntilReady));
    }

    /// <summary>A client that needs no socket. It is disposed with the node. Commands wait while that loads.</summary>
    public KvClient Client => _client.Value;

    /// <summary>The node's name in its cluster.</summary>
    public string Name => Life.Current.Config.GetString("kv.node.name");

    /// <summary>Where Redis clients and <c>kv</c> connect.</summary>
    /// <exception cref="InvalidOperationException"><see cref="KvNodeOptions.GatewayEnabled"/> is false.</exception>
    public IPEndPoint Gateway => Life.Store.Endpoints.Gateway
        ?? throw new InvalidOperationException("The node has no gateway port: see KvNodeOptions.GatewayEnabled.");

    /// <summary>The <c>host:port</c> that other nodes take as a seed.</summary>
    public string PeerAddress => Life.Store.Endpoints.Remoting;

    /// <summary>The address of the web console; null if it is off.</summary>
    public Uri? ConsoleUrl => Life.Current.Web is { } web ? new Uri($"http://{web.EndPoint}") : null;

    /// <summary>Why the node is not ready, as <c>/health/ready</c> reports it; empty when it is.</summary>
    public IReadOnlyList<string> Problems => Judge(NodeHealth.Unready);

    /// <summary>
    /// Completes when the node has stopped, also after <c>kv cluster leave</c>. It throws a
    /// <see cref="KvNodeException"/> if the node has failed, for example because of its disk.
    /// </summary>
    public Task Completion => _completion.Task;

    /// <summary>True while it answers reads, even if it is cut off from its cluster.</summary>
    internal bool IsServing => Judge(NodeHealth.NotServing).Count == 0;

    internal NodeLife Life => _life ?? throw new InvalidOperationException("The node has not started.");

    /// <summary>
    /// Starts a node. One that has no peers serves when this completes. A member of a cluster loads in the
    /// background, since the others may start later; see <see cref="WaitUntilReadyAsync"/>.
    /// </summary>
    /// <exception cref="KvNodeException">An option is wrong, or a port or the data folder is unusable.</exception>
    public static async Task<KvNode> StartAsync(KvNodeOptions? options = null, CancellationToken cancellation = default)
    {
        var node = new KvNode(options ?? new());
        await node.OpenAsync(cancellation).ConfigureAwait(false);
        return node;
    }

    /// <summary>Creates another client without a socket, which the caller disposes.</summary>
    /// <param name="configure">Changes its options, such as its consistency level.</param>
    public KvClient CreateClient(Action<KvClientOptions>? configure = null)
    {
        var options = new KvClientOptions
        {
            Endpoints = [new KvEndpoint("in-process", Port: 0)],
            ConnectCallback = (_, _) => new(Connect()),
            Time = _plan.Time,
            Password = ClientAccess.ReadPassword(_plan.Config) is { Length: > 0 } password ? password : null,
        };
        var connect = options.ConnectCallback;
        _configureClient?.Invoke(options);
        configure?.Invoke(options);
        // A test cluster's client outlives this node.
        if (options.ConnectCallback == connect)
            new LocalNode(this).Attach(options);
        // The node forwards the commands of other groups itself.
        options.DiscoversNodes = false;
        return new KvClient(options);
    }

    /// <summary>Starts the node if necessary, and waits until there are no <see cref="Problems"/>.</summary>
    /// <exception cref="KvNodeException">The node has stopped.</exception>
    public Task WaitUntilReadyAsync(CancellationToken cancellation = default)
    {
        EnsureStarting();
        return WaitAsync(() => Problems.Count == 0, cancellation);
    }

    /// <summary>Hands its role and its writes to its peers, leaves the cluster, and frees ports and folder.</summary>
    public Task StopAsync() => StopAsync(CancellationToken.None);

    /// <inheritdoc cref="StopAsync()"/>
    /// <param name="outOfTime">
    /// Ends the waits for clients and peers. The node still syncs its log, and keeps the writes that no peer has
    /// received. Closing connections to silent peers takes a few more seconds.
    /// </param>
    public async Task StopAsync(CancellationToken outOfTime)
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        try
        {
            // Also if it is unused, or a later first use would try to connect for ever.
            await Client.DisposeAsync().AsTask().WaitAsync(outOfTime)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        finally
        {
            await _opening.Value.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await EndAsync(outOfTime).ConfigureAwait(false);
        }
    }

    /// <inheritdoc cref="StopAsync()"/>
    public ValueTask DisposeAsync() => new(StopAsync());

    /// <inheritdoc cref="StopAsync()"/>
#pragma warning disable VSTHRD002 // A container may be disposed synchronously, and the stop needs no caller's context.
    public void Dispose() => StopAsync().GetAwaiter().GetResult();
#pragma warning restore VSTHRD002

    internal Stream Connect() => _life is { Ended.IsCompleted: false, Store.Endpoints.Local: { } gateway }
        ? gateway.OpenStream()
        : throw new IOException("the node is not running");

    private async Task EndAsync(CancellationToken outOfTime)
    {
        if (_life is not { } life)
        {
            _completion.TrySetResult();
            return;
        }
        using var hurry = outOfTime.Register(() => life.Current.Hurry());
        await Task.WhenAll(life.StopAsync(), Completion).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CompleteAsync(NodeLife life)
    {
        await life.Ended.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var cause = life.Ended.Exception?.InnerException ?? life.Store.Failure;
        if ((cause?.Message ?? life.Failure) is { } reason)
            _completion.SetException(new KvNodeException($"The KvStore node has failed: {reason}", cause));
        else
            _completion.SetResult();
    }

    private IReadOnlyList<string> Judge(Func<NodeStatus?, TimeSpan, IReadOnlyList<string>> reasons) =>
        _startFailure is { } failure ? [failure.Message]
        : Completion.IsCompleted ? [Completion.Exception?.InnerException?.Message ?? "the node has stopped"]
        : _life?.Store.Endpoints is not { Status: { } status } endpoints ? reasons(null, TimeSpan.Zero)
        : endpoints.IsStopping ? ["the node is stopping"]
        : reasons(status, _plan.Time.GetElapsedTime(status.Timestamp));

    private async Task WaitAsync(Func<bool> isDone, CancellationToken cancellation)
    {
        while (!isDone())
        {
            if (Completion.IsCompleted)
            {
                await Completion.ConfigureAwait(false);
                throw new KvNodeException(_startFailure?.Message ?? "The KvStore node has stopped.", _startFailure);
            }
            _life?.Store.RefreshStatus();
            await Task.Delay(PollInterval, cancellation).ConfigureAwait(false);
        }
    }
}
