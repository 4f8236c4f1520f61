using KvStore.Core.Storage;

namespace KvStore.Commands.Sessions;

/// <summary>
/// Those who are told of every change of the keys. The keyspace has room for one, which this is while there are
/// several; while there is none, changes cost nothing. Used on the store's turn only.
/// </summary>
/// <param name="attach">Makes an observer the keyspace's own; null for none.</param>
public sealed class KeyspaceObservers(Action<IKeyspaceObserver?> attach) : IKeyspaceObserver
{
    // Another array takes its place when it changes: an observer may leave while it is being told.
    private IKeyspaceObserver[] _observers = [];

    /// <summary>Has an observer told of every change from now on.</summary>
    public void Add(IKeyspaceObserver observer) => Use([.. _observers, observer]);

    /// <summary>Has it told no longer; nothing happens where it is not.</summary>
    public void Remove(IKeyspaceObserver observer) => Use([.. _observers.Where(o => o != observer)]);

    /// <inheritdoc/>
    public void OnChanged(ReadOnlySpan<byte> key, in EntryView entry)
    {
        foreach (var observer in _observers)
            observer.OnChanged(key, entry);
    }

    /// <inheritdoc/>
    public void OnExpired(ReadOnlySpan<byte> key)
    {
        foreach (var observer in _observers)
            observer.OnExpired(key);
    }

    /// <inheritdoc/>
    public void OnMissing(ReadOnlySpan<byte> key)
    {
        foreach (var observer in _observers)
            observer.OnMissing(key);
    }

    /// <inheritdoc/>
    public void OnFlushed()
    {
        foreach (var observer in _observers)
            observer.OnFlushed();
    }

    private void Use(IKeyspaceObserver[] observers)
    {
        _observers = observers;
        attach(observers.Length switch
        {
            0 => null,
            1 => observers[0],
            _ => this,
        });
    }
}
