using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;

namespace KvStore.Client;

/// <summary>
/// A client of the whole cluster, for all callers of a process. It talks to one node at a time, preferably the leader,
/// and goes on with the next when that is lost, loads or refuses. It sends the unanswered commands there, and each
/// runs only once. Where no node can tell whether one has run, it throws <see cref="KvReplyLostException"/>.
/// </summary>
public sealed partial class KvClient : KvCommands, IFailOver, IAsyncDisposable, IDisposable
{
    /// <summary>The source of the commands' spans, for OpenTelemetry's <c>AddSource</c>.</summary>
    public const string ActivitySourceName = Spans.SourceName;

    /// <summary>The meter of the failovers, for OpenTelemetry's <c>AddMeter</c>.</summary>
    public const string MeterName = FailOverReports.MeterName;

    /// <summary>Commands that change their connection, or keep it waiting, for all who share it.</summary>
    private static readonly FrozenSet<string> OfConnections = new[]
    {
        "AUTH",
        "CLIENT REPLY",
        "CONSISTENCY",
        "DISCARD",
        "EXEC",
        "HELLO",
        "MONITOR",
        "MULTI",
        "PSUBSCRIBE",
        "QUIT",
        "RESET",
        "SELECT",
        "SSUBSCRIBE",
        "SUBSCRIBE",
        "UNWATCH",
        "WAIT",
        "WATCH",
    }.ToFrozenSet(StringComparer.OrdinalIgnoreCase);

    private readonly KvClientOptions _options;
    private readonly Endpoints _endpoints;
    private readonly CancellationTokenSource _disposed = new();
    private readonly Subscriptions _subscriptions;
    private readonly ITimer _patience;
    private readonly Task _running;
    private readonly KeyRouter? _router;
    private readonly Task _discovery = Task.CompletedTask;

    // The client that has created this one for a group.
    private readonly KvClient? _parent;

    /// <summary>Creates a client from a connection string: see <see cref="KvClientOptions.Parse(string)"/>.</summary>
    /// <exception cref="FormatException">The string is malformed.</exception>
    public KvClient(string endpoints)
        : this(KvClientOptions.Parse(endpoints))
    {
    }

    /// <summary>Creates a client, which begins to connect. Commands wait until it has.</summary>
    public KvClient(KvClientOptions options)
        : this(options, parent: null)
    {
    }

    internal KvClient(KvClientOptions options, KvClient? parent)
    {
        ArgumentNullException.ThrowIfNull(options);
        (_options, _parent) = (options, parent);
        PendingWrites = options.DiscoversNodes || parent is not null ? new() : null;
        _endpoints = new Endpoints(options) { Resuming = NodesFor(isShared: true) };
        _leaderSearch = options.SeeksLeader && options.Endpoints.Count > 1 ? new(options, _endpoints) : null;
        _subscriptions = new Subscriptions(options, _disposed.Token);
        var period = options.FailOverTimeout / 8;
        _patience = options.TimeoutClock.CreateTimer(
            static client => ((KvClient)client!).GiveUp(), this, period, period);
        _running = RunAsync();
        if (!options.DiscoversNodes)
            return;
        _router = new KeyRouter(this);
        _discovery = new NodeDiscovery(this, _router).RunAsync(_disposed.Token);
    }

    /// <summary>Idle connections of transactions and blocking commands.</summary>
    internal SpareConnections SpareConnections { get; } = new();

    /// <summary>
    /// The node that commands go to now, or with <see cref="KvClientOptions.DiscoversNodes"/> those without a key; null
    /// while there is none.
    /// </summary>
    public KvEndpoint? Endpoint => Home._connection?.Endpoint;

    /// <summary>Set for a write that the <see cref="KeyRouter"/> has not yet made visible on other nodes.</summary>
    internal bool HasWritten
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The writes that the <see cref="KeyRouter"/> must not overtake; null without a router.</summary>
    internal PendingWrites? PendingWrites { get; }

    /// <summary>The address at which this client's own connection has reached its node; null without one.</summary>
    internal string? Address
    {
        get
        {
            // A command that waited can be answered before Use has stored its connection.
            lock (_gate)
                return _connection?.Address;
        }
    }

    internal KvClientOptions Options => _options;

    private protected override TimeProvider Time => _options.Time;

    private KvClient Home => _router?.Routes.Home ?? this;

    /// <summary>Opens a connection to a node that serves, for commands that change their connection.</summary>
    /// <exception cref="KvConnectionException">None does in time.</exception>
    public Task<KvConnection> OpenConnectionAsync(CancellationToken cancellation = default) =>
        Home.OpenHereAsync(cancellation);

