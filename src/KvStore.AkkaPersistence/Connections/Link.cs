using KvStore.Client;

namespace KvStore.AkkaPersistence;

/// <summary>One shared connection, which moves to the next node when a caller gives it up.</summary>
/// <param name="client">Knows the nodes and the credentials.</param>
/// <param name="prepare">Runs on each new connection before it is used.</param>
internal sealed class Link(KvClient client, Func<KvConnection, Task> prepare) : IDisposable
{
    private readonly Lock _gate = new();
    private Task<KvConnection>? _opening;
    private KvConnection? _connection;
    private KvEndpoint? _lastNode;
    private bool _isDisposed;

    public Task<KvConnection> GetAsync(CancellationToken cancellation)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_opening is null or { IsCompleted: true, IsCompletedSuccessfully: false })
                _opening = OpenAsync(_lastNode);
            return _opening.WaitAsync(cancellation);
        }
    }

    /// <summary>Closes a connection. Its other callers lose their replies, and repeat their commands.</summary>
    public void Drop(KvConnection connection)
    {
        lock (_gate)
        {
            if (_connection == connection)
                (_connection, _opening) = (null, null);
        }
        connection.Dispose();
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _connection?.Dispose();
        }
    }

    private async Task<KvConnection> OpenAsync(KvEndpoint? lastNode)
    {
        var connection = await (lastNode is null
            ? client.OpenConnectionAsync()
            : client.OpenNextConnectionAsync(lastNode)).ConfigureAwait(false);
        try
        {
            lock (_gate)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this);
                (_connection, _lastNode) = (connection, connection.Endpoint);
            }
            await prepare(connection).ConfigureAwait(false);
            return connection;
        }
        catch
        {
            Drop(connection);
            throw;
        }
    }
}
