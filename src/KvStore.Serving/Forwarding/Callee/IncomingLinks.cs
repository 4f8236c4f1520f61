using KvStore.Core;
using KvStore.Core.Binary;
using KvStore.Core.Replication;
using KvStore.Core.Replication.Messages;
using KvStore.Serving.Forwarding.Links;
using KvStore.Serving.Pipeline.Blocking;
using KvStore.Serving.Pipeline.Resuming;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Views;

namespace KvStore.Serving.Forwarding.Callee;

/// <summary>A callee's links from other nodes.</summary>
internal sealed class IncomingLinks(
    Replica replica,
    IServerInfo server,
    LinkTransport transport,
    RequestReader reader,
    WaitQueues waiters,
    Rounds rounds,
    ReadyQueue ready,
    Func<IncomingLink, long, RemoteSession> createSession)
{
    /// <summary>Beyond this many, the callers that are no longer members are forgotten.</summary>
    private const int MaxCallers = 4096;

    /// <summary>Keeps the search of the backlog short, should a blocked command lose this node.</summary>
    private const long ConfirmAfterMs = 500;

    private readonly Dictionary<IncarnationId, IncomingLink> _links = [];

    // The last link of each caller. A late duplicate must not open one again, or its commands would run twice.
    private readonly Dictionary<IncarnationId, long> _lastLinks = [];
    private readonly List<IncomingLink> _waiting = [];
    private (long Changes, long Number, long AtMs) _confirmed;

    public required Bindings Bindings { get; init; }

    public Action<RemoteSession> Run { get; set; } = null!;

    public RequestReader Reader => reader;

    public IServerInfo Server => server;

    public RepeatedRequests Repeated { get; } = new(replica);

    /// <summary>Shared by all sessions, since each receipt is copied at once.</summary>
    public ByteWriter ReceiptBuffer { get; } = new();

    /// <summary>True while a live node has a link that it will end once this one says that it is leaving.</summary>
    public bool HasCallers =>
        _links.Any(link => link.Value is { IsLocal: false, IsFromFollower: false }
            && replica.Health.IsPresent(link.Key));

    /// <summary>The replies that wait for room in a link's window.</summary>
    public long BacklogBytes => _links.Values.Sum(static incoming => incoming.Link.BacklogBytes);

    private long Written => replica.Status.LastNumber + replica.Quorum.Sequencer.Committed;

    public void Receive(LinkMessage message)
    {
        var (caller, address) = (message.Address.From, message.Address.Reversed());
        if (address.Link > _lastLinks.GetValueOrDefault(caller))
        {
            // Replies could not be sent before its heartbeat or status has come. The caller repeats the segment.
            if (replica.Groups.Find(caller) is null && !replica.Health.IsPresent(caller))
                return;
            Open(address);
        }

        if (_links.GetValueOrDefault(caller) is not { } link || link.Link.Address != address)
        {
            transport.Reject(message);
            return;
        }

        var (wasProbing, acknowledged) = (link.IsProbing, link.Link.Acknowledged);
        if (!transport.TryDeliver(message, link.Link, link.OnFrame))
            End(link);
        else if (link.HasWaiting && !_waiting.Contains(link))
            _waiting.Add(link);
        link.UpdateCredit();
        if (wasProbing && link.Link.Acknowledged > acknowledged)
            waiters.RetryOffers();
    }

    /// <summary>Starts the requests whose wait is over. Call it after every input.</summary>
    public void Settle()
    {
        foreach (var link in _waiting)
        {
            if (link.HasWaiting)
                link.StartRequests();
        }

        _waiting.RemoveAll(static link => !link.HasWaiting);
        if (waiters.Changes != _confirmed.Changes)
            ConfirmBlocked();
    }

    public void Tick(long passedMs)
    {
        foreach (var link in _links.Values.ToList())
        {
            link.Tick(passedMs);
            if (link.IsLost)
                End(link);
            else if (link.IsLeaving)
                link.SayLeaving();
        }

        Repeated.Tick();
        waiters.RetryOffers();
        if (Written != _confirmed.Number && replica.ElapsedMs - _confirmed.AtMs >= ConfirmAfterMs)
            ConfirmBlocked();
    }

    public RemoteSession CreateSession(IncomingLink link, long id) => createSession(link, id);

    /// <summary>Queues a session whose batch must run. The flush gives the store a turn, and takes the reply.</summary>
    public void Queue(RemoteSession session)
    {
        if (session.IsInRounds)
            rounds.Add(session);
        else
            ready.Add(session.RunInStore ??= RunnerOf(session));
        transport.RequestFlush();
    }

    private Action RunnerOf(RemoteSession session) => () => Run(session);

    private void ConfirmBlocked()
    {
        _confirmed = (waiters.Changes, Written, replica.ElapsedMs);
        foreach (var link in _links.Values)
            link.ConfirmBlocked();
    }

    private void Open(LinkAddress address)
    {
        if (_links.TryGetValue(address.To, out var former))
            End(former);
        if (_lastLinks.Count >= MaxCallers)
        {
            foreach (var gone in _lastLinks.Keys.Where(node => !_links.ContainsKey(node)).ToList())
                _lastLinks.Remove(gone);
        }

        // Only a cluster with several groups sends heartbeats that name the group.
        var isPeer = replica.Groups.Find(address.To) is not { } caller || caller.Group == replica.Groups.Name;
        _lastLinks[address.To] = address.Link;
        var link = transport.Open(address);
        _links[address.To] = new IncomingLink(link, isPeer, this, replica, transport);

        // No request of this link can be in an entry up to this position.
        if (!isPeer)
            transport.AppendPosition(link);
    }

    private void End(IncomingLink link)
    {
        _links.Remove(link.Link.Address.To);
        link.End();
    }
}
