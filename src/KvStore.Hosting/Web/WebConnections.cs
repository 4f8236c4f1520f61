using KvStore.Hosting.Web.Access;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;

namespace KvStore.Hosting.Web;

/// <summary>
/// Bounds the connections of the web port by closing the least recently used one. Kestrel's own limit refuses the
/// newest instead, so idle connections would lock out the health checks. Thread-safe.
/// </summary>
/// <param name="limit">How many connections may be open.</param>
internal sealed class WebConnections(int limit)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<Entry> _byLastUse = new();

    /// <summary>Connection middleware: counts the connection while <paramref name="serve"/> runs.</summary>
    public async Task ServeAsync(ConnectionContext connection, ConnectionDelegate serve)
    {
        var entry = new LinkedListNode<Entry>(new(connection));
        await using var kept = new KeptConnection();
        connection.Features.Set(entry);
        connection.Features.Set(kept);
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

    /// <summary>Marks a connection as used, and as busy while <paramref name="answer"/> runs.</summary>
    /// <param name="features">The features of a request, which include those of its connection.</param>
    /// <param name="answer">Answers the request.</param>
    public async Task UseAsync(IFeatureCollection features, Func<Task> answer)
    {
        var entry = features.Get<LinkedListNode<Entry>>();
        Touch(entry, isBusy: true);
        try
        {
            await answer();
        }
        finally
        {
            Touch(entry, isBusy: false);
        }
    }

    private void Touch(LinkedListNode<Entry>? entry, bool isBusy)
    {
        lock (_gate)
        {
            if (entry?.List is null)
                return;
            entry.ValueRef.IsBusy = isBusy;
            _byLastUse.Remove(entry);
            _byLastUse.AddLast(entry);
        }
    }

    // Returns the connection that has to be closed to make room, if any.
    private ConnectionContext? Add(LinkedListNode<Entry> entry)
    {
        lock (_gate)
        {
            _byLastUse.AddLast(entry);
            if (_byLastUse.Count <= limit)
                return null;
            // Idle connections go before a long download. The newer half is spared, because a health check that has
            // just connected is idle too.
            var older = _byLastUse.Take((limit / 2) + 1);
            var evicted = older.FirstOrDefault(static other => !other.IsBusy, _byLastUse.First!.Value);
            _byLastUse.Remove(evicted);
            return evicted.Connection;
        }
    }

    private record struct Entry(ConnectionContext Connection, bool IsBusy = false);
}
