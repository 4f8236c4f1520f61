namespace KvStore.Client;

/// <summary>The nodes in their order, of which it finds one that serves.</summary>
internal sealed class Endpoints
{
    /// <summary>The first pause, when every node was tried in vain. It doubles with each round.</summary>
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest: a node that is back is found within this time.</summary>
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>Within this time a node that refuses writes is passed over once.</summary>
    private static readonly TimeSpan BetweenPasses = TimeSpan.FromSeconds(5);

    /// <summary>For this long, a node that was passed over is not returned to, even if it leads.</summary>
    private static readonly TimeSpan AvoidedFor = TimeSpan.FromMinutes(1);

    private readonly KvClientOptions _options;
    private readonly KvEndpoint[] _nodes;
    private readonly Random _random;
    private readonly string?[] _problems;
    private readonly long[] _passedAt;
    private int _next;

    /// <summary>Takes the nodes of the options.</summary>
    /// <param name="options">How to reach them.</param>
    /// <param name="first">The one to begin with; null for the first of the list.</param>
    public Endpoints(KvClientOptions options, KvEndpoint? first = null)
    {
        if (options.Endpoints.Count == 0)
            throw new ArgumentException("at least one endpoint is required", nameof(options));
        _options = options;
        _nodes = [.. options.Endpoints];
        _next = Math.Max(0, Array.IndexOf(_nodes, first));
        _problems = new string?[_nodes.Length];
        _passedAt = new long[_nodes.Length];
        _random = new Random(HashCode.Combine(options.Time.GetTimestamp(), Environment.ProcessId));
    }

    /// <summary>Set if its connections resume their sessions at other nodes.</summary>
    public INodeChoice? Resuming { get; init; }

    /// <summary>Why each node that was tried in vain could not be used, in a line.</summary>
    public string Problems =>
        _options.LocalNode?.Problem ?? (_problems.Any(static p => p is not null)
            ? string.Join("; ", _problems.Where(static p => p is not null))
            : "none has answered yet");

    /// <summary>
    /// Connects to the next node that serves. After one that was lost this begins with the one behind it, so that its
    /// callers are not held up by its return.
    /// </summary>
    public async Task<KvConnection> ConnectAsync(Func<Reply, ValueTask>? onPush, CancellationToken cancellation)
    {
        for (var failures = 1; ; failures++)
        {
            var at = _next++ % _nodes.Length;
            if (await TryConnectAsync(at, onPush, cancellation).ConfigureAwait(false) is { } connection)
                return connection;
            if (failures % _nodes.Length == 0)
            {
                await Task.Delay(Pause(failures / _nodes.Length), _options.Time, cancellation)
                    .ConfigureAwait(false);
            }
        }
    }

    /// <summary>
    /// Whether another node is to be asked instead of one that refuses writes. Where the search has come back to it,
    /// none of the others takes them either: then callers hear of it, and are not sent round and round.
    /// </summary>
    public bool TryPassOver(KvEndpoint node)
    {
        ref var passedAt = ref _passedAt[Array.IndexOf(_nodes, node)];
        var last = Volatile.Read(ref passedAt);
        if (last != 0 && _options.Time.GetElapsedTime(last) < BetweenPasses)
            return false;
        Volatile.Write(ref passedAt, _options.Time.GetTimestamp());
        return _nodes.Length > 1;
    }

    /// <summary>The other nodes, beginning after this one, except those that have recently refused writes.</summary>
    public IEnumerable<KvEndpoint> AlternativesTo(KvEndpoint node) =>
        from index in Enumerable.Range(Array.IndexOf(_nodes, node) + 1, _nodes.Length - 1)
        let at = index % _nodes.Length
        let passedAt = Volatile.Read(ref _passedAt[at])
        where passedAt == 0 || _options.Time.GetElapsedTime(passedAt) >= AvoidedFor
        select _nodes[at];

    /// <summary>Has the next <see cref="ConnectAsync"/> begin after a node to which the client has moved.</summary>
    public void ContinueAfter(KvEndpoint node) => _next = Array.IndexOf(_nodes, node) + 1;

    /// <summary>Has the next <see cref="ConnectAsync"/> begin at a node.</summary>
    public void ContinueAt(KvEndpoint node) => _next = Array.IndexOf(_nodes, node);

    /// <summary>Connects to one of the nodes; null if it does not serve.</summary>
    public Task<KvConnection?> TryConnectAsync(KvEndpoint node, CancellationToken cancellation) =>
        TryConnectAsync(Array.IndexOf(_nodes, node), onPush: null, cancellation);

    private async Task<KvConnection?> TryConnectAsync(
        int at, Func<Reply, ValueTask>? onPush, CancellationToken cancellation)
    {
        var endpoint = _nodes[at];
        KvConnection? connection = null;
        // The system of a node that hangs accepts connections still.
        using var patience = new CancellationTokenSource(_options.ConnectTimeout, _options.TimeoutClock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, cancellation);
        try
        {
            connection = await (Resuming is { } nodes
                ? KvConnection.OpenResumingAsync(endpoint, _options, nodes, cancellation)
                : KvConnection.OpenAsync(endpoint, _options, onPush, cancellation)).ConfigureAwait(false);
            await connection.CheckAsync(either.Token).ConfigureAwait(false);
            await CheckIdentityAsync(connection, either.Token).ConfigureAwait(false);
            await connection.AvoidRedirectsAsync(either.Token).ConfigureAwait(false);
            _problems[at] = null;
            return connection;
        }
        catch (Exception error)
        {
            connection?.Dispose();
            cancellation.ThrowIfCancellationRequested();
            _problems[at] = error switch
            {
                KvErrorException => $"{endpoint} returned an error: {error.Message}",
                OperationCanceledException => $"{endpoint} accepts connections but does not answer",
                _ => error.Message,
            };
            return null;
        }
    }

    private async Task CheckIdentityAsync(KvConnection connection, CancellationToken cancellation)
    {
        if (_options.Advertised.FirstOrDefault(node => node.Endpoint == connection.Endpoint) is not { } expected)
            return;
        var id = await connection.SendUntracedAsync(["KVCLUSTER", "MYID"], cancellation).ConfigureAwait(false);
        if (id.ToString() != expected.Id)
        {
            throw new KvConnectionException(
                $"{expected.Endpoint} is not the node that advertises it: check kv.gateway.advertised-host");
        }
    }

    // Clients that lost a node in the same moment must not come to the next one in the same moment, over and over.
    private TimeSpan Pause(int rounds)
    {
        var longest = FirstPause * Math.Pow(2, Math.Min(rounds - 1, 10));
        return (longest < LongestPause ? longest : LongestPause) * (0.5 + (_random.NextDouble() / 2));
    }
}
