namespace KvStore.Client;

/// <summary>
/// Commands that are executed together or not at all. Those that are called here wait for <see cref="CommitAsync"/>,
/// and their tasks complete with it; they are cancelled where nothing was executed.
/// </summary>
public sealed class KvTransaction : KvCommands, IAsyncDisposable
{
    private readonly KvClient _client;
    private readonly List<Request> _commands = [];
    private KvConnection? _connection;
    private bool _isCommitted;

    internal KvTransaction(KvClient client) => _client = client;

    /// <summary>The node that watches: what is read there is what the transaction depends on.</summary>
    /// <exception cref="InvalidOperationException">Nothing is watched yet.</exception>
    public KvCommands Node =>
        _connection ?? throw new InvalidOperationException("no keys are watched: call WatchAsync before you read");

    private protected override TimeProvider Time => _client.Options.Time;

    /// <summary>
    /// Has the transaction do nothing if one of these keys is changed from now on. A write of another node counts when
    /// it has arrived.
    /// </summary>
    public Task WatchAsync(params KvValue[] keys) => WatchAsync(keys, CancellationToken.None);

    /// <inheritdoc cref="WatchAsync(KvValue[])"/>
    public async Task WatchAsync(KvValue[] keys, CancellationToken cancellation)
    {
        _connection ??= _client.SpareConnections.Take(_client.Endpoint)
            ?? await _client.OpenConnectionAsync(cancellation).ConfigureAwait(false);
        await _connection.ExecuteAsync(["WATCH", .. keys], cancellation).ConfigureAwait(false);
    }

    /// <summary>Executes the commands; false where a watched key was changed, and nothing was executed.</summary>
    /// <exception cref="KvErrorException">A command can't be executed in a transaction, so none was.</exception>
    /// <exception cref="KvReplyLostException">All commands were executed, or none.</exception>
    public Task<bool> CommitAsync()
    {
        ThrowIfCommitted();
        _isCommitted = true;
        var transaction = new Transaction(_commands, _connection is null ? _client : null);
        if (_connection is null)
            _client.Submit(transaction);
        else if (!_connection.TrySend(transaction))
            transaction.Fail(new KvConnectionException($"lost {_connection.Endpoint} after WATCH"));
        return transaction.Task;
    }

    /// <inheritdoc/>
    public override Task<Reply> EvaluateAsync(
        KvScript script, KvValue[] keys, KvValue[] arguments, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(script);
        // A node that does not know the script could not ask for its text any more.
        return Write(script.Call("EVAL", script.Text, keys, arguments), Whole, cancellation);
    }

    /// <inheritdoc/>
    /// <exception cref="ArgumentException">It changes the connection, which all callers share.</exception>
    public override Task<Reply> ExecuteAsync(KvValue[] command, CancellationToken cancellation) =>
        base.ExecuteAsync(KvClient.ThrowIfOfConnection(command), cancellation);

    /// <summary>Forgets what was not committed.</summary>
    public ValueTask DisposeAsync()
    {
        if (!_isCommitted)
        {
            foreach (var command in _commands)
                command.Fail(new OperationCanceledException());
        }
        _isCommitted = true;
        if (Interlocked.Exchange(ref _connection, null) is { } connection)
            _client.SpareConnections.Return(connection);
        return ValueTask.CompletedTask;
    }

    private protected override Task<T> SendAsync<T>(
        KvValue[] command, Func<Reply, T> convert, bool isRead, CancellationToken cancellation)
    {
        ThrowIfCommitted();
        var request = new Command<T>(command, convert, cancellation: cancellation);
        _commands.Add(request);
        return request.Task;
    }

    private void ThrowIfCommitted()
    {
        if (_isCommitted)
            throw new InvalidOperationException("the transaction was committed or disposed of: create another");
    }
}
