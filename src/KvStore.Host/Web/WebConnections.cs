using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Host.Web;

/// <summary>
/// Bounds the connections of the web port by closing the least recently used one. Kestrel's own limit refuses the
/// newest instead, so idle connections would lock out the health checks. Thread-safe.
/// </summary>
/// <param name="limit">How many connections may be open.</param>
internal sealed class WebConnections(int limit)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<ConnectionContext> _byLastUse = new();

    /// <summary>Connection middleware: counts the connection while <paramref name="serve"/> runs.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serve)
    {
        var entry = new LinkedListNode<ConnectionContext>(connection);
        connection.Features.Set(entry);
        Add(entry)?.Abort();
        try
        {
            await serve(connection);
        }
        finally
        {
            lock (_gate)
                entry.List?.Remove(entry);
        }
    }

    /// <summary>Marks a connection as used just now.</summary>
    /// <param name="features">The features of a request, which include those of its connection.</param>
    public void Touch(IFeatureCollection features)
    {
        lock (_gate)
        {
            if (features.Get<LinkedListNode<ConnectionContext>>() is not { List: not null } entry)
                return;
            _byLastUse.Remove(entry);
            _byLastUse.AddLast(entry);
        }
    }

    // Returns the connection that has to be closed to make room, if any.
    private ConnectionContext? Add(LinkedListNode<ConnectionContext> entry)
    {
        lock (_gate)
        {
            _byLastUse.AddLast(entry);
            if (_byLastUse.Count <= limit)
                return null;
            var evicted = _byLastUse.First!.Value;
            _byLastUse.RemoveFirst();
            return evicted;
        }
    }
}
