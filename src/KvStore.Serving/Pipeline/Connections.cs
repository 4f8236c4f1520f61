using KvStore.Core.Replication.Messages;
using KvStore.Core.Storage;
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
    private SlotMap _map;

    internal Connections(CommandViews views, WatchedKeys watched, ClientTracking tracking)
    {
        (_views, _watched, _tracking, _map) = (views, watched, tracking, views.Replica.Groups.Map);
        views.Replica.Groups.MapChanged += (_, _) => OnMapChanged();
    }

    internal Stages Stages { get; } = new();

    /// <summary>Releases what the store keeps for a connection that has ended.</summary>
    public void End(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        Discard(session);
        Stages.Drop(session);
        _tracking.Stop(session);
        session.Routes?.Close();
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
        session.Watch = null;
    }

    /// <summary>Whether a watched key has changed, or is watched on another node. Expires keys that are due.</summary>
    internal bool IsWatchBroken(ClientSession session)
    {
        if (session.Watch is not { IsBroken: false, RemoteNumber: 0 } watch)
            return session.Watch is not null;
        foreach (var name in watch.Keys)
        {
            var key = StorageKey.Parse(name);
            _ = _views.Databases[key.Database].TypeOf(key.Key);
        }
        return watch.IsBroken;
    }

    // This node sees no further change of the keys that have moved away.
    private void OnMapChanged()
    {
        var groups = _views.Replica.Groups;
        var lost = groups.Map.Pins.Translate(_map[groups.Name].Owned, _map.Pins).Without(groups.Owned);
        _map = groups.Map;
        if (lost.IsEmpty)
            return;
        _watched.BreakIn(lost, _map.Pins);
        _tracking.InvalidateAll();
    }
}
