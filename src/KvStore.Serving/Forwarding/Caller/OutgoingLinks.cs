using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Links;

namespace KvStore.Serving.Forwarding.Caller;

/// <summary>A caller's links, at most one to each node.</summary>
internal sealed class OutgoingLinks(Replica replica, LinkTransport transport, NodeChooser nodes)
{
    /// <summary>An unused link ends, so that an idle cluster is quiet. A new one must wait for a lease.</summary>
    private const long MaxUnusedMs = 10_000;

    private readonly Dictionary<IncarnationId, OutgoingLink> _links = [];
    private readonly List<OutgoingLink> _waiting = [];

    // Those of an earlier incarnation, until their leases have run out.
    private readonly List<OutgoingLink> _disowned = [];
    private long _lastLink;
    private (long Leader, long Boundaries) _changes;

    /// <summary>Takes a request with a receipt that may have run without a reply.</summary>
    public Action<SessionHandle> Repeat { get; set; } = null!;

    public Dictionary<IncarnationId, OutgoingLink>.ValueCollection All => _links.Values;

    private (long, long) Changes => (replica.Leadership.Changes, replica.Leadership.BoundaryChanges);

    /// <summary>The link to a node, which is opened if there is none.</summary>
    public OutgoingLink To(IncarnationId node, string group)
    {
        if (_links.TryGetValue(node, out var link))
            return link;
        var address = new LinkAddress(replica.Incarnation, node, ++_lastLink, IsFromCaller: true);
        return _links[node] = new OutgoingLink(transport.Open(address), group, replica, transport, nodes, Repeat);
    }

    public void Receive(LinkMessage message)
    {
        var link = _links.GetValueOrDefault(message.Address.From);
        if (link is null || link.Link.Address != message.Address.Reversed())
            transport.Reject(message);
        else if (!transport.TryDeliver(message, link.Link, link.OnFrame))
            End(link);
        else if (link.HasWaiting && !_waiting.Contains(link))
            _waiting.Add(link);
    }

    /// <summary>Delivers the replies whose wait is over. Call it after every input.</summary>
    public void Settle()
    {
        foreach (var link in _waiting)
            link.DeliverReplies();
        _waiting.RemoveAll(static link => !link.HasWaiting);
        if (_changes != Changes)
            FollowLeaders();
    }

    public void Tick(long passedMs)
    {
        foreach (var link in _links.Values.ToList())
        {
            link.Tick(passedMs);
            var (isLost, isUnanswered) = (transport.IsLost(link.Link), link.IsUnanswered);
            if (isLost && replica.Health.IsPresent(link.Node))
                nodes.AvoidUnreachable(link.Node);
            else if (isUnanswered)
                nodes.AvoidUnanswered(link.Node);
            var isUnused = replica.ElapsedMs - link.UsedAtMs >= MaxUnusedMs && link.IsIdle && !link.HasState;
            if (isLost || isUnanswered || isUnused || (link.IsLeaving && link.IsIdle))
                End(link);
        }

        FollowLeaders();
        EndDisowned(passedMs);
    }

    private void FollowLeaders()
    {
        _changes = Changes;
        foreach (var link in _links.Values.ToList())
        {
            // Whatever it runs from now on is dropped, so its lease need not run out.
            if (replica.Leadership.HasBoundary(link.Node))
                End(link);
            else if (link.Link.Address.From != replica.Incarnation)
                Disown(link);
            else if (nodes.LeaderOf(link.Group, Target.Round) is { } leader && leader != link.Node)
                link.LeaveRounds();
        }
    }

    // This node has become another incarnation, so no reply would find it. The callee may still run the requests.
    private void Disown(OutgoingLink link)
    {
        _links.Remove(link.Node);
        _disowned.Add(link);
        link.Disown();
    }

    private void EndDisowned(long passedMs)
    {
        foreach (var link in _disowned.ToList())
        {
            link.Tick(passedMs);
            if (!link.IsIdle && !transport.IsLost(link.Link))
                continue;
            _disowned.Remove(link);
            _waiting.Remove(link);
            link.End();
        }
    }

    private void End(OutgoingLink link)
    {
        _links.Remove(link.Node);
        _waiting.Remove(link);
        link.End();
    }
}
