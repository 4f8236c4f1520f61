namespace KvStore.Client;

/// <summary>Idle connections for WATCH and blocking commands. Opening a new one takes round trips.</summary>
internal sealed class SpareConnections : IDisposable
{
    /// <summary>Where more transactions watch at once, each of the others opens its own.</summary>
    private const int Most = 8;

    private readonly Lock _gate = new();
    private readonly Stack<KvConnection> _spare = new();
    private bool _isDisposed;

    /// <summary>Takes one to that node; null where there is none.</summary>
    public KvConnection? Take(KvEndpoint? node)
    {
        lock (_gate)
        {
            while (_spare.TryPop(out var connection))
            {
                if (connection.Endpoint == node && !connection.Retired.IsCompleted)
                    return connection;
                connection.Dispose();
            }
            return null;
        }
    }

    /// <summary>Takes one back, and resets it unless its state is known to be unchanged.</summary>
    public void Return(KvConnection connection, bool needsReset = true)
    {
        lock (_gate)
        {
            var isUsable = !_isDisposed && _spare.Count < Most && !connection.Retired.IsCompleted;
            if (!isUsable || (needsReset && !connection.TryReset()))
                connection.Dispose();
            else
                _spare.Push(connection);
        }
    }

    /// <summary>Closes them, and those that come back later.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            while (_spare.TryPop(out var connection))
                connection.Dispose();
        }
    }
}
