namespace KvStore.Hosting.Web.Access;

/// <summary>
/// The connection to the gateway that an HTTP connection keeps between requests, because opening one costs more than a
/// command. Thread-safe, since requests in HTTP/2 overlap.
/// </summary>
internal sealed class KeptConnection : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private StoreConnection? _store;
    private bool _isDisposed;

    /// <summary>Removes the connection; null if there is none, or the gateway has closed it.</summary>
    /// <param name="isAnonymous">A proxy may send the requests of several users. Only a login replaces another.</param>
    public async ValueTask<StoreConnection?> TakeAsync(bool isAnonymous)
    {
        var store = Exchange(null);
        if (store is null || (store.IsAnonymous == isAnonymous && store.IsReusable))
            return store;
        await store.DisposeAsync();
        return null;
    }

    /// <summary>Keeps a connection that has only its defaults and its user, or else closes it.</summary>
    public ValueTask KeepAsync(StoreConnection store) =>
        (store.IsReusable ? Exchange(store) : store)?.DisposeAsync() ?? ValueTask.CompletedTask;

    public ValueTask DisposeAsync()
    {
        lock (_gate)
            _isDisposed = true;
        return Exchange(null)?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    // Returns the connection that is not kept.
    private StoreConnection? Exchange(StoreConnection? store)
    {
        lock (_gate)
        {
            if (store is null || !_isDisposed)
                (store, _store) = (_store, store);
            return store;
        }
    }
}
