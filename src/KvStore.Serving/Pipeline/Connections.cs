using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
using KvStore.Serving.Pipeline.Resuming;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline;

/// <summary>Ends the transactions, stages, watches, tracking and subscriptions of connections.</summary>
public sealed class Connections
{
    private readonly CommandViews _views;
    private readonly WatchedKeys _watched;
    private readonly ClientTracking _tracking;
    private readonly Bindings _bindings;
    private SlotMap _map;

    internal Connections(CommandViews views, WatchedKeys watched, ClientTracking tracking, Bindings bindings)
    {
        _bindings = bindings;
        (_views, _watched, _tracking, _map) = (views, watched, tracking, views.Replica.Groups.Map);
        views.Replica.Groups.MapChanged += (_, _) => OnMapChanged();
    }

    internal Stages Stages { get; } = new();

    /// <summary>False under protocol 20, where every change of leader loses a watch, and EXEC answers nil.</summary>
    internal bool ReportsLostWatches => _views.Replica.Leadership.UsesTerms;

    /// <summary>Releases what the store keeps for a connection that has ended.</summary>
    public void End(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        Discard(session);
        Stages.Drop(session);
        _tracking.Stop(session);
        session.Routes?.Close();
        // The journal of a remote session that ends may have the replies of a draft that was undone.
        _bindings.End(session.Numbering?.Binding);
        _bindings.End(session.Binding);
        if (session.IsListener)
            _views.Subscriptions.Leave(session);
    }

    /// <summary>Ends a connection's transaction and its watch.</summary>
    internal void Discard(ClientSession session)
    {
        session.Transaction = null;
        Unwatch(session);
    }

    /// <summary>Ends a connection's watch.</summary>
    internal void Unwatch(ClientSession session)
    {
        if (session.Watch is { } watch)
            _watched.Remove(watch);
        (session.Watch, session.EarlierMarks) = (null, null);
    }

    /// <summary>Whether a watched key has changed; null if no node can tell. Expires keys that are due.</summary>
    internal bool? HasWatchedKeyChanged(ClientSession session)
    {
        if (session.Watch is not { IsBroken: false } watch)
            return session.Watch is not null;
        if (watch.IsLost || watch.LacksMarks)
            return ReportsLostWatches ? null : true;
        foreach (var name in watch.Keys)
        {
            var key = StorageKey.Parse(name);
            _ = _views.Databases[key.Database].TypeOf(key.Key);
        }
        if (watch.IsBroken || watch is { HasGap: false, RemoteNumber: 0 })
            return watch.IsBroken;
        return watch.Marks.Any(key => key.Value.IsOutdated(key.Key, _views.Replica));
    }

    // This node sees no further change of the keys that have moved away.
    private void OnMapChanged()
    {
        var groups = _views.Replica.Groups;
        var lost = groups.Map.Pins.Translate(_map[groups.Name].Owned, _map.Pins).Without(groups.Owned);
        _map = groups.Map;
        if (lost.IsEmpty)
            return;
        _watched.Release(lost, _map.Pins);
        _tracking.InvalidateAll();
    }
}
