using KvStore.Core.Replication;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline.Routing;
using KvStore.Serving.Sessions;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>The <see cref="LeaderBarrier"/> of each group whose leader this node has waited for.</summary>
internal sealed class LeaderBarriers(
    Replica replica,
    LinkTransport transport,
    OutgoingLinks links,
    RouteFinder routes,
    Func<string, LeaderBarrier> create)
{
    private readonly Dictionary<string, LeaderBarrier> _barriers = new(StringComparer.Ordinal);
    private long _leaderChanges;

    /// <summary>Has a batch wait for the next barrier of this node's group.</summary>
    public SharedBarrier Join(ClientSession session)
    {
        var barrier = Of(replica.Groups.Name);
        var wait = barrier.Join(session);
        if (barrier.IsDue)
            transport.RequestFlush();
        return wait;
    }

    /// <inheritdoc cref="LeaderBarrier.Want"/>
    public void Want(string group) => Of(group).Want();

    /// <summary>Call it after every input.</summary>
    public void Settle()
    {
        var hasChanged = _leaderChanges != replica.Leadership.Changes;
        _leaderChanges = replica.Leadership.Changes;
        foreach (var barrier in _barriers.Values)
        {
            barrier.Settle();
            if (hasChanged)
                barrier.Update();
            if (barrier.IsDue)
                transport.RequestFlush();
        }
    }

    public void Flush()
    {
        foreach (var barrier in _barriers.Values)
            barrier.Flush();
    }

    public void Tick()
    {
        foreach (var barrier in _barriers.Values)
            barrier.Update();
        foreach (var link in links.All)
        {
            if (link.AwaitsLeader())
                Want(link.Group);
            if (routes.Skips(link.Group))
                link.GiveUpOptional();
            link.EndGivenUp();
        }
    }

    private LeaderBarrier Of(string group) =>
        _barriers.TryGetValue(group, out var barrier) ? barrier : _barriers[group] = create(group);
}
