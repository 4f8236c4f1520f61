using KvStore.Core.Replication;
using KvStore.Protocol.Resp;
using KvStore.Serving.Pipeline.Waits;
using KvStore.Serving.Sessions;
using KvStore.Serving.Views;

namespace KvStore.Serving.Pipeline.Blocking;

// Blocking commands. One that finds nothing joins a queue for each of its keys, on the node that ran it (WaitQueues).
// After each command, transaction, script and peer message, the waiters of the changed keys run again in order
// (WaiterRunner).
//
// The client's node, the caller, enforces the timeout. When the time is up, or on CLIENT UNBLOCK, a disconnect or
// shutdown, it withdraws the request. The callee then hands it back, or answers with the element that it has already
// popped. Waiters are also handed back when their range is fenced or the leadership moves.
//
// A link's lease does not show that a caller is still alive. So a ready key is first offered (Offer): the callee sends
// a segment, and pops only once the caller has acknowledged it. A caller without a lease, or without a timely answer,
// gets its waiters back, which affects only their order. Later waiters, pops, deletes and reads of the key wait for the
// offer. Pushes, scripts and transactions do not.
//
// A pop that was blocked at a lost leader may have been served without its caller hearing of it. The next leader knows
// that from its Receipts. For a failover without them, a leader tells its callers when it takes a waiter out of its
// queues, and sends its position after each write to a key with waiters. The pop goes to the next leader with the last
// such position (its Doubt). It keeps waiting there only if half of the replicas follow that leader, and the old leader
// wrote none of its keys after that position. Otherwise it gets TIMEOUT.
//
// * At a new leader, the waiters of each caller keep their order.
// * A caller that lags behind the leader beyond its timeout delivers the element before it has applied the pop, unless
//   its replies must wait for copies.
// * A caller that stops answers its waiters with LOADING, but delivers an element that is in flight.
// * A client that half-closes its connection is dropped without a reply, as in Redis.

/// <summary>
/// This node's connections that are in a blocking command, and everything that ends a wait early: the timeout, CLIENT
/// UNBLOCK, a disconnect and shutdown. There is at most one for each connection. Used on the store's turn.
/// </summary>
public sealed class BlockedClients
{
    /// <summary>
    /// A command at another node is not withdrawn for this long unless it is queued. As in Redis, a client that ends
    /// its input right after the command still gets an element that is already there.
    /// </summary>
    private const long FirstTryMs = 100;

    private readonly Replica _replica;
    private readonly IServerInfo _server;
    private readonly WaitQueues _queues;
    private readonly ReadyQueue _ready;
    private readonly HashSet<BlockedClient> _waiting = [];

    private readonly SortedSet<BlockedClient> _byDeadline = new(Comparer<BlockedClient>.Create(
        static (a, b) => (a.DeadlineMs, a.Number).CompareTo((b.DeadlineMs, b.Number))));

    private long _count;

    internal BlockedClients(Replica replica, IServerInfo server, WaitQueues queues, ReadyQueue ready) =>
        (_replica, _server, _queues, _ready) = (replica, server, queues, ready);

    /// <summary>When <see cref="EndOverdue"/> is next needed, on the replica's monotonic clock.</summary>
    public long DueAtMs { get; private set; } = long.MaxValue;

    /// <summary>Ends the waits whose time is up.</summary>
    public void EndOverdue()
    {
        while (_byDeadline.Min is { } first && first.DeadlineMs <= _replica.ElapsedMs)
        {
            _byDeadline.Remove(first);
            End(first, first.End == WaitEnd.None ? WaitEnd.Timeout : first.End);
        }
        DueAtMs = _byDeadline.Min?.DeadlineMs ?? long.MaxValue;
    }

    /// <summary>Ends the wait of a connection if its client is gone.</summary>
    public void Check(ClientSession session)
    {
        ArgumentNullException.ThrowIfNull(session);
        if (session.Continuation is BlockedClient { IsOver: false } client && EndOf(client) != WaitEnd.None)
            End(client, EndOf(client));
        else if (session.Wait is not null)
            _ready.Wake(session);
        else
            _ready.WakeIfEnded(session);
    }

    /// <summary>Has a connection's command answer now: CLIENT UNBLOCK. False if it cannot be told to stop.</summary>
    internal bool TryUnblock(ClientSession session, bool withError)
    {
        var hasEnded = session.Continuation?.TryEnd(withError) == true;
        _ready.WakeIfEnded(session);
        return hasEnded;
    }

    /// <summary>Checks all connections. Call it with the store's timer.</summary>
    public void Tick()
    {
        EndOverdue();
        foreach (var client in InOrder(client => EndOf(client) != WaitEnd.None))
            Check(client.Session);
        // Once withdrawn, these pass admission again.
        foreach (var client in InOrder(static client => client is { HasOutdatedRules: true, End: WaitEnd.None }))
            End(client, WaitEnd.None);
        foreach (var client in InOrder(static client => client.Waiter is { NeedsLeader: true }
            && client.Session.Numbering is { Binding.IsOver: true }))
            End(client, WaitEnd.None);
    }

