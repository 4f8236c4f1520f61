using KvStore.Core.Replication.Sharding;
using KvStore.Serving.Pipeline.Tracking;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>
/// Keeps a session in every other group for each connection with CLIENT TRACKING in BCAST mode, which must hear of keys
/// that it has never read. In the other modes, the session that reads a key tracks it.
/// </summary>
internal sealed class RemoteTracking(Groups groups, ClientTracking tracking, Targets targets, RequestWriter writer)
{
    /// <summary>Passes on a connection's new options. The reply to CLIENT TRACKING waits until they apply.</summary>
    public void OnStarted(ClientSession session)
    {
        if (groups.IsRouting && session.Tracking is { Mode: TrackingMode.Broadcast })
            session.Announcement = new Confirmation(Subscribe(session, isLate: false));
    }

    /// <summary>Has the connection's sessions on other nodes forget its keys.</summary>
    public void OnStopped(ClientSession session)
    {
        foreach (var handle in (session.Routes as ClientRoutes)?.Handles ?? [])
        {
            if (!handle.IsClosed)
                writer.WriteTracking(handle, isLate: false);
        }
    }

    /// <summary>Ends overdue holds, replaces the sessions that were lost, and adds those in new groups.</summary>
    public void Tick()
    {
        tracking.Tick();
        if (!groups.IsRouting)
            return;
        foreach (var session in tracking.Broadcasting)
            Subscribe(session, isLate: true);
    }

    private ClientRoutes Subscribe(ClientSession session, bool isLate)
    {
        var client = targets.RoutesOf(session);
        foreach (var group in groups.Map.Groups)
        {
            if (group.Name != groups.Name && !group.Owned.With(group.Target).IsEmpty
                && targets.SessionAt(group.Name, Target.Replica, client) is { } handle)
                writer.WriteTracking(handle, isLate);
        }
        return client;
    }

    private sealed record Confirmation(ClientRoutes Client) : IAnnouncement
    {
        public bool IsOver => Client.Handles.TrueForAll(static h => h.IsClosed || h.UnconfirmedOptions == 0);
    }
}
