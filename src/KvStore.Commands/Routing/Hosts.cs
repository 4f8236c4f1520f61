using KvStore.Commands.Links;
using KvStore.Commands.Sessions;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Routing;

/// <summary>Chooses the nodes that run a gateway's commands for other groups, and keeps the links to them.</summary>
internal sealed class Hosts(Replica replica, LinkPost post)
{
    /// <summary>Commands wait this long for a group without a live node. Later ones are refused at once.</summary>
    private const long MaxDownMs = 3_000;

    /// <summary>A node that has refused a request is left alone for this long, until its card says the same.</summary>
    private const long RefusedMs = 1_000;

    /// <summary>The same for a node that is stopping, or is heard but does not hear this one.</summary>
    private const long UnreachableMs = 10_000;

    private readonly Dictionary<IncarnationId, HostLink> _links = [];
    private readonly Dictionary<IncarnationId, long> _avoidedUntilMs = [];
    private readonly Dictionary<string, long> _downSinceMs = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _turns = new(StringComparer.Ordinal);

    // Valid until the next tick.
    private readonly Dictionary<string, IncarnationId[]> _candidates = new(StringComparer.Ordinal);
    private long _lastLink;

    private long NowMs => replica.Groups.RunningMs;

    /// <summary>True while this gateway has a link to any node.</summary>
    public bool HasLinks => _links.Count > 0;

    /// <summary>The link to the next node of a group in turn; null if it has no live node.</summary>
    public HostLink? Choose(string group)
    {
        if (group == replica.Groups.Name)
            return LinkTo(replica.Incarnation, group);
        var candidates = Array.FindAll(
            CandidatesOf(group),
            node => _links.GetValueOrDefault(node) is not ({ HasRefused: true } or { IsLeaving: true }));
        if (candidates.Length == 0)
        {
            _downSinceMs.TryAdd(group, NowMs);
            return null;
        }
        // Gateways begin at different nodes.
        var turn = _turns[group] = _turns.GetValueOrDefault(group, (uint)replica.Incarnation.Value) + 1;
        return LinkTo(candidates[turn % candidates.Length], group);
    }

    /// <summary>The link to the live node of a group that made a cursor; null if there is none.</summary>
    public HostLink? ChooseFor(ulong cursor, string group) =>
        Array.Find(CandidatesOf(group), node => CursorTag.IsFrom(cursor, node)) is var maker
        && maker != IncarnationId.None && LinkTo(maker, group) is { IsPreferred: true } link
            ? link
            : null;

    /// <summary>The link to a node, which is opened if there is none.</summary>
    public HostLink LinkTo(IncarnationId node, string group)
    {
        if (_links.TryGetValue(node, out var host))
            return host;
        var address = new LinkAddress(replica.Incarnation, node, ++_lastLink, IsFromGateway: true);
        return _links[node] = new HostLink(post.Open(address), group, post);
    }

    /// <summary>Whether a group has had no live node for so long that commands must not wait for it.</summary>
    public bool IsDown(string group) =>
        _downSinceMs.TryGetValue(group, out var sinceMs) && NowMs - sinceMs >= MaxDownMs;

    public void Receive(LinkMessage message)
    {
        if (_links.GetValueOrDefault(message.Address.From) is not { } host
            || host.Link.Address != message.Address.Reversed())
        {
            if (message is LinkSegment)
                post.Send(new LinkReset(message.Address.Reversed()));
        }
        else if (!post.TryDeliver(message, host.Link, host.OnFrame))
        {
            End(host);
        }
    }

    public void Tick(long passedMs)
    {
        foreach (var host in _links.Values.ToList())
        {
            host.Link.Tick(passedMs);
            var isLost = post.IsLost(host.Link);
            if (host.IsLeaving || (isLost && replica.Groups.IsAlive(host.Node)))
                _avoidedUntilMs[host.Node] = NowMs + UnreachableMs;
            else if (host.HasRefused)
                _avoidedUntilMs[host.Node] = NowMs + RefusedMs;
            host.HasRefused = false;
            // With one group, links serve only KVCLUSTER ON, which is too rare to keep them.
            if (isLost || ((host.IsLeaving || !replica.Groups.IsActive) && host.IsIdle))
                End(host);
        }
        foreach (var (node, _) in _avoidedUntilMs.Where(avoided => avoided.Value <= NowMs).ToList())
            _avoidedUntilMs.Remove(node);
        _candidates.Clear();
        foreach (var host in _links.Values)
            host.IsPreferred = host.Node == replica.Incarnation || CandidatesOf(host.Group).Contains(host.Node);
        foreach (var group in _downSinceMs.Keys.Where(group => CandidatesOf(group).Length > 0).ToList())
            _downSinceMs.Remove(group);
    }

    private void End(HostLink host)
    {
        _links.Remove(host.Node);
        host.End();
    }

    // A node that has refused this cluster's map serves another database. A new one adopts the map within a moment.
    private bool HasSameMap(NodeCard card) => card.Lineage == replica.Groups.Map.Lineage;

    // A node that refuses writes is used only if all do, so that reads go on.
    private IncarnationId[] CandidatesOf(string group)
    {
        if (_candidates.TryGetValue(group, out var known))
            return known;
        var serving = replica.Groups.Nodes
            .Where(card => card.Group == group && card.Is(NodeTraits.Serving) && HasSameMap(card))
            .Where(card => replica.Groups.IsAlive(card.Replica) && !_avoidedUntilMs.ContainsKey(card.Replica))
            .ToList();
        if (serving.Exists(static card => card.Is(NodeTraits.Eligible)))
            serving.RemoveAll(static card => !card.Is(NodeTraits.Eligible));
        return _candidates[group] = [.. serving.Select(static card => card.Replica)];
    }
}