    /// <summary>Why a command must not wait any longer. A timeout would hide a doubt, so it waits for that.</summary>
    internal WaitEnd EndOf(BlockedClient client)
    {
        var session = client.Session;
        var mayTimeOut = client.Doubt is null;
        if (client.End is not (WaitEnd.None or WaitEnd.Timeout))
            return client.End;
        if (client.End == WaitEnd.Timeout && mayTimeOut)
            return WaitEnd.Timeout;
        var isNodeClosed = session.Remote?.IsClosed ?? _server.Stopping;
        if (session.IsGone || session.Closing || isNodeClosed)
            return WaitEnd.Gone;
        var isDue = client.IsBlocked && client.DeadlineMs <= _replica.ElapsedMs;
        if (isDue && mayTimeOut)
            return WaitEnd.Timeout;
        if (_server.Draining && session.Remote is null)
            return WaitEnd.Draining;
        return WaitEnd.None;
    }

    /// <summary>Queues a connection's command on this node.</summary>
    internal BlockedClient Wait(ClientSession session, Waiter waiter)
    {
        var client = Begin(session);
        (client.Waiter, waiter.Session) = (waiter, session);
        waiter.Answer = reply =>
        {
            client.Reply = reply.ToArray();
            Finish(client);
        };
        waiter.Evict = () => End(client, WaitEnd.None);
        _queues.Add(waiter);
        SetDeadline(client, session.Remote is null ? waiter.TimeoutMs : 0);
        session.Remote?.OnBlocked(waiter.TimeoutMs, waiter.Command.MayWrite ? null : waiter.Arguments);
        return client;
    }

    /// <summary>Has a command wait elsewhere until <see cref="Wake"/>.</summary>
    internal BlockedClient WaitElsewhere(ClientSession session, Action withdraw)
    {
        var client = Begin(session);
        (client.Withdraw, client.SentRules) = (withdraw, session.User.Rules);
        return client;
    }

    /// <summary>Starts the timeout of a command that another node has queued.</summary>
    internal void OnBlockedElsewhere(ClientSession session, long timeoutMs, RequestArguments? resolved)
    {
        if (session.Continuation is not BlockedClient { Withdraw: not null } client)
            return;
        (client.Doubt, client.Resolved) = (null, resolved);
        SetDeadline(client, timeoutMs);
    }

    /// <summary>Resumes a connection whose command, blocking or not, has waited for another node or the map.</summary>
    internal void Wake(ClientSession session)
    {
        if (session.Continuation is BlockedClient { Withdraw: not null } client)
        {
            client.Withdraw = null;
            Finish(client);
        }
        else
        {
            _ready.Wake(session);
        }
    }

    /// <summary>Takes commands out of this node's queues once it has lost the leadership, to send them on.</summary>
    internal void FollowLeader()
    {
        if (_queues.NeedingLeader == 0 || _replica.Leadership.HasRole)
            return;
        foreach (var client in InOrder(static client => client.Waiter is { NeedsLeader: true }))
            End(client, WaitEnd.None);
    }

    private void SetDeadline(BlockedClient client, long timeoutMs)
    {
        if (timeoutMs > 0 && client.Session.Numbering is { } numbering)
            timeoutMs = Math.Max(timeoutMs - numbering.WaitedMs, 1);
        // One more, because the clock is in whole milliseconds and the wait must not be short.
        var deadlineMs = timeoutMs is <= 0 or > long.MaxValue / 2 ? long.MaxValue : client.StartedMs + timeoutMs + 1;
        if (!client.IsBlocked)
            client.DeadlineMs = Math.Max(deadlineMs, 1);
        // A command that should have ended during its first try is due now.
        if (EndOf(client) != WaitEnd.None && !_byDeadline.Contains(client))
            (client.End, client.DeadlineMs) = (EndOf(client), Math.Max(_replica.ElapsedMs, 1));
        if (client.DeadlineMs == long.MaxValue)
            return;
        _byDeadline.Add(client);
        DueAtMs = Math.Min(DueAtMs, client.DeadlineMs);
    }

    /// <summary>Ends a wait. A command at another node may still be served before that one hears of this.</summary>
    internal void End(BlockedClient client, WaitEnd end)
    {
        client.End = end;
        if (client.Waiter is { } waiter)
        {
            _queues.Remove(waiter);
            client.Resolved = waiter.Command.MayWrite ? null : waiter.Arguments;
            Finish(client);
        }
        else if (MayWithdraw(client))
        {
            client.Withdraw?.Invoke();
        }
    }

    private bool MayWithdraw(BlockedClient client)
    {
        // Its timeout waits for a doubt.
        if (client.End == WaitEnd.Timeout && EndOf(client) == WaitEnd.None)
            return false;
        if (client.IsBlocked || client.Session.Closing)
            return true;
        return _replica.ElapsedMs - client.StartedMs >= FirstTryMs;
    }

    private void Finish(BlockedClient client)
    {
        client.Waiter = null;
        client.Session.Remote?.OnUnblocked();
        _byDeadline.Remove(client);
        if (!_waiting.Remove(client))
            return;
        if (client.Session.Remote is { IsInRounds: true } remote)
            remote.Wake();
        else
            _ready.Wake(client.Session);
    }

    // A command that moves to another leader keeps its deadline.
    private BlockedClient Begin(ClientSession session)
    {
        var client = session.Continuation as BlockedClient
            ?? new BlockedClient(this, session, _replica.ElapsedMs, ++_count);
        _waiting.Add(client);
        if (client.IsBlocked)
            SetDeadline(client, timeoutMs: 0);
        return client;
    }

    private List<BlockedClient> InOrder(Func<BlockedClient, bool> matches) =>
        _waiting.Count == 0 ? [] : [.. _waiting.Where(matches).OrderBy(static client => client.Number)];
}