    /// <summary>As <see cref="OpenConnectionAsync"/>, but begins with the node after one that has failed.</summary>
    public Task<KvConnection> OpenNextConnectionAsync(KvEndpoint failed, CancellationToken cancellation = default)
    {
        var home = Home;
        var nodes = home._options.Endpoints;
        return home.OpenAtAsync(nodes[(nodes.IndexOf(failed) + 1) % nodes.Count], cancellation);
    }

    /// <summary>Takes an idle connection to the node of this client's own connection, or opens one.</summary>
    internal async ValueTask<KvConnection> BorrowConnectionAsync(CancellationToken cancellation) =>
        SpareConnections.Take(_connection?.Endpoint)
        ?? await OpenAtAsync(_connection?.Endpoint, cancellation, NodesFor(isShared: false)).ConfigureAwait(false);

    /// <summary>Calls <paramref name="send"/> with the client of a command's group, which may be this one.</summary>
    internal Task<T> RouteAsync<T>(KvValue[] command, Func<KvClient, Task<T>> send) =>
        _router is null ? send(this) : _router.SendAsync(command, isRead: false, send);

    // It begins with the node that this client uses, so that both see the same writes.
    private Task<KvConnection> OpenHereAsync(CancellationToken cancellation) =>
        OpenAtAsync(_connection?.Endpoint, cancellation);

    private ClientNodes? NodesFor(bool isShared) => _options.Resumes ? new(this, isShared) : null;

    private async Task<KvConnection> OpenAtAsync(
        KvEndpoint? first, CancellationToken cancellation, INodeChoice? resuming = null)
    {
        if (!_disposed.IsCancellationRequested && _options.LocalNode?.Demand() is { } ended)
            throw ended;
        var endpoints = new Endpoints(_options, first) { Resuming = resuming };
        using var patience = new CancellationTokenSource(_options.FailOverTimeout, _options.TimeoutClock);
        using var either =
            CancellationTokenSource.CreateLinkedTokenSource(patience.Token, _disposed.Token, cancellation);
        try
        {
            return await endpoints.ConnectAsync(onPush: null, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (patience.IsCancellationRequested)
        {
            throw NoNode(endpoints);
        }
    }

    /// <summary>Begins a transaction. Nothing is sent until it needs to be.</summary>
    public KvTransaction CreateTransaction() => new(this);

    /// <summary>Subscribes to a channel; the subscription is in force when this completes.</summary>
    public Task<KvSubscription> SubscribeAsync(KvValue channel, CancellationToken cancellation = default) =>
        AddSubscriptionAsync("SUBSCRIBE", channel, cancellation);

    /// <summary>Subscribes to all channels whose names fit a pattern, as <c>news.*</c>.</summary>
    public Task<KvSubscription> SubscribePatternAsync(KvValue pattern, CancellationToken cancellation = default) =>
        AddSubscriptionAsync("PSUBSCRIBE", pattern, cancellation);

    private Task<KvSubscription> AddSubscriptionAsync(string verb, KvValue name, CancellationToken cancellation) =>
        Spans.HaveListeners
            ? Spans.OfCommandAsync([verb], _options, _ => _subscriptions.AddAsync(verb, name, cancellation))
            : _subscriptions.AddAsync(verb, name, cancellation);

    /// <inheritdoc/>
    /// <exception cref="ArgumentException">It changes the connection, which all callers share.</exception>
    public override Task<Reply> ExecuteAsync(KvValue[] command, CancellationToken cancellation) =>
        BlockingTime.Of(command) == TimeSpan.Zero
            ? base.ExecuteAsync(ThrowIfOfConnection(command), cancellation)
            : BlockAsync(command, Whole, cancellation);

    /// <summary>Waits for the replies that are due, then closes all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync().ConfigureAwait(false);
        await DisposeLockClientAsync().ConfigureAwait(false);
        await _discovery.ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        await _subscriptions.Completion.ConfigureAwait(false);
        await _patience.DisposeAsync().ConfigureAwait(false);
        SpareConnections.Dispose();
    }

    /// <inheritdoc cref="DisposeAsync"/>
    [SuppressMessage("Usage", "VSTHRD002", Justification = "Replies need no thread of the caller.")]
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    /// <summary>Refuses a command that would change the connection for all who share it.</summary>
    internal static KvValue[] ThrowIfOfConnection(KvValue[] command)
    {
        var isOne = command is [var name, ..]
            && (OfConnections.Contains($"{name}")
                || (command is [{ Length: 6 }, { Length: 5 }, ..] && OfConnections.Contains($"{name} {command[1]}")));
        return isOne
            ? throw new ArgumentException(
                $"{command[0]} needs a dedicated connection: use OpenConnectionAsync", nameof(command))
            : command;
    }
}
