using KvStore.Commands.Execution;
using KvStore.Commands.Sessions;
using KvStore.Core.Replication.Facets;

namespace KvStore.Commands.Routing;

/// <summary>
/// Keeps a guest in every other group for each connection with CLIENT TRACKING in BCAST mode, which must hear of keys
/// that it has never read. In the other modes, the guest that reads a key tracks it.
/// </summary>
internal sealed class RemoteTracking(CommandExecutor executor, Hosts hosts, RequestWriter writer)
{
    private readonly Groups _groups = executor.Views.Replica.Groups;

    /// <summary>Passes on a connection's new options. The reply to CLIENT TRACKING waits until they apply.</summary>
    public void OnStarted(ClientSession session)
    {
        if (_groups.IsRouting && session.Tracking is { Mode: TrackingMode.Broadcast })
            session.Announcement = new Confirmation(Subscribe(session, isLate: false));
    }

    /// <summary>Replaces the guests that were lost, and adds those in new groups.</summary>
    public void Tick()
    {
        if (!_groups.IsRouting)
            return;
        foreach (var session in executor.Tracking.Broadcasting)
            Subscribe(session, isLate: true);
    }

    private RoutedClient Subscribe(ClientSession session, bool isLate)
    {
        var client = RoutedClient.Of(session, executor);
        foreach (var group in _groups.Map.Groups)
        {
            if (group.Name != _groups.Name && !group.Owned.With(group.Target).IsEmpty
                && client.SeatIn(group.Name, hosts) is { } seat)
                writer.WriteTracking(seat, isLate);
        }
        return client;
    }

    private sealed record Confirmation(RoutedClient Client) : ISuspension
    {
        public bool IsOver => Client.Seats.TrueForAll(static seat => seat.IsClosed || seat.UnconfirmedOptions == 0);
    }
}
