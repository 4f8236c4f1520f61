using KvStore.Commands.Execution;
using KvStore.Commands.Forwarding;
using KvStore.Commands.Links;
using KvStore.Commands.Routing;
using KvStore.Core;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;

namespace KvStore.Commands.Hosting;

/// <summary>A host's links from other gateways, and the guests that are ready to run.</summary>
internal sealed class Guests(CommandExecutor executor, LinkPost post)
{
    /// <summary>A guest waits this long for the writes of the connection's former node, which may be lost.</summary>
    private const long MaxCatchUpMs = 1_000;

    /// <summary>It waits this much longer for the writes of nodes that are still alive.</summary>
    private const long MaxLagMs = 4_000;

    /// <summary>Beyond this many, the gateways that are no longer members are forgotten.</summary>
    private const int MaxGateways = 4096;

    private readonly Replica _replica = executor.Views.Replica;
    private readonly Dictionary<IncarnationId, GuestLink> _links = [];

    // The last link of each gateway. A late duplicate must not open one again, or its commands would run twice.
    private readonly Dictionary<IncarnationId, long> _lastLinks = [];
    private readonly List<(Guest Guest, long UntilMs)> _catchingUp = [];
    private readonly List<GuestLink> _replying = [];
    private readonly Queue<Guest> _ready = new();

    public ForwardedUsers Users { get; } = new(executor.Table);

    /// <summary>True while another gateway has a link to this node.</summary>
    public bool HasLinks => _links.Values.Any(static link => !link.IsLocal);

    public void Receive(LinkMessage message)
    {
        var (gateway, id) = (message.Address.From, message.Address.Link);
        if (id > _lastLinks.GetValueOrDefault(gateway))
        {
            // Replies could not be sent before its card or status has come. The gateway repeats the segment.
            if (_replica.Groups.Find(gateway) is null && !_replica.Groups.IsAlive(gateway))
                return;
            Open(message.Address.Reversed());
        }
        if (_links.GetValueOrDefault(gateway) is not { } link || link.Link.Address != message.Address.Reversed())
        {
            if (message is LinkSegment)
                post.Send(new LinkReset(message.Address.Reversed()));
        }
        else if (!post.TryDeliver(message, link.Link, link.OnFrame))
        {
            End(link);
        }
    }

    /// <summary>Queues a guest that has a new request.</summary>
    public void Begin(Guest guest)
    {
        var server = executor.Views.Server;
        // An operator needs KVCLUSTER ON most for a node that does not serve.
        if ((server.Loading || server.Stopping) && guest.Commands[0].Command is not CommandSpec { Name: "kvcluster" })
            guest.Finish(RunOutcome.Closed);
        else if (guest.Awaited is null)
            _ready.Enqueue(guest);
        else
            _catchingUp.Add((guest, _replica.ElapsedMs + MaxCatchUpMs));
    }

    /// <summary>Queues a guest whose batch must run again.</summary>
    public void Continue(Guest guest)
    {
        _ready.Enqueue(guest);
        post.RequestFlush();
    }

    public bool TryTake(out Guest? guest)
    {
        if (_ready.Count == 0 && _catchingUp.Count > 0)
            _catchingUp.RemoveAll(QueueIfCaughtUp);
        return _ready.TryDequeue(out guest);
    }

    public void ReplyLater(GuestLink link)
    {
        _replying.Add(link);
        post.RequestFlush();
    }

    public void WriteReplies()
    {
        _replying.ForEach(static link => link.WriteReplies());
        _replying.Clear();
    }

    public void Tick(long passedMs)
    {
        foreach (var link in _links.Values.ToList())
        {
            link.Link.Tick(passedMs);
            if (link.IsLost)
                End(link);
            else if (executor.Views.Server.Stopping)
                link.SayLeaving();
        }
        foreach (var (guest, _) in _catchingUp)
            _replica.Leadership.Causality.Fetch(guest.Awaited!);
    }

    private bool QueueIfCaughtUp((Guest Guest, long UntilMs) waiting)
    {
        var (awaited, overdueMs) = (waiting.Guest.Awaited!, _replica.ElapsedMs - waiting.UntilMs);
        if (overdueMs >= 0)
            awaited = new(awaited.Where(mark => _replica.Groups.IsAlive(mark.Key)));
        if (overdueMs < MaxLagMs && !_replica.Leadership.Causality.Covers(awaited))
            return false;
        _ready.Enqueue(waiting.Guest);
        return true;
    }

    private void Open(LinkAddress address)
    {
        if (_links.TryGetValue(address.To, out var former))
            End(former);
        if (_lastLinks.Count >= MaxGateways)
        {
            foreach (var gone in _lastLinks.Keys.Where(gateway => _replica.Groups.Find(gateway) is null).ToList())
                _lastLinks.Remove(gone);
        }
        _lastLinks[address.To] = address.Link;
        _links[address.To] = new GuestLink(post.Open(address), this, executor, post);
    }

    private void End(GuestLink link)
    {
        _links.Remove(link.Link.Address.To);
        link.End();
    }
}
